// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// What the libraries compute without the project's code. Tests compare the results, and the benchmark the times. Both
// functions return 1 on success.

#include <stdint.h>

/// libcrypto's PBKDF2 with HMAC-SHA512.
int reference_pbkdf2(
    const uint8_t *password, int password_count, const uint8_t *salt, int salt_count, int rounds, uint8_t *output,
    int count);

/// r, s and v of libsecp256k1, with its own nonces.
int reference_k256_sign(const uint8_t digest[32], const uint8_t scalar[32], uint8_t signature[65]);

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The steps of an Ethereum keystore that libcrypto does. Only the tool needs them, so they are not part of the enclave.
// Each returns false if libcrypto fails.

#ifndef RENCLAVE_KEYSTORE_H
#define RENCLAVE_KEYSTORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// PBKDF2 with HMAC-SHA256 (RFC 8018).
bool renclave_keystore_pbkdf2(
    const uint8_t *password, size_t password_count, const uint8_t *salt, size_t salt_count, int32_t rounds,
    uint8_t derived[32]);

// Keccak-256 of the second half of the derived key, and a ciphertext of at most 32 bytes.
bool renclave_keystore_mac(const uint8_t derived[32], const uint8_t *ciphertext, size_t count, uint8_t mac[32]);

// AES-128-CTR with the first half of the derived key, for at most 32 bytes.
bool renclave_keystore_decrypt(
    const uint8_t derived[32], const uint8_t iv[16], const uint8_t *ciphertext, size_t count, uint8_t *plain);

#endif

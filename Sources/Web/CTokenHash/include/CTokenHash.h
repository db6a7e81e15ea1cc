// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The functions that the gateway needs for tokens and webhooks. It must not link the enclave's libraries, so they are
// those of the BoringSSL in swift-nio-ssl.

#include <stddef.h>
#include <stdint.h>

void renclave_token_hash(const uint8_t *token, size_t count, uint8_t hash[32]);

/// 1 or 0, in a time that does not depend on the bytes.
int renclave_token_is_same(const uint8_t one[32], const uint8_t other[32]);

/// HMAC with SHA-256; 1, or 0 if it failed.
int renclave_webhook_signature(
    const uint8_t *key, size_t key_count, const uint8_t *message, size_t count, uint8_t code[32]);

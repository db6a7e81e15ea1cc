// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "CTokenHash.h"

// swift-nio-ssl does not publish their headers. If it renames them, the gateway does not link.
uint8_t *CNIOBoringSSL_SHA256(const uint8_t *data, size_t count, uint8_t *digest);
int CNIOBoringSSL_CRYPTO_memcmp(const void *one, const void *other, size_t count);
const void *CNIOBoringSSL_EVP_sha256(void);
uint8_t *CNIOBoringSSL_HMAC(
    const void *hash, const void *key, size_t key_count, const uint8_t *data, size_t count, uint8_t *code,
    unsigned *code_count);

int renclave_webhook_signature(
    const uint8_t *key, size_t key_count, const uint8_t *message, size_t count, uint8_t code[32]) {
    unsigned written = 0;
    return CNIOBoringSSL_HMAC(CNIOBoringSSL_EVP_sha256(), key, key_count, message, count, code, &written) != NULL;
}

void renclave_token_hash(const uint8_t *token, size_t count, uint8_t hash[32]) {
    CNIOBoringSSL_SHA256(token, count, hash);
}

int renclave_token_is_same(const uint8_t one[32], const uint8_t other[32]) {
    return CNIOBoringSSL_CRYPTO_memcmp(one, other, 32) == 0;
}

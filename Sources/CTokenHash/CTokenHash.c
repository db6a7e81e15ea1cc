// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "CTokenHash.h"

// swift-nio-ssl does not publish their headers. If it renames them, the gateway does not link.
uint8_t *CNIOBoringSSL_SHA256(const uint8_t *data, size_t count, uint8_t *digest);
int CNIOBoringSSL_CRYPTO_memcmp(const void *one, const void *other, size_t count);

void renclave_token_hash(const uint8_t *token, size_t count, uint8_t hash[32]) {
    CNIOBoringSSL_SHA256(token, count, hash);
}

int renclave_token_is_same(const uint8_t one[32], const uint8_t other[32]) {
    return CNIOBoringSSL_CRYPTO_memcmp(one, other, 32) == 0;
}

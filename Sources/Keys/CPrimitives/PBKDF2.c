// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// PBKDF2 (RFC 8018) around libcrypto's SHA-512. PKCS5_PBKDF2_HMAC of OpenSSL 3.0 copies the keyed states to the heap in
// every round, which takes almost as long as the hashing.

#include "Libcrypto.h"

#include <string.h>

enum { block_bytes = SHA512_CBLOCK, code_bytes = SHA512_DIGEST_LENGTH };

/// HMAC (RFC 2104): the states after the two padded keys, and the one in use.
struct keyed {
    SHA512_CTX inner, outer, current;
};

static void begin(SHA512_CTX *state, const uint8_t key[block_bytes], uint8_t mask) {
    uint8_t padded[block_bytes];
    for (int index = 0; index < block_bytes; index++) {
        padded[index] = key[index] ^ mask;
    }
    SHA512_Init(state);
    SHA512_Update(state, padded, block_bytes);
}

static void set_key(struct keyed *hmac, const uint8_t *password, size_t count) {
    uint8_t key[block_bytes] = {0};
    if (count > block_bytes) {
        SHA512_Init(&hmac->current);
        SHA512_Update(&hmac->current, password, count);
        SHA512_Final(key, &hmac->current);
    } else if (count > 0) {
        memcpy(key, password, count);
    }
    begin(&hmac->inner, key, 0x36);
    begin(&hmac->outer, key, 0x5c);
}

/// Adds the last bytes of a message, writes its code, and gets ready for the next message.
static void finish(struct keyed *hmac, const uint8_t *rest, size_t count, uint8_t code[code_bytes]) {
    SHA512_Update(&hmac->current, rest, count);
    SHA512_Final(code, &hmac->current);
    hmac->current = hmac->outer;
    SHA512_Update(&hmac->current, code, code_bytes);
    SHA512_Final(code, &hmac->current);
    hmac->current = hmac->inner;
}

/// Not inlined, so that all its secrets lie in the part of the stack that is wiped.
__attribute__((noinline)) static void derive(
    const uint8_t *password, size_t password_count, const uint8_t *salt, size_t salt_count, int32_t rounds,
    uint8_t *output, size_t count) {
    struct keyed hmac;
    set_key(&hmac, password, password_count);
    hmac.current = hmac.inner;
    for (size_t done = 0, block = 1; done < count; done += code_bytes, block++) {
        const uint8_t number[] = {block >> 24, block >> 16, block >> 8, block};
        uint8_t code[code_bytes], sum[code_bytes];
        SHA512_Update(&hmac.current, salt, salt_count);
        finish(&hmac, number, sizeof number, code);
        memcpy(sum, code, code_bytes);
        for (int32_t round = 1; round < rounds; round++) {
            finish(&hmac, code, code_bytes, code);
            for (int index = 0; index < code_bytes; index++) {
                sum[index] ^= code[index];
            }
        }
        memcpy(output + done, sum, count - done < code_bytes ? count - done : code_bytes);
    }
}

void renclave_pbkdf2(
    const uint8_t *password, size_t password_count, const uint8_t *salt, size_t salt_count, int32_t rounds,
    uint8_t *output, size_t count) {
    derive(password, password_count, salt, salt_count, rounds, output, count);
    renclave_wipe_stack();
}

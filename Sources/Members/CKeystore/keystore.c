// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "CKeystore.h"

#include <limits.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <string.h>

#include "CPrimitives.h"

enum { half = 16, key_bytes = 32, keccak_padding = 0x01 };

bool renclave_keystore_pbkdf2(
    const uint8_t *password, size_t password_count, const uint8_t *salt, size_t salt_count, int32_t rounds,
    uint8_t derived[32]) {
    if (password_count > INT_MAX || salt_count > INT_MAX || renclave_start_libcrypto() != RENCLAVE_OUTCOME_DONE) {
        return false;
    }
    int outcome = PKCS5_PBKDF2_HMAC(
        (const char *)password, (int)password_count, salt, (int)salt_count, rounds, EVP_sha256(), key_bytes, derived);
    renclave_wipe_stack();
    return outcome == 1;
}

bool renclave_keystore_mac(const uint8_t derived[32], const uint8_t *ciphertext, size_t count, uint8_t mac[32]) {
    if (count > key_bytes) {
        return false;
    }
    uint8_t message[half + key_bytes];
    memcpy(message, derived + half, half);
    memcpy(message + half, ciphertext, count);
    renclave_keccak256(message, half + count, keccak_padding, mac);
    OPENSSL_cleanse(message, sizeof message);
    renclave_wipe_stack();
    return true;
}

bool renclave_keystore_decrypt(
    const uint8_t derived[32], const uint8_t iv[16], const uint8_t *ciphertext, size_t count, uint8_t *plain) {
    if (count > key_bytes || renclave_start_libcrypto() != RENCLAVE_OUTCOME_DONE) {
        return false;
    }
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    int written = 0;
    bool is_done = context != NULL && EVP_DecryptInit_ex2(context, EVP_aes_128_ctr(), derived, iv, NULL) &&
                   EVP_DecryptUpdate(context, plain, &written, ciphertext, (int)count) && written == (int)count;
    EVP_CIPHER_CTX_free(context);
    renclave_wipe_stack();
    return is_done;
}

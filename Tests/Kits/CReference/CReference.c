// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "CReference.h"

#include <CPrimitives.h>
#include <openssl/evp.h>
#include <secp256k1_recovery.h>

static secp256k1_context *context;

__attribute__((constructor)) static void create(void) { context = secp256k1_context_create(SECP256K1_CONTEXT_NONE); }

int reference_pbkdf2(
    const uint8_t *password, int password_count, const uint8_t *salt, int salt_count, int rounds, uint8_t *output,
    int count) {
    const char *text = (const char *)password;
    return renclave_start_libcrypto() == RENCLAVE_OUTCOME_DONE &&
           PKCS5_PBKDF2_HMAC(text, password_count, salt, salt_count, rounds, EVP_sha512(), count, output);
}

int reference_k256_sign(const uint8_t digest[32], const uint8_t scalar[32], uint8_t signature[65]) {
    secp256k1_ecdsa_recoverable_signature made;
    int parity = 0;
    int done = secp256k1_ecdsa_sign_recoverable(context, &made, digest, scalar, NULL, NULL) &&
               secp256k1_ecdsa_recoverable_signature_serialize_compact(context, signature, &parity, &made);
    signature[64] = (uint8_t)parity;
    return done;
}

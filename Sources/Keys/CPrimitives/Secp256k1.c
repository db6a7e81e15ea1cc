// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "Libcrypto.h"

#include <secp256k1_recovery.h>
#include <secp256k1_schnorrsig.h>
#include <sys/random.h>

static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;
static secp256k1_context *context;

// The random bytes blind the multiplications by secret numbers.
static void create(void) {
    uint8_t blinding[32];
    secp256k1_context *created = secp256k1_context_create(SECP256K1_CONTEXT_NONE);
    if (getrandom(blinding, sizeof blinding, 0) == sizeof blinding && secp256k1_context_randomize(created, blinding)) {
        context = created;
    }
    OPENSSL_cleanse(blinding, sizeof blinding);
}

static int started(void) { return CRYPTO_THREAD_run_once(&once, create) && context != NULL; }

static enum renclave_outcome ended(int done) {
    renclave_wipe_stack();
    return done ? RENCLAVE_OUTCOME_DONE : RENCLAVE_OUTCOME_FAILED;
}

enum renclave_outcome renclave_k256_public_point(const uint8_t scalar[32], uint8_t point[65]) {
    secp256k1_pubkey key;
    size_t count = 65;
    return ended(
        started() && secp256k1_ec_pubkey_create(context, &key, scalar) &&
        secp256k1_ec_pubkey_serialize(context, point, &count, &key, SECP256K1_EC_UNCOMPRESSED));
}

enum renclave_outcome renclave_k256_add(uint8_t scalar[32], const uint8_t other[32]) {
    return ended(started() && secp256k1_ec_seckey_tweak_add(context, scalar, other));
}

enum renclave_outcome renclave_k256_sign(const uint8_t digest[32], const uint8_t scalar[32], uint8_t signature[65]) {
    secp256k1_ecdsa_recoverable_signature made;
    int parity = 0;
    int done = started() &&
               secp256k1_ecdsa_sign_recoverable(
                   context, &made, digest, scalar, secp256k1_nonce_function_rfc6979, NULL) &&
               secp256k1_ecdsa_recoverable_signature_serialize_compact(context, signature, &parity, &made);
    signature[64] = (uint8_t)parity;
    return ended(done);
}

int renclave_k256_verify(const uint8_t signature[64], const uint8_t digest[32], const uint8_t *point, size_t count) {
    secp256k1_pubkey key;
    secp256k1_ecdsa_signature read;
    return started() && secp256k1_ec_pubkey_parse(context, &key, point, count) &&
           secp256k1_ecdsa_signature_parse_compact(context, &read, signature) &&
           secp256k1_ecdsa_verify(context, &read, digest, &key);
}

enum renclave_outcome renclave_k256_schnorr(
    const uint8_t digest[32], const uint8_t scalar[32], const uint8_t tweak[32], const uint8_t randomness[32],
    uint8_t signature[64]) {
    secp256k1_keypair pair;
    int done = started() && secp256k1_keypair_create(context, &pair, scalar) &&
               secp256k1_keypair_xonly_tweak_add(context, &pair, tweak) &&
               secp256k1_schnorrsig_sign32(context, signature, digest, &pair, randomness);
    OPENSSL_cleanse(&pair, sizeof pair);
    return ended(done);
}

int renclave_k256_tweak_point(const uint8_t x[32], const uint8_t tweak[32], uint8_t tweaked[32]) {
    secp256k1_xonly_pubkey key;
    secp256k1_pubkey sum;
    return started() && secp256k1_xonly_pubkey_parse(context, &key, x) &&
           secp256k1_xonly_pubkey_tweak_add(context, &sum, &key, tweak) &&
           secp256k1_xonly_pubkey_from_pubkey(context, &key, NULL, &sum) &&
           secp256k1_xonly_pubkey_serialize(context, tweaked, &key);
}

int renclave_k256_tweak_key(const uint8_t key[33], const uint8_t tweak[32], uint8_t tweaked[33]) {
    secp256k1_pubkey point;
    size_t count = 33;
    return started() && secp256k1_ec_pubkey_parse(context, &point, key, 33) &&
           secp256k1_ec_pubkey_tweak_add(context, &point, tweak) &&
           secp256k1_ec_pubkey_serialize(context, tweaked, &count, &point, SECP256K1_EC_COMPRESSED);
}

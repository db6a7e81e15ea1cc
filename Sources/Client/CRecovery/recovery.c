// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "CRecovery.h"

#include <secp256k1_recovery.h>

static bool write_key(const secp256k1_pubkey *key, uint8_t point[65]) {
    size_t count = 65;
    return secp256k1_ec_pubkey_serialize(secp256k1_context_static, point, &count, key, SECP256K1_EC_UNCOMPRESSED);
}

bool renclave_recover_key(const uint8_t signature[65], const uint8_t digest[32], uint8_t point[65]) {
    const secp256k1_context *context = secp256k1_context_static;
    secp256k1_ecdsa_recoverable_signature read;
    secp256k1_ecdsa_signature plain;
    secp256k1_pubkey key;
    return signature[64] <= 1 &&
           secp256k1_ecdsa_recoverable_signature_parse_compact(context, &read, signature, signature[64]) &&
           secp256k1_ecdsa_recoverable_signature_convert(context, &plain, &read) &&
           !secp256k1_ecdsa_signature_normalize(context, NULL, &plain) &&
           secp256k1_ecdsa_recover(context, &key, &read, digest) && write_key(&key, point);
}

bool renclave_uncompress_key(const uint8_t key[33], uint8_t point[65]) {
    secp256k1_pubkey read;
    return secp256k1_ec_pubkey_parse(secp256k1_context_static, &read, key, 33) && write_key(&read, point);
}

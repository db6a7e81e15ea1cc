// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// libsecp256k1 and Keccak for the Node server. Node's own ECDSA on this curve is many times slower.

#include <node_api.h>
#include <secp256k1_recovery.h>

#include "../Sources/Keys/CPrimitives/Keccak.c"

static secp256k1_context *context;

// With (bytes, output), writes their digest. With (bytes, output, key), writes its signature: r, s and v.
static napi_value run(napi_env env, napi_callback_info info) {
    size_t count = 3, sizes[3];
    napi_value values[3];
    uint8_t *bytes[3];
    napi_get_cb_info(env, info, &count, values, NULL, NULL);
    for (size_t index = 0; index < count; index++) {
        napi_get_buffer_info(env, values[index], (void **)&bytes[index], &sizes[index]);
    }
    renclave_keccak256(bytes[0], sizes[0], 1, bytes[1]);
    secp256k1_ecdsa_recoverable_signature signature;
    int parity;
    if (count == 3 && secp256k1_ecdsa_sign_recoverable(context, &signature, bytes[1], bytes[2], NULL, NULL)) {
        secp256k1_ecdsa_recoverable_signature_serialize_compact(context, bytes[1], &parity, &signature);
        bytes[1][64] = (uint8_t)parity;
    }
    return values[1];
}

NAPI_MODULE_INIT() {
    context = secp256k1_context_create(SECP256K1_CONTEXT_NONE);
    napi_create_function(env, "run", NAPI_AUTO_LENGTH, run, NULL, &exports);
    return exports;
}

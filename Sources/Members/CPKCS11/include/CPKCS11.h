// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The calls of PKCS#11 2.40 that a member's key needs. Only the tool links them. None changes or removes a stored
// object, and none repeats a call. Each returns the module's CK_RV, which is 0 for success.

#ifndef RENCLAVE_PKCS11_H
#define RENCLAVE_PKCS11_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// A module's list of functions, and a session with one of its tokens.
typedef struct {
    void *functions;
    unsigned long session;
} renclave_pkcs11;

typedef struct {
    // Padded with spaces.
    uint8_t label[32];
    uint8_t serial[16];
    bool is_initialized, is_locked, is_final_try;
} renclave_pkcs11_token;

typedef struct {
    // Sensitive and not extractable.
    bool is_confined;
    bool needs_pin_always;
} renclave_pkcs11_traits;

// What a result means to a member.
typedef enum {
    renclave_pkcs11_done,
    renclave_pkcs11_wrong_pin,
    renclave_pkcs11_locked,
    renclave_pkcs11_removed,
    renclave_pkcs11_other,
} renclave_pkcs11_meaning;

renclave_pkcs11_meaning renclave_pkcs11_meaning_of(unsigned long result);

// Loads a module for the rest of the process. Returns NULL, or the reason why it cannot be loaded.
const char *renclave_pkcs11_load(renclave_pkcs11 *module, const char *path);

unsigned long renclave_pkcs11_initialize(renclave_pkcs11 module);

// Ends the session and its login.
void renclave_pkcs11_finalize(renclave_pkcs11 module);

// The slots that have a token. `count` is the capacity, and then their number.
unsigned long renclave_pkcs11_slots(renclave_pkcs11 module, unsigned long *slots, unsigned long *count);

unsigned long renclave_pkcs11_describe(renclave_pkcs11 module, unsigned long slot, renclave_pkcs11_token *token);

unsigned long renclave_pkcs11_open(renclave_pkcs11 *module, unsigned long slot, bool writes);

// Logs in as the user, or for the signature that was just begun.
unsigned long renclave_pkcs11_login(renclave_pkcs11 module, bool for_signature, const uint8_t *pin, size_t count);

// Finds the private or the public keys with an ID: at most two.
unsigned long renclave_pkcs11_find(
    renclave_pkcs11 module, bool is_private, const uint8_t *id, size_t count, unsigned long keys[2],
    unsigned long *found);

// CKA_EC_POINT of a public key. `count` is the capacity, and then the length.
unsigned long renclave_pkcs11_point(renclave_pkcs11 module, unsigned long key, uint8_t *point, unsigned long *count);

unsigned long renclave_pkcs11_inspect(renclave_pkcs11 module, unsigned long key, renclave_pkcs11_traits *traits);

// Creates a P-256 key that cannot leave the token, and that either signs or agrees on secrets.
unsigned long renclave_pkcs11_generate(
    renclave_pkcs11 module, bool signs, const uint8_t *id, size_t count, const char *label);

unsigned long renclave_pkcs11_begin_signature(renclave_pkcs11 module, unsigned long key);

unsigned long renclave_pkcs11_sign(renclave_pkcs11 module, const uint8_t digest[32], uint8_t signature[64]);

// ECDH without a key derivation function: the x-coordinate of the shared point.
unsigned long renclave_pkcs11_agree(
    renclave_pkcs11 module, unsigned long key, const uint8_t point[65], uint8_t shared[32]);

#endif

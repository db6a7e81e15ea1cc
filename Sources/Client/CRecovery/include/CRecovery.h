// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Public keys on secp256k1, by libsecp256k1. Only the signer needs these, so they are not part of the enclave.

#ifndef RENCLAVE_RECOVERY_H
#define RENCLAVE_RECOVERY_H

#include <stdbool.h>
#include <stdint.h>

// The uncompressed key that made a signature r ‖ s ‖ v, with v as 0 or 1. False if none did, or if s is the higher one.
bool renclave_recover_key(const uint8_t signature[65], const uint8_t digest[32], uint8_t point[65]);

// False if the bytes are not a point.
bool renclave_uncompress_key(const uint8_t key[33], uint8_t point[65]);

#endif

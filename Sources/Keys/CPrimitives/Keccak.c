// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Keccak with a digest of 256 bits (FIPS 202). OpenSSL 3.0 has only SHA-3's padding, and Ethereum uses the original
// one.

#include "CPrimitives.h"

#include <string.h>

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "the lanes are used as bytes");

enum { rate = 136 };

static uint64_t rotated(uint64_t lane, unsigned count) { return lane << count % 64 | lane >> (64 - count % 64) % 64; }

// The loops are unrolled, so that the compiler computes all offsets.
static void permute(uint64_t state[25]) {
    uint8_t feedback = 1;
    for (int round = 0; round < 24; round++) {
        uint64_t parity[5], moved[25];
#pragma unroll
        for (int x = 0; x < 5; x++) {
            parity[x] = state[x] ^ state[x + 5] ^ state[x + 10] ^ state[x + 15] ^ state[x + 20];
        }
#pragma unroll
        for (int lane = 0; lane < 25; lane++) { // theta
            state[lane] ^= parity[(lane + 4) % 5] ^ rotated(parity[(lane + 1) % 5], 1);
        }
        moved[0] = state[0];
#pragma unroll
        for (unsigned step = 0, x = 1, y = 0; step < 24; step++) { // rho and pi
            unsigned row = (2 * x + 3 * y) % 5;
            moved[y + 5 * row] = rotated(state[x + 5 * y], (step + 1) * (step + 2) / 2);
            x = y;
            y = row;
        }
#pragma unroll
        for (int lane = 0; lane < 25; lane++) { // chi
            int row = lane - lane % 5;
            state[lane] = moved[lane] ^ (~moved[row + (lane + 1) % 5] & moved[row + (lane + 2) % 5]);
        }
#pragma unroll
        for (int bit = 0; bit < 7; bit++) { // iota
            state[0] ^= (uint64_t)(feedback & 1) << ((1 << bit) - 1);
            feedback = (uint8_t)(feedback << 1 ^ (feedback >> 7) * 0x71);
        }
    }
}

static void absorb(uint64_t state[25], const uint8_t *bytes, size_t count) {
    for (size_t index = 0; index < count; index++) {
        ((uint8_t *)state)[index] ^= bytes[index];
    }
}

void renclave_keccak256(const uint8_t *message, size_t count, uint8_t padding, uint8_t digest[32]) {
    uint64_t state[25] = {0};
    for (; count >= rate; message += rate, count -= rate) {
        absorb(state, message, rate);
        permute(state);
    }
    absorb(state, message, count);
    state[count / 8] ^= (uint64_t)padding << 8 * (count % 8);
    state[rate / 8 - 1] ^= (uint64_t)0x80 << 56;
    permute(state);
    memcpy(digest, state, 32);
}

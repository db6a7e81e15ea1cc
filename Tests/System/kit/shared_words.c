// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Saves the tests the Argon2id work behind the eight words, which takes a third of a second for each key or manifest.
// With RENCLAVE_CHEAP_WORDS, libsodium runs at its lowest cost, which gives different words. Otherwise it computes each
// real result once, and the tools of one test run share it. Passphrases have other salts, and are never affected.
// conftest.py builds this, and loads it with LD_PRELOAD.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { result_bytes = 32, result_digits = 2 * result_bytes };

int crypto_pwhash(unsigned char *const result, unsigned long long result_count, const char *const input,
                  unsigned long long input_count, const unsigned char *const salt, unsigned long long passes,
                  size_t memory, int algorithm) {
    __typeof__(crypto_pwhash) *compute = dlsym(RTLD_NEXT, "crypto_pwhash");
    const char *folder = getenv("RENCLAVE_SHARED_WORDS");
    if (folder == NULL || result_count != result_bytes || memcmp(salt, "renclave words 1", 16) != 0) {
        return compute(result, result_count, input, input_count, salt, passes, memory, algorithm);
    }
    if (getenv("RENCLAVE_CHEAP_WORDS") != NULL) {
        return compute(result, result_count, input, input_count, salt, crypto_pwhash_OPSLIMIT_MIN,
                       crypto_pwhash_MEMLIMIT_MIN, algorithm);
    }

    unsigned char hash[result_bytes];
    char digits[result_digits + 1], path[PATH_MAX];
    crypto_generichash(hash, sizeof hash, (const unsigned char *)input, input_count, NULL, 0);
    sodium_bin2hex(digits, sizeof digits, hash, sizeof hash);
    snprintf(path, sizeof path, "%s/%s-%llu-%zu-%d", folder, digits, passes, memory, algorithm);
    // A result is the target of a link, which appears whole or not at all.
    if (readlink(path, digits, result_digits) == result_digits) {
        return sodium_hex2bin(result, result_bytes, digits, result_digits, NULL, NULL, NULL);
    }
    if (compute(result, result_count, input, input_count, salt, passes, memory, algorithm) != 0) return -1;
    (void)!symlink(sodium_bin2hex(digits, sizeof digits, result, result_bytes), path);
    return 0;
}

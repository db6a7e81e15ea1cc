// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The ten official BIP39 word lists, as published: 2048 words in NFKD, each followed by a line feed. Each text ends
// with a zero byte. The enclave's self-test compares their hashes with the published ones.

#ifndef RENCLAVE_WORDLISTS_H
#define RENCLAVE_WORDLISTS_H

const unsigned char *_Nonnull renclave_words_chinese_simplified(void);
const unsigned char *_Nonnull renclave_words_chinese_traditional(void);
const unsigned char *_Nonnull renclave_words_czech(void);
const unsigned char *_Nonnull renclave_words_english(void);
const unsigned char *_Nonnull renclave_words_french(void);
const unsigned char *_Nonnull renclave_words_italian(void);
const unsigned char *_Nonnull renclave_words_japanese(void);
const unsigned char *_Nonnull renclave_words_korean(void);
const unsigned char *_Nonnull renclave_words_portuguese(void);
const unsigned char *_Nonnull renclave_words_spanish(void);

#endif

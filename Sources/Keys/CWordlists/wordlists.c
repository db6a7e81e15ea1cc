// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "wordlists.h"

// A package can choose a standard of C only for all its targets.
#pragma clang diagnostic ignored "-Wc23-extensions"

const unsigned char *renclave_words_chinese_simplified(void) {
    static const unsigned char text[] = {
#embed "Wordlists/chinese_simplified.txt" suffix(, 0)
    };
    return text;
}

const unsigned char *renclave_words_chinese_traditional(void) {
    static const unsigned char text[] = {
#embed "Wordlists/chinese_traditional.txt" suffix(, 0)
    };
    return text;
}

const unsigned char *renclave_words_czech(void) {
    static const unsigned char text[] = {
#embed "Wordlists/czech.txt" suffix(, 0)
    };
    return text;
}

const unsigned char *renclave_words_english(void) {
    static const unsigned char text[] = {
#embed "Wordlists/english.txt" suffix(, 0)
    };
    return text;
}

const unsigned char *renclave_words_french(void) {
    static const unsigned char text[] = {
#embed "Wordlists/french.txt" suffix(, 0)
    };
    return text;
}

const unsigned char *renclave_words_italian(void) {
    static const unsigned char text[] = {
#embed "Wordlists/italian.txt" suffix(, 0)
    };
    return text;
}

const unsigned char *renclave_words_japanese(void) {
    static const unsigned char text[] = {
#embed "Wordlists/japanese.txt" suffix(, 0)
    };
    return text;
}

const unsigned char *renclave_words_korean(void) {
    static const unsigned char text[] = {
#embed "Wordlists/korean.txt" suffix(, 0)
    };
    return text;
}

const unsigned char *renclave_words_portuguese(void) {
    static const unsigned char text[] = {
#embed "Wordlists/portuguese.txt" suffix(, 0)
    };
    return text;
}

const unsigned char *renclave_words_spanish(void) {
    static const unsigned char text[] = {
#embed "Wordlists/spanish.txt" suffix(, 0)
    };
    return text;
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "CArguments.h"

#include <string.h>

// The strings that the kernel shows. Swift doesn't promise that its own pointers lead to them.
static char **original;

// glibc passes a constructor the arguments of main.
__attribute__((constructor)) static void find_arguments(int count, char **arguments) {
    if (count > 0) original = arguments;
}

void renclave_hide_urls(void) {
    if (!original) return;
    for (char **argument = original + 1; *argument; argument++) {
        char *mark = strstr(*argument, "://");
        if (mark) memset(mark + 3, '*', strlen(mark + 3));
    }
}

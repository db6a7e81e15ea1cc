// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "CClock.h"

#include <sys/timex.h>

int renclave_clock_is_synchronised(void) {
    // Without modes, the call only reads.
    struct timex status = {0};
    if (adjtimex(&status) < 0) return -1;
    // Without a time service, the kernel's estimate of the error grows to 16 s. Some services leave STA_UNSYNC set.
    return status.maxerror < 16000000;
}

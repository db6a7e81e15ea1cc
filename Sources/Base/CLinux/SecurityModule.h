// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include <sys/ioctl.h>
#include <sys/uio.h>

struct security_module_call {
    struct iovec request, answer;
};

// What linux/nsm.h calls NSM_IOCTL_RAW; that header is younger than the systems that this is built on.
#define SECURITY_MODULE_CALL _IOWR(0x0A, 0, struct security_module_call)

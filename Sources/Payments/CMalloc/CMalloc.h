// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The settings of glibc's allocator, which Swift's Glibc module lacks.

#include <malloc.h>

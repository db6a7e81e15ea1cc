// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#pragma once

/// 1 if a time service keeps the system's clock, 0 if none does, and -1 if the kernel does not tell.
int renclave_clock_is_synchronised(void);

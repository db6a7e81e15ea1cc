// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#ifndef RENCLAVE_ARGUMENTS_H
#define RENCLAVE_ARGUMENTS_H

/// Overwrites all that follows "://" in each of the process's arguments, which every user of the machine can read in
/// /proc. Any part of a URL can be a secret, even its host. Swift copies the arguments when `CommandLine.arguments` is
/// first read, so read that before this call.
void renclave_hide_urls(void);

#endif

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#ifndef RENCLAVE_CFILEACCESS_H
#define RENCLAVE_CFILEACCESS_H

#include <stdbool.h>

/// Whether an open file has an access control list that admits no one but its owner and this process's user.
bool renclave_acl_admits_only_this_user(int file);

/// Whether an open file is on a tmpfs that is mounted read-only, and has no access control list.
bool renclave_is_on_secret_volume(int file);

#endif

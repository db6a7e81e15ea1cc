// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "CFileAccess.h"

#include <endian.h>
#include <errno.h>
#include <linux/magic.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

static const char acl_name[] = "system.posix_acl_access";

static bool admits_a_stranger(struct posix_acl_xattr_entry entry) {
    switch (le16toh(entry.e_tag)) {
    case ACL_USER_OBJ:
    case ACL_MASK:
        return false;
    case ACL_USER:
        return entry.e_perm != 0 && le32toh(entry.e_id) != geteuid();
    default:
        return entry.e_perm != 0;
    }
}

bool renclave_acl_admits_only_this_user(int file) {
    // systemd's list has five entries. One that does not fit is refused.
    struct {
        struct posix_acl_xattr_header header;
        struct posix_acl_xattr_entry entries[8];
    } list;
    ssize_t bytes = fgetxattr(file, acl_name, &list, sizeof list);
    if (bytes <= (ssize_t)sizeof list.header || le32toh(list.header.a_version) != POSIX_ACL_XATTR_VERSION) {
        return false;
    }
    size_t count = ((size_t)bytes - sizeof list.header) / sizeof list.entries[0];
    for (size_t index = 0; index < count; index++) {
        if (admits_a_stranger(list.entries[index])) {
            return false;
        }
    }
    return true;
}

bool renclave_is_on_secret_volume(int file) {
    struct statfs volume;
    if (fstatfs(file, &volume) != 0 || volume.f_type != TMPFS_MAGIC || (volume.f_flags & ST_RDONLY) == 0) {
        return false;
    }
    return fgetxattr(file, acl_name, NULL, 0) < 0 && (errno == ENODATA || errno == ENOTSUP);
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux

/// Keeps phrases that pass through the gateway off the disk and unreadable for other processes, and keeps an attacker
/// who takes over the gateway from running programs or changing files.
package enum ProcessPrivacy {
    /// Whether the kernel can filter system calls. If it can't, the gateway runs without its sandbox.
    package static var canFilterSystemCalls: Bool { renclave_has_seccomp() != 0 }

    /// Forbids core files and memory dumps, and filters system calls if the kernel can.
    ///
    /// - Returns: false if the kernel refused.
    package static func apply() -> Bool {
        renclave_default_crash_signals()
        let isPrivate =
            renclave_forbid_core_files() == 0 && renclave_set_undumpable() == 0 && renclave_is_dumpable() == 0
        guard isPrivate, canFilterSystemCalls else { return isPrivate }
        return renclave_set_no_new_privileges() == 0 && renclave_confine_gateway() == 0
    }
}

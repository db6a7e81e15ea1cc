// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser

/// How a member gives rules to an enclave that has none, although they can't be compared with the audit log.
struct UnreadLogOptions: ParsableArguments {
    @Flag(help: "If the enclave has no rules and the audit log can't be read, continue with only your own records.")
    var allowUnreadLog = false
}

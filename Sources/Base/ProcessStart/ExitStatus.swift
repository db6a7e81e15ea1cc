// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The exit codes of the processes, for scripts and service managers; `docs/reference/settings.md` lists them.
package enum ExitStatus: Int32, Sendable {
    case success = 0
    /// A flag or setting is invalid.
    case misuse = 2
    /// The gateway's address is in use or not available.
    case addressUnavailable = 69
    /// The self-test failed, or an internal error occurred.
    case internalFailure = 70
    /// A required protection is missing.
    case protectionMissing = 71
    /// The socket's path is blocked.
    case socketBlocked = 73
    /// Another enclave is running on the socket.
    case alreadyServed = 75
    /// The operating system or a file's owner does not permit it.
    case notPermitted = 77
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Why memory for a secret could not be allocated.
package enum SecretMemoryError: Error, Equatable, Sendable {
    /// The kernel refused to lock this many bytes (with its errno): the limit on locked memory is too low.
    case notLocked(bytes: Int, errno: Int32)
    /// All slots of sufficient size are in use.
    case exhausted
    /// No slot is large enough.
    case tooLarge
}

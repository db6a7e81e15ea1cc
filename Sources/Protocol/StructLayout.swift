// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// How the fields of a struct are laid out in a message.
package enum StructLayout: Sendable {
    /// One after another. Used by greetings and message heads, which never change.
    case fixed

    /// Extensible. A nested struct has its `u32` length before its fields, and absent optional fields at its end are
    /// left out.
    ///
    /// So an optional field can be added at the end of a struct without a new version: an older gateway skips it in an
    /// answer. An older enclave refuses a request that has it, because it could not do what was requested.
    case open
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The source of memory for a secret. A function that returns a secret lets its caller choose one.
package enum SecretSupply: Sendable {
    /// A separate allocation between guard pages; takes tens of microseconds, for long-lived or rare secrets.
    case guarded
    /// A slot, for the secrets of one request.
    case arena(SecretArena)

    /// Zeroed memory.
    ///
    /// - Throws: what ``SecretBytes/init(guardedCount:)`` or ``SecretArena/lend(count:)`` throws.
    package func take(_ count: Int) throws(SecretMemoryError) -> SecretBytes {
        switch self {
        case .guarded: try SecretBytes(guardedCount: count)
        case .arena(let arena): try arena.lend(count: count)
        }
    }
}

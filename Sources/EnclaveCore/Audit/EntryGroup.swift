// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Protocol
import Quorum
import Synchronization

/// Entries that have their places in the log, and share one signature.
///
/// The signature takes longer than all else, so it is made outside the log's lock: by the thread that needs it first.
final class EntryGroup: Sendable {
    /// The hash of the entry before the first.
    let previous: [UInt8]
    let lines: EntryLines
    private let key: QuorumKeyPair
    private let signed = Mutex<Receipt?>(nil)

    init(_ lines: EntryLines, after previous: [UInt8], key: QuorumKeyPair) {
        self.lines = lines
        self.previous = previous
        self.key = key
    }

    /// That of the last entry.
    func receipt() throws -> Receipt {
        try signed.withLock { signed in
            if let signed { return signed }
            let receipt = try lines.last.signed(by: key)
            signed = receipt
            return receipt
        }
    }
}

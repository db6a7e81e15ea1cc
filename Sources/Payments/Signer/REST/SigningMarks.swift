// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI
import Synchronization

/// The IDs for which a `sign` call is waiting for the gateway. The audit log can show its signature before the journal
/// has recorded it, so a reading skips the signatures with such an ID.
final class SigningMarks: Sendable {
    private struct Mark {
        var calls = 0
        var hasHiddenSignature = false
    }

    private let marks = Mutex<[String: Mark]>([:])

    func begin(_ id: PaymentID) { marks.withLock { $0[id.text, default: Mark()].calls += 1 } }

    /// A reading asks this for each signature that the journal doesn't have.
    func hidesSignature(withID id: PaymentID) -> Bool {
        marks.withLock { marks in
            marks[id.text]?.hasHiddenSignature = true
            return marks[id.text] != nil
        }
    }

    /// - Returns: whether a reading has skipped a signature meanwhile. If the call has got none, that can be another
    ///   journal's, and no later reading shows it again.
    @discardableResult
    func end(_ id: PaymentID) -> Bool {
        marks.withLock { marks in
            guard var mark = marks[id.text] else { return false }
            mark.calls -= 1
            marks[id.text] = mark.calls > 0 ? mark : nil
            return mark.hasHiddenSignature
        }
    }
}

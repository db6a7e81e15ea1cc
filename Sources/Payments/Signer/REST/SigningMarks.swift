// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI
import Synchronization

/// The IDs for which a `sign` call is waiting for the gateway. The audit log can show its signature before the journal
/// has recorded it, so a reading waits for that call. It must not skip the entry, which can be another journal's.
final class SigningMarks: Sendable {
    private typealias Waiter = CheckedContinuation<Void, Never>

    private struct Mark {
        var calls = 0
        var waiters: [Waiter] = []
    }

    private let marks = Mutex<[String: Mark]>([:])

    /// Until its ``end(_:)``, the call must not wait for a reading.
    func begin(_ id: PaymentID) { marks.withLock { $0[id.text, default: Mark()].calls += 1 } }

    func end(_ id: PaymentID) {
        let waiters: [Waiter] = marks.withLock { marks in
            marks[id.text]?.calls -= 1
            guard marks[id.text]?.calls == 0 else { return [] }
            return marks.removeValue(forKey: id.text)?.waiters ?? []
        }
        for waiter in waiters { waiter.resume() }
    }

    /// Returns once the calls that have one of these IDs now have ended. A later call can't have signed an entry that
    /// was already read.
    func awaitCalls(withIDs ids: [PaymentID]) async {
        let marked: Set<String> = marks.withLock { Set($0.keys) }
        for id in ids where marked.contains(id.text) {
            await withCheckedContinuation { (waiter: Waiter) in
                let isWaiting: Bool = marks.withLock { marks in
                    marks[id.text]?.waiters.append(waiter)
                    return marks[id.text] != nil
                }
                if !isWaiting { waiter.resume() }
            }
        }
    }
}

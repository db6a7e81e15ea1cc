// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeCache
import SignerAPI
import TextFormats

/// How long payments have waited for anything but people. The journal has only the start of the whole wait.
struct WaitingTimes: Sendable {
    /// A payment that the signer continues by itself.
    struct Entry: Sendable {
        let number: Int64
        let account: Int64
        let reason: String?
        var since: Moment

        fileprivate var awaitsPeople: Bool {
            reason == Reason.approvalRequired.rawValue || reason == Reason.inboxFull.rawValue
        }

        fileprivate var isQueued: Bool { reason == SignerError.Cause.noncePending.rawValue }
    }

    private var entries: [Int64: Entry] = [:]

    /// A long list isn't late while its queue moves.
    mutating func record(_ waiting: [Entry], at now: Moment) {
        let numbers = Set(waiting.map(\.number))
        let moving = Set(entries.values.filter { $0.isQueued && !numbers.contains($0.number) }.map(\.account))
        let before = exchange(&entries, with: [:])
        for var entry in waiting {
            if let known = before[entry.number]?.since, known.hasReached(entry.since) { entry.since = known }
            if entry.awaitsPeople || entry.isQueued && moving.contains(entry.account) { entry.since = now }
            entries[entry.number] = entry
        }
    }

    func oldest(of accounts: Set<Int64>, at now: Moment) -> Duration {
        let late = entries.values.filter { !$0.awaitsPeople && accounts.contains($0.account) }
        return late.map { .milliseconds(max(0, now.milliseconds - $0.since.milliseconds)) }.max() ?? .zero
    }
}

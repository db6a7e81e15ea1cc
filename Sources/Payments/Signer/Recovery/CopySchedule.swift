// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Timing

/// When a ``LogCopier`` asks the gateway by itself. It does no I/O, and reads no clock.
struct CopySchedule {
    /// What to fetch beside the entries.
    enum Records: Equatable {
        case none
        case changes
        case changesAndRules
    }

    private static let readingPause = Duration.seconds(10)
    /// Longer than the pause of an idle ``ReadingSchedule``.
    private static let sharedPause = Duration.seconds(150)
    private static let retryPause = Duration.seconds(60)
    private static let recordsPause = Duration.seconds(600)

    /// Until then, the readings of the ``LogFollower`` serve the copy.
    private var sharedUntil: Instant?
    private var nextReading: Instant?
    private var nextRecords: Instant?
    /// A gateway keeps new rules a moment after their entry, so they're fetched twice after a change.
    private var rulesFetches = 1

    func isReadingDue(at now: Instant) -> Bool {
        [sharedUntil, nextReading].allSatisfy { Self.hasPassed($0, at: now) }
    }

    func recordsDue(at now: Instant) -> Records {
        guard Self.hasPassed(nextRecords, at: now) else { return .none }
        return rulesFetches > 0 ? .changesAndRules : .changes
    }

    private static func hasPassed(_ end: Instant?, at now: Instant) -> Bool { end.map { $0 <= now } ?? true }

    mutating func recordSharedReading(at now: Instant) { sharedUntil = now + Self.sharedPause }

    /// The follower has passed entries that the copy may lack.
    mutating func recordMissedReading() { sharedUntil = nil }

    /// During an outage, each reading starts at the same place, and takes longer than the last.
    mutating func recordOwnReading(isWhole: Bool, from began: Instant, to now: Instant) {
        nextReading = now + (isWhole ? Self.readingPause : max(Self.readingPause, began.duration(to: now) * 10))
    }

    mutating func recordChange() {
        rulesFetches = 2
        nextRecords = nil
    }

    mutating func record(_ fetched: Records, hasSucceeded: Bool, at now: Instant) {
        if hasSucceeded, fetched == .changesAndRules { rulesFetches -= 1 }
        nextRecords = now + (hasSucceeded && rulesFetches == 0 ? Self.recordsPause : Self.retryPause)
    }
}

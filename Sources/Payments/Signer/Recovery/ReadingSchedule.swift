// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PaymentEngine
import PaymentJournal
import Timing

/// When the ``LogFollower`` reads the audit log within one term. It does no I/O, and reads no clock.
struct ReadingSchedule {
    /// Whether a tick begins a reading.
    enum Need: Equatable {
        case none
        case reading
        /// Only if the journal's last event is no longer this one.
        case readingAfter(event: Int64)
    }

    private static let pauseAtObstacle = Duration.seconds(1)
    private static let busyPause = Duration.seconds(5)
    private static let idlePause = Duration.seconds(120)

    let term: Term
    /// The keys of the last readings that have got what the log could show, and all of it.
    private var comparedKey: Int64?
    private var wholeKey: Int64?
    private var last: (began: Instant, key: Int64, event: Int64)?
    /// nil if the next tick looks.
    private var nextLook: Instant?

    init(term: Term) { self.term = term }

    /// A journal that has stayed open loses nothing. So only a term's first reading, and its first whole one, can show
    /// that it went back.
    func meaningOfUnknownID(key: Int64, isWhole: Bool) -> ImportFinding {
        comparedKey != key || isWhole && wholeKey != key ? .loss : .otherJournal
    }

    /// Whether the last reading also answers a request from that time.
    ///
    /// - Parameter key: changes with the signer's addresses.
    func hasAnswered(requestAt time: Instant, accepting acceptance: LogAcceptance, key: Int64) -> Bool {
        guard acceptance == .nothing, let last else { return false }
        return last.began > time && last.key == key
    }

    mutating func tick(key: Int64, hasTrouble: Bool, at now: Instant) -> Need {
        if let last, last.key != key { return .reading }
        if let nextLook, now < nextLook { return .none }
        nextLook = now + Self.busyPause
        guard let last, !hasTrouble, now < last.began + Self.idlePause else { return .reading }
        return .readingAfter(event: last.event)
    }

    /// - Parameter event: the journal's last one when the reading began.
    mutating func record(_ verdicts: [LogVerdict], key: Int64, event: Int64, from began: Instant, to now: Instant) {
        if verdicts.hasCompared { comparedKey = key }
        if verdicts.hasCompared, verdicts.allSatisfy({ $0.report.outages.isEmpty }) { wholeKey = key }
        last = (began, key, event)
        // During an outage, each reading starts at the same place, and takes longer than the last.
        let pause = verdicts.allSatisfy(\.isSettled) ? Self.busyPause : Self.pauseAtObstacle
        nextLook = now + max(pause, began.duration(to: now) * 10)
    }
}

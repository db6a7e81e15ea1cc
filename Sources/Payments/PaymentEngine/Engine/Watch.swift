// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import TextFormats

/// Decides when the engine surveys the chain. Providers bill for each call, so the longer nothing has happened, the
/// less often it asks the node.
struct Watch: Sendable {
    /// How the pause between two surveys grows.
    struct Pace {
        let shortest: Duration
        let longest: Duration
        /// The pause over the time since the last activity.
        let growth: Double
    }

    private static let longestPauseAfterFailure = Duration.seconds(60)

    /// The calls that wait for the next survey, and for the one that is running.
    var nextListeners: [CallID] = []
    private(set) var listeners: [CallID] = []
    /// Why the last survey failed.
    private(set) var failure: String?
    private var failingSince: Moment?
    private var isRunning = false
    /// nil if the next survey is due at once.
    private var lastEnd: Moment?
    private var lastActivity: Moment

    init(at now: Moment) {
        lastActivity = now
    }

    mutating func noteActivity(at now: Moment) { lastActivity = now }

    mutating func hurry() { lastEnd = nil }

    /// Begins the next pause now.
    mutating func postpone(at now: Moment) { lastEnd = now }

    /// - Parameter pace: nil if there is nothing to watch.
    /// - Returns: whether a survey begins now.
    mutating func begin(at pace: Pace?, _ now: Moment) -> Bool {
        guard !isRunning else { return false }
        if nextListeners.isEmpty {
            guard let pace else { return false }
            if let lastEnd, !now.hasReached(lastEnd.adding(pause(after: lastEnd, pace))) { return false }
        }
        isRunning = true
        listeners = exchange(&nextListeners, with: [])
        return true
    }

    private func pause(after end: Moment, _ pace: Pace) -> Duration {
        func time(since start: Moment) -> Duration { .milliseconds(end.milliseconds - start.milliseconds) }
        let usual = min(max(time(since: lastActivity) * pace.growth, pace.shortest), pace.longest)
        guard let failingSince else { return usual }
        return max(usual, min(time(since: failingSince) / 8, Self.longestPauseAfterFailure))
    }

    mutating func end(failure: String?, at now: Moment) {
        self.failure = failure
        failingSince = failure == nil ? nil : failingSince ?? now
        isRunning = false
        lastEnd = now
    }
}

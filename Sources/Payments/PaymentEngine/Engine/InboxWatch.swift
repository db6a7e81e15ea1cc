// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import TextFormats

/// What the gateway says about a request that no longer waits for people. It only decides when a payment is tried
/// again. The dry run and the enclave decide everything else.
package enum InboxHint: Sendable {
    case approved
    case rejected
    /// It is stale or has left the inbox, so it must be opened again.
    case gone
}

/// Decides when the engine makes a call about many of its requests at once.
struct InboxWatch: Sendable {
    private static let pauses = Duration.seconds(1)...Duration.seconds(60)

    /// nil while a call is under way.
    private var due: Moment? = Moment(milliseconds: 0)
    private var failingSince: Moment?

    /// False while that call fails, as behind a proxy that doesn't pass it.
    var givesHints: Bool { failingSince == nil }

    func isDue(at now: Moment) -> Bool { due.map(now.hasReached) ?? false }

    mutating func begin() { due = nil }

    mutating func end(hasFailed: Bool, at now: Moment) {
        failingSince = hasFailed ? failingSince ?? now : nil
        let backoff = now.time(since: failingSince ?? now) / 4
        due = now.adding(min(max(backoff, Self.pauses.lowerBound), Self.pauses.upperBound))
    }
}

/// Limits how often the gateway's word lets one payment skip its pause, so that lies cause no busy loop.
struct HintAllowance: Sendable {
    private static let burst = 6
    private static let refill = Duration.seconds(1800)

    /// Each kind has its own, so that many changes of the rules don't delay an approval.
    private var refilledAt: [InboxHint: Moment] = [:]

    /// - Returns: false if none is left.
    mutating func take(for hint: InboxHint, at now: Moment) -> Bool {
        let owed = max(refilledAt[hint]?.time(since: now) ?? .zero, .zero) + Self.refill
        guard owed <= Self.refill * Self.burst else { return false }
        refilledAt[hint] = now.adding(owed)
        return true
    }
}

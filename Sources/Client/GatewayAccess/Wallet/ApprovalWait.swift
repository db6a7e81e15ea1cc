// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Decides when a caller asks again for an operation that waits in the inbox, and when it gives up. Each asking
/// counts against the caller's rate, so the pauses grow.
package struct ApprovalWait: Sendable {
    /// Why more waiting is of no use.
    package struct Obstacle: Error {
        package let sentence: String
        package let hint: String
    }

    private static let longestPause = Duration.seconds(5)

    /// The id of the entry; nil until an answer has named it.
    package private(set) var request: String?
    private let deadline: ContinuousClock.Instant
    private var pause = Duration.milliseconds(500)
    /// When the first pause began, if that was before this wait.
    private var pausedSince: ContinuousClock.Instant?

    /// - Parameter asked: the time of the first asking, if it is past, as for the later calls of a batch.
    package init(limit: Duration, at now: ContinuousClock.Instant, asked: ContinuousClock.Instant? = nil) {
        deadline = now + limit
        pausedSince = asked
    }

    /// Takes note of an answer that lacks approvals.
    ///
    /// Another id ends the wait: the approvals so far are gone, perhaps because they have paid for a signature.
    package mutating func note(_ refusal: GatewayRefusal) throws(Obstacle) {
        try note(inboxRequest: refusal.inboxRequest, error: refusal.error, sentence: refusal.sentence)
    }

    /// The same, from those parts of a ``GatewayRefusal``.
    package mutating func note(inboxRequest: String?, error: String, sentence: String) throws(Obstacle) {
        guard let named = inboxRequest else {
            throw Obstacle(
                sentence:
                    "\(error) It couldn't be added to the inbox, which is full or doesn't accept this request.",
                hint: """
                    Try again later, or collect the approvals as files by passing --approvals FOLDER to renclave \
                    wallet.
                    """)
        }
        if let request, request != named {
            throw Obstacle(
                sentence:
                    "The inbox entry \(request) was closed, and the request has started over. \(sentence)",
                hint: "Before you retry, check whether it was already signed: renclave inbox --all")
        }
        request = named
    }

    /// When to ask again; nil if the time is over. The last asking is at the limit.
    package mutating func nextAsking(at now: ContinuousClock.Instant) -> ContinuousClock.Instant? {
        guard now < deadline else { return nil }
        defer { pause = min(pause * 3 / 2, Self.longestPause) }
        return min((pausedSince.take() ?? now) + pause, deadline)
    }
}

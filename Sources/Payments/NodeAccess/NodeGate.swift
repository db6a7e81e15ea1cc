// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPClient
import NIOHTTP1
import SignerAPI
import Synchronization
import TextFormats
import Timing

/// How long a call waits while its node refuses calls.
package struct NodeWaiting: Sendable {
    /// The default is short, because a payment that fails a call says why it waits, and tries again.
    package var patience = Duration.seconds(5)
    /// Gets a sentence for the user when a pause begins, at most twice a minute.
    package var notify: (@Sendable (String) -> Void)?

    package init() {}
}

/// The shell around the ``NodeQueue`` of one URL. Every call to a node passes through it.
final class NodeGate: Sendable {
    /// How a call has ended.
    enum Outcome {
        case response(HTTPReply, isLimited: Bool)
        /// It wasn't sent, because it would have had to wait for this long.
        case withheld(Duration)
    }

    /// Bounds the queue, because more calls can arrive than the limit lets through.
    private static let longestQueue = Duration.seconds(120)
    private static let timeBetweenNotices = Duration.seconds(30)

    private let origin: String
    private let queue: Mutex<NodeQueue>
    private let nextNotice = Mutex(Duration.zero)
    private let waiting: NodeWaiting
    private let clock: any SignerClock
    private let epoch: Instant

    init(of origin: String, rate: Double?, waiting: NodeWaiting, clock: any SignerClock) {
        self.origin = origin
        self.waiting = waiting
        self.clock = clock
        queue = Mutex(NodeQueue(rate: rate))
        epoch = clock.instant
    }

    private var now: Duration { clock.instant - epoch }

    func send(
        _ method: String, as purpose: NodeQueue.Purpose, _ call: () async throws(SignerError) -> HTTPReply
    ) async throws(SignerError) -> Outcome {
        let ticket = queue.withLock { $0.ticket(for: method, as: purpose) }
        defer { queue.withLock { $0.leave(ticket) } }
        var patience = waiting.patience
        var refusal: Outcome?
        while true {
            if let rest = await wait(for: ticket, &patience) { return refusal ?? .withheld(rest) }
            let start = now
            let reply = try await call()
            let limit = RateLimit(
                status: reply.status, retryAfter: reply.headers.first(name: "Retry-After"), body: reply.body,
                at: clock.now)
            if purpose != .client { queue.withLock { $0.record(limit, for: ticket, startedAt: start, at: now) } }
            guard limit != nil, purpose.isRead else { return .response(reply, isLimited: limit != nil) }
            refusal = .response(reply, isLimited: true)
            patience -= now - start
        }
    }

    /// - Returns: nil if the call may start, and otherwise how much longer it would have to wait.
    private func wait(for ticket: NodeQueue.Ticket, _ patience: inout Duration) async -> Duration? {
        while true {
            let rest: Duration
            switch queue.withLock({ $0.turn(of: ticket, at: now) }) {
            case .start: return nil
            case .spaced(let end):
                guard end - now < Self.longestQueue else { return end - now }
                // Calls ahead of it can leave.
                rest = min(end - now, .seconds(1))
            case .paused(let end):
                rest = end - now
                guard rest <= patience else { return rest }
                patience -= rest
                notify()
            }
            guard (try? await clock.pause(for: rest)) != nil else { return rest }
        }
    }

    private func notify() {
        let isDue = nextNotice.withLock { next in
            guard now >= next else { return false }
            next = now + Self.timeBetweenNotices
            return true
        }
        if isDue { waiting.notify?("Waiting for the node at \(origin), which is rate limiting requests.") }
    }
}

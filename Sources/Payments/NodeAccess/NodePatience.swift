// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOHTTP1
import SignerAPI
import Synchronization
package import Timing

/// An error that a node's rate limit can cause.
package protocol NodeDelay: Error {
    var sentence: String { get }
    /// When the call may be repeated; nil if it has failed for another reason.
    var nodePause: Duration? { get }
}

/// How long a command waits for nodes that are rate limiting it. All its calls share one.
///
/// A ``NodeGate`` waits out only short pauses, so that the next node is tried before a long wait begins here.
package final class NodePatience: Sendable {
    /// What ends the waiting.
    package enum Limit: Sendable {
        /// The sum of all waits.
        case total(Duration)
        case deadline(Instant)
        /// For a command without a timeout: five minutes in which no call succeeds.
        case standstill
    }

    private struct State {
        var spent = Duration.zero
        /// Calls that wait at the same time count once.
        var countedUntil: Instant
        var nextNotice: Instant
    }

    private static let longestStandstill = Duration.seconds(300)
    private static let timeBetweenNotices = Duration.seconds(30)

    package let clock: any SignerClock
    private let limit: Limit
    private let notify: @Sendable (String) -> Void
    private let state: Mutex<State>

    /// - Parameter notify: gets a sentence for the user, at most twice a minute.
    package init(_ limit: Limit, clock: any SignerClock, notify: @escaping @Sendable (String) -> Void) {
        self.limit = limit
        self.clock = clock
        self.notify = notify
        state = Mutex(State(countedUntil: clock.instant, nextNotice: clock.instant))
    }

    /// For a running signer, whose clients decide how long they wait.
    package static func never(on clock: any SignerClock) -> NodePatience {
        NodePatience(.total(.zero), clock: clock) { _ in }
    }

    /// How much longer the command may wait.
    package var timeLeft: Duration {
        switch limit {
        case .total(let total): total - state.withLock { $0.spent }
        case .deadline(let deadline): deadline - clock.instant
        case .standstill: Self.longestStandstill - state.withLock { $0.spent }
        }
    }

    /// For the short pauses of the command's own nodes.
    package var waiting: NodeWaiting {
        var waiting = NodeWaiting()
        waiting.patience = max(.zero, min(waiting.patience, timeLeft))
        waiting.notify = { self.tell($0) }
        return waiting
    }

    /// Counts a wait that has just ended.
    package func recordWait(since start: Instant) {
        state.withLock { state in
            state.spent += clock.instant - max(start, state.countedUntil)
            state.countedUntil = clock.instant
        }
    }

    /// Repeats the work while it fails because of a rate limit whose pause ends in time.
    package func retrying<Value, Failure>(_ work: () async throws(Failure) -> Value) async throws(Failure) -> Value {
        while true {
            let start = clock.instant
            do {
                let value = try await work()
                if case .standstill = limit { state.withLock { $0.spent = .zero } }
                return value
            } catch {
                guard let delay = error as? any NodeDelay, let pause = delay.nodePause,
                    await wait(pause, because: delay.sentence, afterCallAt: start)
                else { throw error }
            }
        }
    }

    /// - Returns: false, without waiting, if the pause doesn't end in time.
    private func wait(_ pause: Duration, because cause: String, afterCallAt start: Instant) async -> Bool {
        recordWait(since: start)
        guard pause <= timeLeft else { return false }
        tell("\(cause) Waiting for the node.")
        defer { recordWait(since: start) }
        return (try? await clock.pause(for: pause)) != nil
    }

    private func tell(_ sentence: String) {
        let isDue = state.withLock { state in
            guard clock.instant >= state.nextNotice else { return false }
            state.nextNotice = clock.instant + Self.timeBetweenNotices
            return true
        }
        if isDue { notify(sentence) }
    }
}

extension SlowDown {
    /// Without a number it's a second, because the node's queue withholds an early call and then names the rest.
    package var pause: Duration { .seconds(max(1, retryAfter.flatMap { Int32($0) } ?? 1)) }
}

extension SignerError: NodeDelay {
    var nodePause: Duration? { slowDown?.pause }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// The only source of time for everything in `Payments`. The command that starts a signer provides it.
///
/// Only the time limits on waiting for a node, a gateway or a database don't use it.
package protocol SignerClock: Sendable {
    /// The time of day, which an operator can set back.
    var now: Moment { get }
    /// For measuring how long something takes.
    var instant: Instant { get }

    /// Pauses inside one piece of work, such as between two tries of a call.
    ///
    /// - Throws: if the task is cancelled.
    func pause(for time: Duration) async throws

    /// Runs each timer in its own loop, so that one that hangs delays no other, until the task is cancelled.
    func run(_ timers: [SignerTimer]) async

    /// Counts work that continues in the background. A signer is idle while it has none, and no timer is running.
    func beginWork()
    /// Ends what so many calls of ``beginWork()`` have begun.
    func endWork(count: Int)
}

extension SignerClock {
    /// Returns at once if that instant is past.
    package func pause(until end: Instant) async throws { try await pause(for: max(.zero, end - instant)) }
}

/// Work that the signer repeats by itself.
package struct SignerTimer: Sendable {
    /// Does the work once, and returns the pause before the next round.
    package typealias Round = @Sendable () async -> Duration

    /// Timers that do the same for different chains or files share it.
    package let name: String
    /// Before the first round.
    package let firstPause: Duration
    package let round: Round

    package init(_ name: String, firstPause: Duration, round: @escaping Round) {
        self.name = name
        self.firstPause = firstPause
        self.round = round
    }
}

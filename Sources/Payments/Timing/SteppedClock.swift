// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#if DEBUG
import Synchronization
package import TextFormats

/// A clock for tests, which release builds don't have. A timer runs only when the test names it, or moves the time
/// past its pause. Those without a first pause also run once at the start.
///
/// A pause inside a piece of work really waits, and then moves the time by as much, so a long poll still ends.
package final class SteppedClock: SignerClock {
    private struct Entry {
        let timer: SignerTimer
        let bell = AsyncStream.makeStream(of: Void.self)
        /// nil during a round.
        var due: Duration?
    }

    private struct State {
        var elapsed = Duration.zero
        /// nil until the signer has started its timers.
        var entries: [Entry]?
        var work = 0
        var waiters: [AsyncStream<Void>.Continuation] = []

        var isIdle: Bool { work == 0 && entries?.allSatisfy { $0.due != nil } == true }

        mutating func begin(where isWanted: (_ name: String, _ due: Duration) -> Bool) {
            for (place, entry) in (entries ?? []).enumerated() {
                guard let due = entry.due, isWanted(entry.timer.name, due) else { continue }
                entries?[place].due = nil
                entry.bell.continuation.yield()
            }
        }

        mutating func beginDueTimers() { begin { [elapsed] _, due in due <= elapsed } }
    }

    private let system = SystemClock()
    private let start: (time: Moment, instant: Instant)
    private let state = Mutex(State())

    /// It begins at the machine's time.
    package init() { start = (system.now, system.instant) }

    private var elapsed: Duration { state.withLock { $0.elapsed } }

    package var now: Moment { Moment(milliseconds: start.time.milliseconds + Int64(elapsed / .milliseconds(1))) }
    package var instant: Instant { start.instant + elapsed }

    /// It runs no timer.
    package func pause(for time: Duration) async throws {
        let end = elapsed + time
        try await system.pause(for: time)
        state.withLock { $0.elapsed = max($0.elapsed, end) }
    }

    /// A signer calls this once.
    package func run(_ timers: [SignerTimer]) async {
        let entries = timers.map { Entry(timer: $0, due: elapsed + $0.firstPause) }
        change { state in
            state.entries = entries
            state.beginDueTimers()
        }
        await withDiscardingTaskGroup { group in
            for (place, entry) in entries.enumerated() {
                group.addTask { [self] in
                    for await _ in entry.bell.stream {
                        var pause = await entry.timer.round()
                        while pause == .zero, !Task.isCancelled { pause = await entry.timer.round() }
                        change { state in
                            let due = state.elapsed + pause
                            state.entries?[place].due = due
                        }
                    }
                }
            }
        }
    }

    /// Counts it.
    package func beginWork() { change { $0.work += 1 } }
    /// Counts it.
    package func endWork(count: Int) { change { $0.work -= count } }

    // MARK: For the test

    /// Moves the time, and begins one round of each timer that is then due, or else only of those with this name.
    /// A timer whose last round hasn't ended is left alone.
    ///
    /// - Returns: false, without moving the time, if the signer has no timer with that name.
    @discardableResult
    package func advance(by time: Duration, running name: String? = nil) -> Bool {
        state.withLock { state in
            guard name == nil || state.entries?.contains(where: { $0.timer.name == name }) == true else {
                return false
            }
            state.elapsed += time
            if let name { state.begin { each, _ in each == name } } else { state.beginDueTimers() }
            return true
        }
    }

    /// Returns when the signer has started its timers, and has nothing left to do, or when the task is cancelled.
    package func waitUntilIdle() async {
        let (end, waiter) = AsyncStream.makeStream(of: Void.self)
        change { $0.waiters.append(waiter) }
        for await _ in end {}
    }

    private func change(_ body: (inout State) -> Void) {
        let waiters: [AsyncStream<Void>.Continuation] = state.withLock { state in
            body(&state)
            return state.isIdle ? exchange(&state.waiters, with: []) : []
        }
        for waiter in waiters { waiter.finish() }
    }
}
#endif

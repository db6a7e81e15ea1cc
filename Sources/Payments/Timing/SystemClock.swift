// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// A point on a clock that never goes back.
package typealias Instant = ContinuousClock.Instant

/// The machine's own time. `make lint` keeps every other file in `Payments` from reading it, and from sleeping.
package struct SystemClock: SignerClock {
    package init() {}

    package var now: Moment { .now }
    package var instant: Instant { .now }

    /// Sleeps.
    package func pause(for time: Duration) async throws { try await Task.sleep(for: time) }

    /// Each pause begins when a round has ended.
    package func run(_ timers: [SignerTimer]) async {
        await withDiscardingTaskGroup { group in
            for timer in timers {
                group.addTask {
                    var time = timer.firstPause
                    while (try? await pause(for: time)) != nil { time = await timer.round() }
                }
            }
        }
    }

    /// No one waits for this clock's signer to be idle.
    package func beginWork() {}
    /// See ``beginWork()``.
    package func endWork(count: Int) {}
}

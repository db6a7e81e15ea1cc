// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization

/// When something last happened. The longer ago that is, the less often the node is asked.
final class Activity: Sendable {
    private static let pauses = Duration.milliseconds(250)...Duration.seconds(4)

    private let last = Mutex(ContinuousClock.now)
    private let firstLook = Mutex<ContinuousClock.Instant?>(nil)
    private let mayHaveWaiting = Atomic(true)

    /// Zero before the journal and the node's chain were both known.
    var timeSinceFirstLook: Duration { firstLook.withLock { $0.map { .now - $0 } ?? .zero } }

    func noteLook() { firstLook.withLock { $0 = $0 ?? .now } }

    func note() { last.withLock { $0 = .now } }

    /// Ends early if something happens.
    func pause() async {
        let start = ContinuousClock.now
        repeat {
            try? await Task.sleep(for: Self.pauses.lowerBound)
        } while !Task.isCancelled && .now - start < min((.now - last.withLock { $0 }) / 8, Self.pauses.upperBound)
    }

    /// A payment has begun to wait.
    func noteWaiting() { mayHaveWaiting.store(true, ordering: .sequentiallyConsistent) }

    func takeWaiting() -> Bool { mayHaveWaiting.exchange(false, ordering: .sequentiallyConsistent) }
}

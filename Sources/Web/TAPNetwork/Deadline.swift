// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A moment on the monotonic clock at which a probe gives up.
package struct Deadline: Comparable, Sendable {
    let instant: ContinuousClock.Instant

    private init(instant: ContinuousClock.Instant) {
        self.instant = instant
    }

    /// The deadline after a duration from now.
    package static func after(_ duration: Duration) -> Deadline {
        Deadline(instant: .now + duration)
    }

    /// The earlier deadline is the smaller one.
    package static func < (left: Deadline, right: Deadline) -> Bool {
        left.instant < right.instant
    }

    /// The remaining time; zero after the deadline.
    package var remaining: Duration {
        max(.zero, ContinuousClock.now.duration(to: instant))
    }

    /// The end of the first of this many equal parts of the remaining time.
    func share(of parts: Int) -> Deadline {
        min(self, .after(remaining / max(parts, 1)))
    }

    /// The remaining time in milliseconds, rounded up, so that a wait does not end before the deadline.
    var milliseconds: Int32 {
        let (seconds, attoseconds) = remaining.components
        // A wait of one day is long enough, and fits the type.
        guard seconds < 86_400 else { return 86_400_000 }
        return Int32(seconds) * 1000 + Int32((attoseconds + 999_999_999_999_999) / 1_000_000_000_000_000)
    }
}

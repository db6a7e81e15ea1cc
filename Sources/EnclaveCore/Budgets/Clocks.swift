// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
package import Rules
package import TextFormats

// Budgets know three kinds of time: a `Moment` of the wall clock, an `Uptime`, and a `TimeSpan`. Only the operators in
// this file combine them, so code that takes one for another does not compile.

/// Both clocks of the enclave, read together.
package struct Clocks: Sendable {
    /// On a server, root can set it.
    package let wall: Moment
    package let uptime: Uptime
}

/// A time of the clock that cannot be set. It means nothing to another run, so it is never sent or stored.
package struct Uptime: Comparable, Sendable {
    private let milliseconds: Int64

    /// - Parameter milliseconds: since the machine started.
    package init(milliseconds: Int64) {
        self.milliseconds = milliseconds
    }

    /// Whether the first is earlier.
    package static func < (one: Uptime, other: Uptime) -> Bool { one.milliseconds < other.milliseconds }

    /// That much later.
    package static func + (start: Uptime, span: TimeSpan) -> Uptime {
        Uptime(milliseconds: start.milliseconds + span.milliseconds)
    }

    /// The time between both.
    package static func - (end: Uptime, start: Uptime) -> TimeSpan {
        TimeSpan(milliseconds: end.milliseconds - start.milliseconds)
    }
}

/// A duration, which means the same by either clock and in every run.
package struct TimeSpan: Comparable, Hashable, Sendable {
    /// No time at all.
    package static let zero = TimeSpan(milliseconds: 0)
    /// How far the wall clock may go back.
    package static let clockSkew = TimeSpan(milliseconds: Limits.clockSkewMilliseconds)

    package let milliseconds: Int64

    package init(milliseconds: Int64) {
        self.milliseconds = milliseconds
    }

    /// Whether the first is shorter.
    package static func < (one: TimeSpan, other: TimeSpan) -> Bool { one.milliseconds < other.milliseconds }
}

extension Moment: Comparable {
    /// Whether the first is earlier.
    package static func < (one: Moment, other: Moment) -> Bool { one.milliseconds < other.milliseconds }

    /// That much later.
    package static func + (start: Moment, span: TimeSpan) -> Moment {
        Moment(milliseconds: start.milliseconds + span.milliseconds)
    }

    /// The time between both.
    package static func - (end: Moment, start: Moment) -> TimeSpan {
        TimeSpan(milliseconds: end.milliseconds - start.milliseconds)
    }
}

extension Budget.Identity {
    /// An amount counts for longer than this.
    var windowSpan: TimeSpan { TimeSpan(milliseconds: window) }

    /// An amount counts for at most this long: its window and one slot.
    package var longestSpan: TimeSpan { TimeSpan(milliseconds: window + slot) }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

extension Moment {
    /// A later moment, or an earlier one for a negative time.
    package func adding(_ time: Duration) -> Moment {
        let (seconds, attoseconds) = time.components
        return Moment(milliseconds: milliseconds + seconds * 1000 + attoseconds / 1_000_000_000_000_000)
    }

    /// Whether this is the other moment, or later.
    package func hasReached(_ other: Moment) -> Bool { milliseconds >= other.milliseconds }

    /// Negative if that moment is later.
    package func time(since earlier: Moment) -> Duration { .milliseconds(milliseconds - earlier.milliseconds) }
}

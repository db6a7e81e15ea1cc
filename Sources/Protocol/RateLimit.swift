// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Allows at most a number of calls in any minute.
///
/// It counts calls in slots of a tenth of a second, so its memory is bounded whatever the limit is. A call counts until
/// a minute after the end of its slot.
package struct RateLimit: Sendable {
    private struct Slot {
        /// When its calls stop counting, in nanoseconds.
        let end: Int64
        var calls: Int
    }

    private static let minute: Int64 = 60_000_000_000
    private static let slotLength: Int64 = 100_000_000

    /// The oldest first.
    private var slots: [Slot] = []
    private var calls = 0

    package init() {}

    /// Whether no past call counts any more.
    package func isIdle(at nanoseconds: Int64) -> Bool { slots.last.map { $0.end <= nanoseconds } ?? true }

    /// Counts a call, if it is within the limit.
    package mutating func admits(perMinute limit: Int, at nanoseconds: Int64) -> Bool {
        while let oldest = slots.first, oldest.end <= nanoseconds {
            calls -= slots.removeFirst().calls
        }
        guard calls < limit else { return false }
        let end = Self.end(ofCallAt: nanoseconds)
        if let newest = slots.last, newest.end >= end {
            slots[slots.count - 1].calls += 1
        } else {
            slots.append(Slot(end: end, calls: 1))
        }
        calls += 1
        return true
    }

    /// Takes back one call that was admitted at this time, unless it has stopped counting.
    package mutating func withdraw(callAt nanoseconds: Int64) {
        let end = Self.end(ofCallAt: nanoseconds)
        guard let place = slots.lastIndex(where: { $0.end == end }), slots[place].calls > 0 else { return }
        slots[place].calls -= 1
        calls -= 1
    }

    private static func end(ofCallAt nanoseconds: Int64) -> Int64 {
        (nanoseconds / slotLength + 1) * slotLength + minute
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// An exact amount in whole units, such as 250.5. Amounts of one asset add up, whatever its decimals on each chain.
package struct WholeUnits: Comparable, Sendable, CustomStringConvertible {
    /// More than the sum of many 256-bit amounts has, with 77 decimals.
    private static let mostDigits = 200

    /// In the smallest unit that ``decimals`` gives.
    package let smallestUnits: Amount
    package let decimals: Int

    /// Zero.
    package static var zero: WholeUnits { WholeUnits(.zero, decimals: 0) }

    /// - Parameter amount: in the smallest unit.
    package init(_ amount: Amount, decimals: Int) {
        smallestUnits = amount
        self.decimals = decimals
    }

    /// Reads decimal digits, perhaps with a point between them.
    package init?(_ text: String) {
        let parts = text.utf8.split(separator: UInt8(ascii: "."), maxSplits: 1, omittingEmptySubsequences: false)
        guard text.utf8.count <= Self.mostDigits, parts.allSatisfy({ !$0.isEmpty && $0.allSatisfy { $0 &- 0x30 < 10 } })
        else { return nil }
        let digits = parts.joined().map { $0 - 0x30 }
        self.init(
            Amount(bytes: Amount.converted(digits, from: 10, to: 256)), decimals: parts.count == 2 ? parts[1].count : 0)
    }

    package var description: String { smallestUnits.text(decimals: decimals) }

    /// In the smallest unit of an asset, rounded down.
    package func amount(decimals wanted: Int) -> Amount {
        var result = smallestUnits
        for _ in stride(from: wanted, to: decimals, by: 1) { result = result.divided(by: 10).quotient }
        // A factor of up to 10^18 fits into 64 bits.
        for done in stride(from: decimals, to: wanted, by: 18) where result != .zero {
            result = result.times((0..<min(18, wanted - done)).reduce(1) { factor, _ in factor * 10 })
        }
        return result
    }

    /// The same value, written with at least this many decimals. Sums are quickest among equal decimals.
    package func with(decimals wanted: Int) -> WholeUnits {
        wanted <= decimals ? self : WholeUnits(amount(decimals: wanted), decimals: wanted)
    }

    private static func aligned(_ one: WholeUnits, _ other: WholeUnits) -> (one: Amount, other: Amount, decimals: Int) {
        let decimals = max(one.decimals, other.decimals)
        return (one.with(decimals: decimals).smallestUnits, other.with(decimals: decimals).smallestUnits, decimals)
    }

    /// The sum.
    package static func + (one: WholeUnits, other: WholeUnits) -> WholeUnits {
        if one.isZero { return other }
        if other.isZero { return one }
        let both = aligned(one, other)
        return WholeUnits(both.one + both.other, decimals: both.decimals)
    }

    /// What remains after another amount is taken away; zero if that is larger.
    package func reduced(by other: WholeUnits) -> WholeUnits {
        guard !other.isZero else { return self }
        let both = Self.aligned(self, other)
        return WholeUnits(both.one.reduced(by: both.other), decimals: both.decimals)
    }

    package var isZero: Bool { smallestUnits.bytes.isEmpty }

    /// Compares the values.
    package static func == (one: WholeUnits, other: WholeUnits) -> Bool {
        let both = aligned(one, other)
        return both.one == both.other
    }

    /// Compares the values.
    package static func < (one: WholeUnits, other: WholeUnits) -> Bool {
        let both = aligned(one, other)
        return both.one < both.other
    }
}

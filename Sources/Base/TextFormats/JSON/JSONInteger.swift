// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// An integer from −2⁶³ to 2⁶⁴ − 1, the range of numbers in QuorumOS's JSON.
package struct JSONInteger: Equatable, Sendable {
    /// Never true for zero.
    package let isNegative: Bool
    package let magnitude: UInt64

    package init(_ value: UInt64) {
        isNegative = false
        magnitude = value
    }

    package init(_ value: Int64) {
        isNegative = value < 0
        magnitude = value.magnitude
    }

    /// Nil for a negative zero and for values below −2⁶³.
    package init?(isNegative: Bool, magnitude: UInt64) {
        guard !isNegative || (1...Int64.min.magnitude).contains(magnitude) else { return nil }
        self.isNegative = isNegative
        self.magnitude = magnitude
    }

    /// The value, if it is not negative.
    package var uint64: UInt64? { isNegative ? nil : magnitude }

    /// The decimal digits without leading zeros, with a `-` if it is negative.
    package var decimal: String { (isNegative ? "-" : "") + String(digitsOf: magnitude) }
}

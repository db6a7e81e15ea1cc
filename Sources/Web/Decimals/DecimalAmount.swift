// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// An exact, non-negative decimal number, as an approval text writes it.
package struct DecimalAmount: Comparable, Sendable, CustomStringConvertible {
    /// A 256-bit number has 78 digits, and a token has at most 77 decimals.
    private static let mostDigits = 78

    /// Without leading zeros.
    private var whole: [UInt8] = []
    /// Without trailing zeros.
    private var fraction: [UInt8] = []

    /// Zero.
    package init() {}

    /// nil unless it's digits with an optional decimal point.
    package init?(_ text: some StringProtocol) {
        let parts = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
            .map { $0.map { $0 &- UInt8(ascii: "0") } }
        let areDigits = parts.allSatisfy { (1...Self.mostDigits).contains($0.count) && $0.allSatisfy { $0 < 10 } }
        guard parts.count <= 2, areDigits else { return nil }
        self.init(whole: parts[0][...], fraction: parts.dropFirst().first?[...] ?? [])
    }

    private init(whole: ArraySlice<UInt8>, fraction: ArraySlice<UInt8>) {
        self.whole = Array(whole.drop { $0 == 0 })
        self.fraction = fraction.reversed().drop { $0 == 0 }.reversed()
    }

    /// Such as `1200.5`.
    package var description: String {
        func text(_ digits: [UInt8]) -> String { digits.map(String.init).joined() }
        return (whole.isEmpty ? "0" : text(whole)) + (fraction.isEmpty ? "" : ".\(text(fraction))")
    }

    /// The exact sum.
    package static func + (left: Self, right: Self) -> Self {
        let (wholes, decimals) = (
            max(left.whole.count, right.whole.count) + 1, max(left.fraction.count, right.fraction.count)
        )
        var sum = zip(left.padded(wholes, decimals), right.padded(wholes, decimals)).map { $0 + $1 }
        for place in sum.indices.dropFirst().reversed() {
            sum[place - 1] += sum[place] / 10
            sum[place] %= 10
        }
        return Self(whole: sum[..<wholes], fraction: sum[wholes...])
    }

    /// Compares their values.
    package static func < (left: Self, right: Self) -> Bool {
        guard left.whole.count == right.whole.count else { return left.whole.count < right.whole.count }
        return (left.whole + left.fraction).lexicographicallyPrecedes(right.whole + right.fraction)
    }

    private func padded(_ wholes: Int, _ decimals: Int) -> [UInt8] {
        [UInt8](repeating: 0, count: wholes - whole.count) + whole + fraction
            + [UInt8](repeating: 0, count: decimals - fraction.count)
    }
}

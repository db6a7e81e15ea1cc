// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// A whole number that is not negative and not secret. Those of Ethereum have 256 bits, and fees more.
package struct Amount: Comparable, Hashable, Sendable, CustomStringConvertible {
    /// Big-endian, without leading zeros.
    package let bytes: [UInt8]

    /// Zero.
    package static var zero: Amount { Amount(bytes: []) }

    package init(bytes: consuming [UInt8]) {
        if bytes.first == 0 { bytes.removeFirst(bytes.firstIndex { $0 != 0 } ?? bytes.count) }
        self.bytes = bytes
    }

    package init(_ value: UInt64) {
        let count = 8 - value.leadingZeroBitCount / 8
        bytes = (0..<count).map { UInt8(truncatingIfNeeded: value >> (8 * (count - 1 - $0))) }
    }

    /// Reads up to 80 characters: decimal digits, or `0x` and hexadecimal ones.
    package init?(digits: ArraySlice<UInt8>) {
        guard (1...80).contains(digits.count) else { return nil }
        if digits.count > 2, digits.first == UInt8(ascii: "0"), digits.dropFirst().first == UInt8(ascii: "x") {
            var even = Array(digits)
            if !even.count.isMultiple(of: 2) { even.insert(UInt8(ascii: "0"), at: 2) }
            guard let bytes = Hex.decode(even.span) else { return nil }
            self.init(bytes: bytes)
        } else {
            guard digits.allSatisfy({ $0 &- 0x30 < 10 }) else { return nil }
            // Up to 19 digits fit into 64 bits.
            guard digits.count > 19 else {
                self.init(digits.reduce(0) { 10 * $0 + UInt64($1 - 0x30) })
                return
            }
            self.init(bytes: Self.converted(digits.map { $0 - 0x30 }, from: 10, to: 256))
        }
    }

    /// The digits of a number in another base, the most significant first, without leading zeros.
    package static func converted(_ digits: [UInt8], from base: Int, to other: Int) -> [UInt8] {
        var result: [UInt8] = []
        result.reserveCapacity(digits.count)
        for digit in digits {
            var (carry, place) = (Int(digit), 0)
            while place < result.count || carry > 0 {
                if place == result.count { result.append(0) }
                carry += Int(result[place]) * base
                result[place] = UInt8(carry % other)
                carry /= other
                place += 1
            }
        }
        result.reverse()
        return result
    }

    package var bitCount: Int { 8 * bytes.count - (bytes.first?.leadingZeroBitCount ?? 0) }

    /// The lowest 64 bits.
    package var low: UInt64 { bytes.reduce(0) { $0 << 8 | UInt64($1) } }

    /// In 32 bytes, as Ethereum's machine holds it.
    package var word: [UInt8] { [UInt8](repeating: 0, count: max(0, 32 - bytes.count)) + bytes }

    /// Decimal digits.
    package var description: String {
        guard bytes.count > 8 else { return String(digitsOf: low) }
        return String(decoding: Self.converted(bytes, from: 256, to: 10).map { $0 + 0x30 }, as: UTF8.self)
    }

    /// In a larger unit, exactly: `1.5` for 1500 with 3 decimals.
    package func text(decimals: Int) -> String {
        let (significant, zero) = (description.utf8, UInt8(ascii: "0"))
        var digits = [UInt8](repeating: zero, count: max(0, decimals + 1 - significant.count)) + significant
        let wholeCount = digits.count - decimals
        while digits.count > wholeCount, digits.last == zero { digits.removeLast() }
        if digits.count > wholeCount { digits.insert(UInt8(ascii: "."), at: wholeCount) }
        return String(decoding: digits, as: UTF8.self)
    }

    /// This number times a factor, plus another number.
    package func times(_ factor: UInt64, plus addend: UInt64 = 0) -> Amount {
        var carry = UInt128(addend)
        var product = [UInt8](repeating: 0, count: 9) + bytes
        for place in product.indices.reversed() {
            carry += UInt128(product[place]) * UInt128(factor)
            product[place] = UInt8(truncatingIfNeeded: carry)
            carry >>= 8
        }
        return Amount(bytes: product)
    }

    /// Reads a number in a larger unit, such as `1.5`; nil if it is invalid, or has too many decimals.
    package init?(_ text: String, decimals: Int) {
        let parts = text.utf8.split(separator: UInt8(ascii: "."), maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.allSatisfy({ !$0.isEmpty && $0.allSatisfy { $0 &- 0x30 < 10 } }) else { return nil }
        let fraction = parts.count == 2 ? Array(parts[1].reversed().drop { $0 == 0x30 }.reversed()) : []
        guard fraction.count <= decimals else { return nil }
        self.init(digits: Array(parts[0])[...] + fraction + repeatElement(0x30, count: decimals - fraction.count))
    }

    /// The highest number of 256 bits.
    package static var highest: Amount { Amount(bytes: Array(repeating: 0xFF, count: 32)) }

    /// The sum.
    package static func + (one: Amount, other: Amount) -> Amount {
        guard !one.bytes.isEmpty else { return other }
        var sum = [UInt8](repeating: 0, count: max(one.bytes.count, other.bytes.count) + 1)
        var carry = 0
        for offset in 1...sum.count {
            carry += one.byte(fromEnd: offset) + other.byte(fromEnd: offset)
            sum[sum.count - offset] = UInt8(truncatingIfNeeded: carry)
            carry >>= 8
        }
        return Amount(bytes: sum)
    }

    /// What remains after another number is taken away; zero if that is larger.
    package func reduced(by other: Amount) -> Amount {
        guard other < self else { return .zero }
        guard !other.bytes.isEmpty else { return self }
        var rest = bytes
        var borrowed = 0
        for offset in 1...rest.count {
            let digit = byte(fromEnd: offset) - other.byte(fromEnd: offset) - borrowed
            rest[rest.count - offset] = UInt8(truncatingIfNeeded: digit)
            borrowed = digit < 0 ? 1 : 0
        }
        return Amount(bytes: rest)
    }

    /// The quotient, rounded down, and what remains.
    package func divided(by divisor: UInt32) -> (quotient: Amount, remainder: UInt64) {
        var remainder: UInt64 = 0
        let digits = bytes.map { byte in
            let (digit, rest) = (remainder << 8 | UInt64(byte)).quotientAndRemainder(dividingBy: UInt64(divisor))
            remainder = rest
            return UInt8(digit)
        }
        return (Amount(bytes: digits), remainder)
    }

    /// The product.
    package static func * (one: Amount, other: Amount) -> Amount {
        other.bytes.reduce(.zero) { product, digit in product.times(256) + one.times(UInt64(digit)) }
    }

    private func byte(fromEnd offset: Int) -> Int { offset <= bytes.count ? Int(bytes[bytes.count - offset]) : 0 }

    /// Compares the values.
    package static func < (one: Amount, other: Amount) -> Bool {
        one.bytes.count == other.bytes.count
            ? one.bytes.lexicographicallyPrecedes(other.bytes) : one.bytes.count < other.bytes.count
    }
}

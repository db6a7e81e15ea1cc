// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The integer value of a JSON number, found without floating point and in one pass, whatever its exponent.
package enum JSONNumber: Equatable, Sendable {
    case value(Int64)
    /// An integer that does not fit in 64 bits.
    case beyond64Bits
    /// Not an integer.
    case fractional

    /// Reads a number that is well-formed by RFC 8259.
    package init(reading number: Span<UInt8>) {
        // Most numbers are the bytes of a list.
        var (plain, count): (Int64, Int) = (0, 0)
        while count < min(number.count, 18), number[count] &- 0x30 < 10 {
            (plain, count) = (10 * plain + Int64(number[count] - 0x30), count + 1)
        }
        self = count == number.count ? .value(plain) : JSONNumber(anyForm: number)
    }

    private init(anyForm number: Span<UInt8>) {
        var digits = SignificantDigits()
        var position = 0
        while position < number.count, number[position] | 0x20 != UInt8(ascii: "e") {
            digits.append(number[position])
            position += 1
        }
        // 10¹⁵ exceeds any number of digits in a document, and cannot overflow in the calculations below.
        let limit = 1_000_000_000_000_000
        var exponent = 0
        var isExponentNegative = false
        for index in position..<number.count {
            switch number[index] {
            case UInt8(ascii: "-"): isExponentNegative = true
            case let byte where byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9"):
                exponent = min(exponent * 10 + Int(byte - UInt8(ascii: "0")), limit)
            default: continue
            }
        }
        self = digits.integer(timesTenTo: isExponentNegative ? -exponent : exponent)
    }
}

/// The digits of a number from its first to its last non-zero digit, and the position of its decimal point.
private struct SignificantDigits {
    private var magnitude: UInt64 = 0
    /// The number of digits in `magnitude`; beyond 19, `magnitude` is not updated.
    private var count = 0
    private var trailingZeros = 0
    private var fractionDigits = 0
    private var isFraction = false
    private var isNegative = false

    mutating func append(_ byte: UInt8) {
        switch byte {
        case UInt8(ascii: "-"):
            isNegative = true
        case UInt8(ascii: "."):
            isFraction = true
        default:
            if isFraction { fractionDigits += 1 }
            appendDigit(UInt64(byte - UInt8(ascii: "0")))
        }
    }

    private mutating func appendDigit(_ digit: UInt64) {
        guard digit > 0 else {
            if count > 0 { trailingZeros += 1 }
            return
        }
        count += trailingZeros + 1
        if count <= 19 {
            magnitude = magnitude * Self.powerOfTen(trailingZeros + 1) + digit
        }
        trailingZeros = 0
    }

    func integer(timesTenTo exponent: Int) -> JSONNumber {
        guard count > 0 else { return .value(0) }
        let scale = exponent - fractionDigits + trailingZeros
        guard scale >= 0 else { return .fractional }
        // Nineteen digits always fit in an unsigned 64-bit integer, twenty never in a signed one.
        guard count + scale <= 19 else { return .beyond64Bits }
        let product = magnitude * Self.powerOfTen(scale)
        guard isNegative else { return Int64(exactly: product).map(JSONNumber.value) ?? .beyond64Bits }
        guard product <= Int64.min.magnitude else { return .beyond64Bits }
        return .value(Int64(truncatingIfNeeded: 0 &- product))
    }

    private static func powerOfTen(_ exponent: Int) -> UInt64 {
        var power: UInt64 = 1
        for _ in 0..<exponent {
            power *= 10
        }
        return power
    }
}

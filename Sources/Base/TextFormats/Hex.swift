// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Hexadecimal: writes lower case without a prefix, reads both cases with an optional `0x`.
///
/// Neither direction branches on a digit's value or uses it as an index, so both are safe for secrets. With spans, the
/// result stays in the caller's memory.
package enum Hex {
    /// The text for public bytes.
    package static func encode(_ bytes: [UInt8]) -> String {
        // Exactly as many bytes are written as were asked for.
        unsafe String(unsafeUninitializedCapacity: 2 * bytes.count) { text in
            for index in bytes.indices {
                unsafe text[2 * index] = digit(bytes[index] >> 4)
                unsafe text[2 * index + 1] = digit(bytes[index] & 15)
            }
            return 2 * bytes.count
        }
    }

    /// Appends the text of `bytes`, which must fit.
    package static func append(_ bytes: borrowing Span<UInt8>, to text: inout OutputRawSpan) {
        precondition(2 * bytes.count <= text.freeCapacity, "a text that does not fit")
        // Only the free part is written.
        unsafe text.withUnsafeMutableBytes { target, count in
            for index in bytes.indices {
                unsafe target[count + 2 * index] = digit(bytes[index] >> 4)
                unsafe target[count + 2 * index + 1] = digit(bytes[index] & 15)
            }
            count += 2 * bytes.count
        }
    }

    /// Writes the text of `bytes`.
    ///
    /// - Parameter text: twice as long as `bytes`.
    package static func encode(_ bytes: borrowing Span<UInt8>, into text: inout MutableSpan<UInt8>) {
        precondition(text.count == bytes.count * 2, "a text of another length")
        for index in bytes.indices {
            text[index * 2] = digit(bytes[index] >> 4)
            text[index * 2 + 1] = digit(bytes[index] & 15)
        }
    }

    /// The bytes of a text, for public data; `nil` for an odd number of digits and for anything else.
    package static func decode(_ text: String) -> [UInt8]? {
        decode(Array(text.utf8).span)
    }

    /// The bytes of a text, for public data; `nil` for an odd number of digits and for anything else.
    package static func decode(_ text: borrowing Span<UInt8>) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: digitCount(text) / 2)
        var span = bytes.mutableSpan
        return decode(text, into: &span) ? bytes : nil
    }

    /// Reads a text.
    ///
    /// - Parameter bytes: zeroed if the result is false.
    /// - Returns: false if the text is not hexadecimal or does not have exactly the length of `bytes`.
    package static func decode(_ text: borrowing Span<UInt8>, into bytes: inout MutableSpan<UInt8>) -> Bool {
        let count = digitCount(text)
        let start = text.count - count
        var wrong: Int32 = count == bytes.count * 2 ? 0 : 1
        if wrong == 0 {
            for index in bytes.indices {
                let high = value(text[start + index * 2])
                let low = value(text[start + index * 2 + 1])
                // Negative if one of them is.
                wrong |= (high | low) >> 8
                bytes[index] = UInt8(truncatingIfNeeded: high << 4 | low)
            }
        }
        if wrong != 0 { bytes.update(repeating: 0) }
        return wrong == 0
    }

    private static func digitCount(_ text: borrowing Span<UInt8>) -> Int {
        let hasPrefix = text.count >= 2 && text[0] == UInt8(ascii: "0") && text[1] == UInt8(ascii: "x")
        return hasPrefix ? text.count - 2 : text.count
    }

    /// The digit for 0 to 15.
    private static func digit(_ value: UInt8) -> UInt8 {
        // All ones above 9, where the letters begin 39 places after the digits.
        let isLetter = UInt8(truncatingIfNeeded: (9 - Int32(value)) >> 8)
        return value &+ UInt8(ascii: "0") &+ (isLetter & 39)
    }

    /// 0 to 15, or −1 for anything but a digit.
    static func value(_ digit: UInt8) -> Int32 {
        let number = Int32(digit) - 0x30
        // Lower case and upper case differ in this bit.
        let letter = (Int32(digit) | 0x20) - 0x61
        let (isNumber, isLetter) = (mask(number, upTo: 9), mask(letter, upTo: 5))
        return (number & isNumber) | ((letter + 10) & isLetter) | ~(isNumber | isLetter)
    }
}

/// All ones if a value of at most eight bits is from 0 to `last`, otherwise zero. It uses no branch: in that range,
/// neither difference is negative.
func mask(_ value: Int32, upTo last: Int32) -> Int32 {
    ~((value | (last - value)) >> 8)
}

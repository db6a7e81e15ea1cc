// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Base64 (RFC 4648): writes the alphabet of section 4 with padding, reads those of sections 4 and 5.
///
/// Reading neither branches on a character's value nor uses it as an index, so it is safe for secrets. With spans, the
/// result stays in the caller's memory.
package enum Base64 {
    /// The text for public bytes.
    package static func encode(_ bytes: [UInt8]) -> String {
        var text = [UInt8](repeating: 0, count: (bytes.count + 2) / 3 * 4)
        var span = text.mutableSpan
        encode(bytes.span, into: &span, at: 0)
        return String(decoding: text, as: UTF8.self)
    }

    /// Writes the text of `bytes`, without a branch or an index that depends on them.
    package static func encode(_ bytes: borrowing Span<UInt8>, into text: inout MutableSpan<UInt8>, at offset: Int) {
        for start in stride(from: 0, to: bytes.count, by: 3) {
            let count = min(3, bytes.count - start)
            var bits: Int32 = 0
            for place in 0..<count { bits |= Int32(bytes[start + place]) << (16 - 8 * place) }
            for place in 0..<4 {
                text[offset + start / 3 * 4 + place] =
                    place > count ? UInt8(ascii: "=") : character(bits >> (18 - 6 * place) & 63)
            }
        }
    }

    /// Each range of the alphabet has its own distance from the values.
    private static func character(_ value: Int32) -> UInt8 {
        let letters: Int32 = (65 & mask(value, upTo: 25)) | (71 & mask(value - 26, upTo: 25))
        let signs: Int32 = (-19 & mask(value - 62, upTo: 0)) | (-16 & mask(value - 63, upTo: 0))
        return UInt8(truncatingIfNeeded: value + (letters | signs | (-4 & mask(value - 52, upTo: 9))))
    }

    /// The same in the alphabet of section 5, without padding.
    package static func encodeForURL(_ bytes: [UInt8]) -> String {
        String(encode(bytes).compactMap { $0 == "=" ? nil : $0 == "+" ? "-" : $0 == "/" ? "_" : $0 })
    }

    /// The bytes of a text, for public data; `nil` for anything but base64.
    package static func decode(_ text: borrowing Span<UInt8>) -> [UInt8]? {
        guard let count = byteCount(of: text) else { return nil }
        var bytes = [UInt8](repeating: 0, count: count)
        var span = bytes.mutableSpan
        return decode(text, into: &span) ? bytes : nil
    }

    /// Reads a text in either alphabet, not a mix, with full padding or none; unused bits must be zero.
    ///
    /// - Parameter bytes: zeroed if the result is false.
    /// - Returns: false if the text is not base64 or does not have exactly the length of `bytes`.
    package static func decode(_ text: borrowing Span<UInt8>, into bytes: inout MutableSpan<UInt8>) -> Bool {
        guard byteCount(of: text) == bytes.count else {
            bytes.update(repeating: 0)
            return false
        }
        var (pending, bitCount, index): (UInt32, UInt32, Int) = (0, 0, 0)
        var (wrong, standard, urlSafe): (Int32, Int32, Int32) = (0, 0, 0)
        for position in 0..<digitCount(text) {
            let digit = Digit(text[position])
            wrong |= digit.value
            standard |= digit.isStandardOnly
            urlSafe |= digit.isURLSafeOnly
            pending = pending << 6 | UInt32(truncatingIfNeeded: digit.value & 63)
            bitCount += 6
            guard bitCount >= 8 else { continue }
            bitCount -= 8
            bytes[index] = UInt8(truncatingIfNeeded: pending >> bitCount)
            index += 1
            pending &= 1 << bitCount - 1
        }
        let isRead = wrong >= 0 && standard & urlSafe == 0 && pending == 0
        if !isRead { bytes.update(repeating: 0) }
        return isRead
    }

    /// The number of bytes in a text of this length; `nil` if base64 has no such length.
    package static func byteCount(of text: borrowing Span<UInt8>) -> Int? {
        let count = digitCount(text)
        guard count == text.count || text.count.isMultiple(of: 4), count % 4 != 1 else { return nil }
        return count / 4 * 3 + max(count % 4 - 1, 0)
    }

    /// The length without the padding of one or two characters.
    private static func digitCount(_ text: borrowing Span<UInt8>) -> Int {
        var count = text.count
        while count > 0, text.count - count < 2, text[count - 1] == UInt8(ascii: "=") { count -= 1 }
        return count
    }

    private struct Digit {
        /// 0 to 63, or −1 if the character is in neither alphabet.
        let value: Int32
        /// All ones for a character that exists only in section 4.
        let isStandardOnly: Int32
        /// All ones for a character that exists only in section 5.
        let isURLSafeOnly: Int32

        init(_ character: UInt8) {
            let code = Int32(character)
            let (upper, lower, number) = (code - 0x41, code - 0x61, code - 0x30)
            let (isUpper, isLower, isNumber) = (mask(upper, upTo: 25), mask(lower, upTo: 25), mask(number, upTo: 9))
            let (plus, slash) = (mask(code - 0x2B, upTo: 0), mask(code - 0x2F, upTo: 0))
            let (minus, underscore) = (mask(code - 0x2D, upTo: 0), mask(code - 0x5F, upTo: 0))
            isStandardOnly = plus | slash
            isURLSafeOnly = minus | underscore
            let letters = (upper & isUpper) | ((lower + 26) & isLower) | ((number + 52) & isNumber)
            let signs = (62 & (plus | minus)) | (63 & (slash | underscore))
            value = letters | signs | ~(isUpper | isLower | isNumber | isStandardOnly | isURLSafeOnly)
        }
    }
}

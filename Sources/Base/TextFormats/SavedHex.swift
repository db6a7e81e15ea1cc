// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Hexadecimal in a text file: perhaps after a byte order mark or `0x`, and on several lines.
///
/// The time depends only on the position of white space, so this is safe for secrets.
package enum SavedHex {
    /// The number of characters without the mark, `0x` and white space; they may not be valid digits.
    package static func digitCount(_ text: borrowing Span<UInt8>) -> Int {
        var count = 0
        forEachDigit(text) { _, _ in count += 1 }
        return count
    }

    /// Whether the text begins with these bytes.
    package static func begins(_ text: borrowing Span<UInt8>, with start: [UInt8]) -> Bool {
        var equal = 0
        forEachDigit(text) { index, value in
            guard index < 2 * start.count else { return }
            let half = index.isMultiple(of: 2) ? start[index / 2] >> 4 : start[index / 2] & 15
            if value == Int32(half) { equal += 1 }
        }
        return equal == 2 * start.count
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
        guard digitCount(text) == 2 * bytes.count else {
            bytes.update(repeating: 0)
            return false
        }
        var wrong: Int32 = 0
        forEachDigit(text) { index, value in
            // Negative if the character is not a digit.
            wrong |= value >> 8
            bytes[index / 2] = bytes[index / 2] << 4 | UInt8(truncatingIfNeeded: value) & 15
        }
        if wrong != 0 { bytes.update(repeating: 0) }
        return wrong == 0
    }

    /// Passes on each character's position and its value, which is −1 if it is not a digit.
    private static func forEachDigit(_ text: borrowing Span<UInt8>, _ body: (Int, Int32) -> Void) {
        let range = SavedText.trimmed(text)
        let hasPrefix =
            range.count >= 2 && text[range.lowerBound] == UInt8(ascii: "0")
            && text[range.lowerBound + 1] == UInt8(ascii: "x")
        var index = 0
        for position in range.dropFirst(hasPrefix ? 2 : 0) where !SavedText.isWhiteSpace(text[position]) {
            body(index, Hex.value(text[position]))
            index += 1
        }
    }
}

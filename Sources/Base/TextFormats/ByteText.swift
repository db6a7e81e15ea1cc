// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Reads bytes from text: hexadecimal digits, with or without `0x`; base64 after `base64:`; or plain base64 if a text
/// of that length can be nothing else.
package enum ByteText {
    /// The prefix of base64.
    package static let mark = "base64:"

    /// The bytes of a text, for public data; `nil` if it has none of these forms.
    ///
    /// - Parameter count: the expected number of bytes. Text with a prefix, or with only hexadecimal digits, may have
    ///   another number; the caller must check it and can then report the actual number.
    package static func decode(_ text: borrowing Span<UInt8>, count: ClosedRange<Int>) -> [UInt8]? {
        switch form(of: text, count: count) {
        case .hexadecimal: Hex.decode(text)
        case .base64(let start): Base64.decode(text.extracting(start..<text.count))
        }
    }

    /// Reads a text.
    ///
    /// - Parameter bytes: zeroed if the result is false.
    /// - Returns: false if the text has none of these forms or not exactly this number of bytes.
    package static func decode(_ text: borrowing Span<UInt8>, into bytes: inout MutableSpan<UInt8>) -> Bool {
        switch form(of: text, count: bytes.count...bytes.count) {
        case .hexadecimal: Hex.decode(text, into: &bytes)
        case .base64(let start): Base64.decode(text.extracting(start..<text.count), into: &bytes)
        }
    }

    private enum Form {
        case hexadecimal
        case base64(start: Int)
    }

    private static func form(of text: borrowing Span<UInt8>, count: ClosedRange<Int>) -> Form {
        if text.begins(with: mark) { return .base64(start: mark.utf8.count) }
        // With one digit too many or too few, it is still a typing error in hexadecimal, and so is a text with only
        // digits. A longer text could be either: it is base64 if at least a third of its characters are not hexadecimal
        // digits.
        let digitCount = text.begins(with: "0x") ? text.count - 2 : text.count
        let isNearHexadecimal = (2 * count.lowerBound - 1...2 * count.upperBound + 1).contains(digitCount)
        let others = text.indices.count { !isHexadecimal(text[$0]) }
        guard let byteCount = Base64.byteCount(of: text), count.contains(byteCount),
            isNearHexadecimal ? text.count >= 24 && 3 * others >= text.count : others > 0
        else { return .hexadecimal }
        return .base64(start: 0)
    }

    private static func isHexadecimal(_ character: UInt8) -> Bool {
        Hex.value(character) >= 0
    }
}

extension Span<UInt8> {
    /// Whether the bytes begin with this text.
    func begins(with text: String) -> Bool {
        guard count >= text.utf8.count else { return false }
        return text.utf8.enumerated().allSatisfy { self[$0.offset] == $0.element }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A text file as editors save it: UTF-8, perhaps after a byte order mark, with Unix or Windows line endings.
///
/// All results are offsets in the file's bytes, which are not copied, so this is safe for secrets. A file of raw bytes
/// may begin like a byte order mark and must not be read as text.
package enum SavedText {
    /// Why a file cannot be read.
    package enum Fault: Error, Equatable, Sendable {
        case utf16
        /// At this offset.
        case notUTF8(Int)
        /// The line number, from 1.
        case carriageReturnAlone(line: Int)
    }

    /// The byte order mark in UTF-8, which Notepad and PowerShell write before a text.
    package static let mark: [UInt8] = [0xEF, 0xBB, 0xBF]

    /// The length of the mark at the start of a text: 3, or 0 if there is none.
    package static func markLength(_ bytes: borrowing Span<UInt8>) -> Int {
        bytes.count >= mark.count && mark.indices.allSatisfy { bytes[$0] == mark[$0] } ? mark.count : 0
    }

    /// The range of the text: the whole file except the mark.
    package static func content(of bytes: borrowing Span<UInt8>) throws(Fault) -> Range<Int> {
        var position = markLength(bytes)
        let start = position
        guard !isUTF16(bytes) else { throw .utf16 }
        while position < bytes.count {
            guard let length = bytes.lengthOfCharacter(at: position) else { throw .notUTF8(position) }
            position += length
        }
        return start..<position
    }

    /// The ranges of the lines without their endings: a line feed, or a carriage return and a line feed. A final line
    /// ending adds no empty line; blank lines are included.
    package static func lines(of bytes: borrowing Span<UInt8>) throws(Fault) -> [Range<Int>] {
        let content = try content(of: bytes)
        var lines: [Range<Int>] = []
        var start = content.lowerBound
        for position in content {
            if bytes[position] == UInt8(ascii: "\n") {
                let isAfterReturn = position > start && bytes[position - 1] == UInt8(ascii: "\r")
                lines.append(start..<(isAfterReturn ? position - 1 : position))
                start = position + 1
            } else if bytes[position] == UInt8(ascii: "\r") {
                guard position + 1 < content.upperBound, bytes[position + 1] == UInt8(ascii: "\n") else {
                    throw .carriageReturnAlone(line: lines.count + 1)
                }
            }
        }
        if start < content.upperBound { lines.append(start..<content.upperBound) }
        return lines
    }

    /// The range of the text, without a byte order mark and surrounding white space.
    package static func trimmed(_ bytes: borrowing Span<UInt8>) -> Range<Int> {
        trimmed(markLength(bytes)..<bytes.count, of: bytes)
    }

    /// A range without the white space at both ends.
    package static func trimmed(_ range: Range<Int>, of bytes: borrowing Span<UInt8>) -> Range<Int> {
        var (start, end) = (range.lowerBound, range.upperBound)
        while start < end, isWhiteSpace(bytes[start]) { start += 1 }
        while start < end, isWhiteSpace(bytes[end - 1]) { end -= 1 }
        return start..<end
    }

    /// Whether a byte is ASCII white space.
    package static func isWhiteSpace(_ byte: UInt8) -> Bool {
        byte == 0x20 || (0x09...0x0D).contains(byte)
    }

    /// The line and character of an offset, both from 1, for a message.
    package static func place(of offset: Int, in bytes: borrowing Span<UInt8>) -> String {
        var (line, column) = (1, 1)
        for position in markLength(bytes)..<max(markLength(bytes), min(offset, bytes.count)) {
            if bytes[position] == UInt8(ascii: "\n") {
                (line, column) = (line + 1, 1)
            } else if bytes[position] & 0xC0 != 0x80 {
                column += 1
            }
        }
        return "line \(line), column \(column)"
    }

    /// Whether text is certainly UTF-16: by its mark or by its ASCII characters.
    package static func isUTF16(_ bytes: borrowing Span<UInt8>) -> Bool {
        hasUTF16Mark(bytes) && bytes.count.isMultiple(of: 2) || isASCIIInUTF16(bytes)
    }

    private static func hasUTF16Mark(_ bytes: borrowing Span<UInt8>) -> Bool {
        bytes.count >= 2 && (bytes[0] == 0xFF && bytes[1] == 0xFE || bytes[0] == 0xFE && bytes[1] == 0xFF)
    }

    /// Whether at least every second pair of bytes is an ASCII character with a zero byte on the same side, and none
    /// has one on the other side. This detects UTF-16 even where raw bytes are allowed.
    package static func isASCIIInUTF16(_ bytes: borrowing Span<UInt8>) -> Bool {
        guard bytes.count >= 2, bytes.count.isMultiple(of: 2) else { return false }
        guard hasUTF16Mark(bytes) || bytes[0] == 0 || bytes[1] == 0 else { return false }
        var (first, second) = (0, 0)
        for position in stride(from: 0, to: bytes.count, by: 2) {
            if bytes[position] == 0 { first += 1 }
            if bytes[position + 1] == 0 { second += 1 }
        }
        return min(first, second) == 0 && max(first, second) >= bytes.count / 4
    }
}

extension SavedText.Fault {
    /// What is wrong and how to fix it, as the end of a sentence about the file.
    package var words: String {
        switch self {
        case .utf16: "it is saved as UTF-16; save it as UTF-8"
        case .notUTF8(let offset): "it is not valid UTF-8 (byte \(offset + 1)); save it as UTF-8"
        case .carriageReturnAlone(let line):
            "line \(line) ends with a lone carriage return; save the file with Unix or Windows line endings"
        }
    }
}

extension Span<UInt8> {
    /// The length in bytes of the character that begins here; `nil` if it is not valid UTF-8. The ranges are those of
    /// table 3-7 of the Unicode standard, which exclude overlong forms, surrogates and values above U+10FFFF.
    func lengthOfCharacter(at position: Int) -> Int? {
        let (length, second): (Int, ClosedRange<UInt8>) =
            switch self[position] {
            case 0..<0x80: (1, 0...0)
            case 0xC2...0xDF: (2, 0x80...0xBF)
            case 0xE0: (3, 0xA0...0xBF)
            case 0xE1...0xEC, 0xEE...0xEF: (3, 0x80...0xBF)
            case 0xED: (3, 0x80...0x9F)
            case 0xF0: (4, 0x90...0xBF)
            case 0xF1...0xF3: (4, 0x80...0xBF)
            case 0xF4: (4, 0x80...0x8F)
            default: (0, 0...0)
            }
        guard length > 1 else { return length == 1 ? 1 : nil }
        guard count - position >= length, second.contains(self[position + 1]) else { return nil }
        for offset in 2..<length where self[position + offset] & 0xC0 != 0x80 { return nil }
        return length
    }
}

extension SavedText {
    /// The one word of printable ASCII in a file, such as a token.
    package static func word(in file: [UInt8]) -> String? {
        let words = file.dropFirst(markLength(file.span)).split(whereSeparator: isWhiteSpace)
        guard words.count == 1, words[0].allSatisfy({ (0x21...0x7E).contains($0) }) else { return nil }
        return String(decoding: words[0], as: UTF8.self)
    }
}

extension String {
    /// What ``isPlainName`` demands, for errors.
    package static let plainNameRule = "1 to 64 letters, digits, periods, hyphens or underscores"

    /// Whether the text can stand in a header, a log and the name of a file.
    package var isPlainName: Bool {
        (1...64).contains(utf8.count)
            && allBytes { ($0 | 0x20) &- 0x61 < 26 || $0 &- 0x30 < 10 || "._-".utf8.contains($0) }
    }
}

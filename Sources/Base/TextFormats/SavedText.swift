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
        /// UTF-16 without a byte order mark has them.
        case zeroByte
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
        guard !isUTF16(bytes) else { throw .utf16 }
        if let offset = bytes.firstInvalidUTF8 { throw .notUTF8(offset) }
        guard !bytes.indices.contains(where: { bytes[$0] == 0 }) else { throw .zeroByte }
        return markLength(bytes)..<bytes.count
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

    /// Whether it has the byte order mark of UTF-16, and whole units.
    package static func isUTF16(_ bytes: borrowing Span<UInt8>) -> Bool {
        guard bytes.count >= 2, bytes.count.isMultiple(of: 2) else { return false }
        return bytes[0] == 0xFF && bytes[1] == 0xFE || bytes[0] == 0xFE && bytes[1] == 0xFF
    }
}

extension SavedText.Fault {
    /// What is wrong and how to fix it, as the end of a sentence about the file.
    package var words: String {
        switch self {
        case .utf16: "it is saved as UTF-16; save it as UTF-8"
        case .notUTF8(let offset): "it is not valid UTF-8 (byte \(offset + 1)); save it as UTF-8"
        case .zeroByte: "it contains a zero byte, so it is not text; save it as UTF-8"
        case .carriageReturnAlone(let line):
            "line \(line) ends with a lone carriage return; save the file with Unix or Windows line endings"
        }
    }
}

extension Span<UInt8> {
    /// The offset of the first byte that is not valid UTF-8. Nothing is copied.
    var firstInvalidUTF8: Int? {
        do {
            _ = try UTF8Span(validating: self)
            return nil
        } catch {
            return error.byteOffsets.lowerBound
        }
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

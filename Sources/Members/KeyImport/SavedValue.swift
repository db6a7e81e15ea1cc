// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import SecretMemory
import TextFormats

/// Finds the one value in a file, as people keep a key: bare, in quotation marks, or as `export NAME="…" # comment`.
enum SavedValue {
    /// Shorter than any key, so that no key is taken for the name of another value.
    private static let mostNameBytes = 63

    /// A copy of valid UTF-8 without comments and invisible characters. All its line ends, spaces and quotation marks
    /// are ASCII.
    static func plain(_ text: Span<UInt8>) throws(KeyFault) -> SecretBytes {
        var plain = try SecretBytes.zeros(text.count)
        let count = plain.withMutableBytes { plain in
            var (offset, count, isInComment) = (0, 0, false)
            while offset < text.count, let point = UnicodeText.codePoint(in: text, at: offset) {
                offset += point.byteCount
                guard let byte = ascii(for: point) else { continue }
                let beginsWord = count == 0 || SavedText.isWhiteSpace(plain[count - 1])
                if byte == UInt8(ascii: "#"), beginsWord { isInComment = true }
                if byte == UInt8(ascii: "\n") { isInComment = false }
                if isInComment { continue }
                plain[count] = byte
                count += 1
            }
            return count
        }
        plain.truncate(to: count)
        return plain
    }

    /// nil for an invisible character. Any other that no key has becomes a letter that no key has.
    private static func ascii(for point: UnicodeText.CodePoint) -> UInt8? {
        switch point.value {
        case 0x0D: return UInt8(ascii: "\n")
        case 0..<0x80: return UInt8(point.value)
        case 0x2018...0x201F: return UInt8(ascii: "\"")
        default:
            if point.isWhiteSpace { return UInt8(ascii: " ") }
            let isInvisible = Unicode.Scalar(point.value)?.properties.isDefaultIgnorableCodePoint == true
            return isInvisible ? nil : UInt8(ascii: "l")
        }
    }

    /// The value, without a name before it, quotation marks around it, and a comma or semicolon after it.
    static func range(in text: Span<UInt8>) -> Range<Int> {
        let whole = SavedText.trimmed(text)
        var value = SavedText.trimmed(endOfName(in: text, whole)..<whole.upperBound, of: text)
        if let last = value.last, ",;".utf8.contains(text[last]) { value = value.dropLast() }
        guard value.count >= 2, let first = value.first, let last = value.last,
            "\"'`".utf8.contains(text[first]), text[first] == text[last]
        else { return value }
        return SavedText.trimmed(first + 1..<last, of: text)
    }

    /// The end of `NAME=`, `export NAME=`, `$env:NAME =` or `"name":`; without a name, the start of the text.
    private static func endOfName(in text: Span<UInt8>, _ whole: Range<Int>) -> Int {
        let head = whole.prefix(mostNameBytes + 1).prefix { !"\n{[".utf8.contains(text[$0]) }
        let separator = head.first { text[$0] == UInt8(ascii: "=") } ?? head.first { text[$0] == UInt8(ascii: ":") }
        guard let separator else { return whole.lowerBound }
        return separator + 1
    }

    /// Whether it has as many words as the shortest phrase, and no names of values.
    static func looksLikePhrase(_ text: Span<UInt8>) -> Bool {
        func isLetter(_ index: Int) -> Bool { Unicode.Scalar(text[index]).properties.isAlphabetic }
        let wordEnds = text.indices.count { index in
            isLetter(index) && (index + 1 == text.count || " \t\n,\"".utf8.contains(text[index + 1]))
        }
        return wordEnds >= 12 && !text.has("=") && !text.has("{")
    }
}

extension Span<UInt8> {
    func begins(with start: String) -> Bool {
        start.utf8.count <= count && start.utf8.enumerated().allSatisfy { self[$0.offset] == $0.element }
    }

    func has(_ character: Unicode.Scalar) -> Bool {
        indices.contains { self[$0] == UInt8(ascii: character) }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import SecretMemory
import TextFormats

/// Finds the passphrase in the content of a file or in typed text. It works in locked memory only.
///
/// A byte order mark at the beginning and one line end at the end are not part of the passphrase, because programs add
/// them to files. Everything else is part of it, unchanged.
package enum PassphraseText {
    /// Finds the passphrase.
    ///
    /// - Throws: ``SecretInputError`` for a text that cannot be typed at a prompt.
    package static func range(in given: borrowing Span<UInt8>) throws(SecretInputError) -> Range<Int> {
        let range = try start(of: given)..<endOfLine(in: given)
        guard !range.isEmpty else { throw .empty }
        var flaw: SecretInputError?
        given.extracting(range).forEachCodePoint { point in
            switch point {
            case 0x0A, 0x0D: flaw = .secondLine
            case 0x09: break
            case 0..<0x20, 0x7F...0x9F: flaw = flaw ?? .controlCharacter
            default: break
            }
        }
        if let flaw { throw flaw }
        return range
    }

    private static func start(of text: borrowing Span<UInt8>) throws(SecretInputError) -> Int {
        do throws(SavedText.Fault) {
            return try SavedText.content(of: text).lowerBound
        } catch {
            throw error == .utf16 ? .utf16 : .notUTF8
        }
    }

    /// The end of the text without its last line end, which is a line feed, a carriage return, or both.
    private static func endOfLine(in text: borrowing Span<UInt8>) -> Int {
        var end = text.count
        if end > 0, text[end - 1] == UInt8(ascii: "\n") { end -= 1 }
        if end > 0, text[end - 1] == UInt8(ascii: "\r") { end -= 1 }
        return end
    }
}

// MARK: - What is easily overlooked

extension PassphraseText {
    /// One sentence for each part of the passphrase that is easily overlooked.
    package static func remarks(on text: borrowing Span<UInt8>) -> [String] {
        var (first, last, count): (UInt32, UInt32, Int) = (0, 0, 0)
        var hasInvisible = false
        text.forEachCodePoint { point in
            if count == 0 { first = point }
            hasInvisible = hasInvisible || isInvisible(point, after: last)
            last = point
            count += 1
        }
        var remarks: [String] = []
        if isSpace(first) || isSpace(last) {
            remarks.append("The passphrase begins or ends with a space. The space counts as part of the passphrase.")
        }
        if hasInvisible {
            remarks.append(
                "The passphrase contains an invisible character, such as a zero-width or no-break space. The "
                    + "character counts as part of the passphrase.")
        }
        if count > 1, quotationMarks.contains(where: { $0.contains(first) && $0.contains(last) }) {
            remarks.append("The passphrase is enclosed in quotation marks. They count as part of the passphrase.")
        }
        return remarks
    }

    /// The same for the content of a file or for typed text.
    package static func remarks(onGiven given: borrowing Span<UInt8>) -> [String] {
        (try? range(in: given)).map { remarks(on: given.extracting($0)) } ?? []
    }

    /// Quotation marks that can enclose a text, grouped by style.
    private static let quotationMarks: [Set<UInt32>] = [
        [0x22], [0x27], [0x60], [0x201C, 0x201D, 0x201E], [0x2018, 0x2019, 0x201A], [0xAB, 0xBB], [0x2039, 0x203A],
    ]

    private static func isSpace(_ point: UInt32) -> Bool {
        UnicodeText.CodePoint(value: point, byteCount: 1).isWhiteSpace
    }

    /// Emoji contain invisible joiners and variation selectors, which are not reported.
    private static func isInvisible(_ point: UInt32, after previous: UInt32) -> Bool {
        guard point != 0x20, let scalar = Unicode.Scalar(point) else { return false }
        return isSpace(point) || scalar.properties.isDefaultIgnorableCodePoint && previous < 0x2190
    }
}

extension Span<UInt8> {
    /// Calls `body` for each code point, up to the first invalid UTF-8.
    func forEachCodePoint(_ body: (UInt32) -> Void) {
        var offset = 0
        while offset < count, let point = UnicodeText.codePoint(in: self, at: offset) {
            body(point.value)
            offset += point.byteCount
        }
    }
}

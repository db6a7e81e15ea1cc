// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Quorum
package import SecretMemory
package import Session
import TextFormats

/// A seed phrase as people keep it: numbered, in columns, with commas or quotation marks, on several lines, or as
/// `renclave seed generate` prints it.
package struct WrittenPhrase: ~Copyable {
    /// The words in order, separated by single spaces.
    package let text: SecretBytes
    /// Whether every word has at most four letters, as on steel backup plates.
    package let looksShortened: Bool

    /// Reads a phrase.
    ///
    /// - Throws: ``CommandFailure`` if it is not text, or if the numbers do not show the order of the words.
    package init(_ written: borrowing Span<UInt8>) throws(CommandFailure) {
        if SavedText.isUTF16(written) { throw SecretInputError.utf16.failure(of: "The phrase") }
        guard UnicodeText.isValid(written) else { throw SecretInputError.notUTF8.failure(of: "The phrase") }
        let words = try Self.ordered(Self.tokens(of: written, in: Self.phrase(in: written)))
        guard !words.isEmpty else { throw SecretInputError.empty.failure(of: "The phrase") }
        text = try Self.joined(words, of: written)
        looksShortened = words.allSatisfy { word in
            word.count <= 4 && word.allSatisfy { (0x61...0x7A).contains(written[$0] | 0x20) }
        }
    }

    private static func joined(
        _ words: [Range<Int>],
        of written: borrowing Span<UInt8>
    ) throws(CommandFailure) -> SecretBytes {
        var text: SecretBytes
        do {
            text = try SecretBytes(lockedFor: words.reduce(words.count - 1) { $0 + $1.count })
        } catch {
            throw error.failure(of: "The phrase")
        }
        text.withMutableBytes { text in
            var offset = 0
            for word in words {
                if offset > 0 {
                    text[offset] = UInt8(ascii: " ")
                    offset += 1
                }
                text.copy(written.extracting(word), at: offset)
                offset += word.count
            }
        }
        return text
    }
}

extension WrittenPhrase {
    /// Whether the typed or pasted lines are complete: after a line of at least 12 words, after 24 words in total, or
    /// after an empty line.
    package static func isWhole(_ typed: borrowing Span<UInt8>) -> Bool {
        var (all, inLine, isInWord) = (0, 0, false)
        var offset = 0
        while offset < typed.count, let point = UnicodeText.codePoint(in: typed, at: offset) {
            offset += point.byteCount
            let isInNext = !point.standsBetweenWords && !(0x30...0x39).contains(point.value)
            if isInNext, !isInWord { (all, inLine) = (all + 1, inLine + 1) }
            if point.value == 0x0A { inLine = 0 }
            isInWord = isInNext
        }
        return inLine == 0 || inLine >= 12 || all >= 24
    }
}

// MARK: - Words and their numbers

extension WrittenPhrase {
    /// A word or a number.
    private struct Token {
        /// The position of the word in the text.
        var word: Range<Int>?
        var number: Int?
    }

    /// Splits the text at separators. Digits form numbers, and everything else forms words.
    private static func tokens(of written: borrowing Span<UInt8>, in range: Range<Int>) -> [Token] {
        var tokens: [Token] = []
        var (offset, start, isNumber) = (range.lowerBound, range.lowerBound, false)
        func end(_ end: Int) {
            guard start < end else { return }
            guard isNumber else { return tokens.append(Token(word: start..<end)) }
            let number = (start..<end).reduce(0) { min(10 * $0 + Int(written[$1] - 0x30), 9999) }
            tokens.append(Token(number: number))
        }
        while offset < range.upperBound, let point = UnicodeText.codePoint(in: written, at: offset) {
            let (isDigit, isBetween) = ((0x30...0x39).contains(point.value), point.standsBetweenWords)
            if isBetween || isDigit != isNumber {
                end(offset)
                start = isBetween ? offset + point.byteCount : offset
                isNumber = isDigit
            }
            offset += point.byteCount
        }
        end(range.upperBound)
        return tokens
    }

    /// The words in the order of their numbers, or as written if there are no numbers.
    private static func ordered(_ tokens: [Token]) throws(CommandFailure) -> [Range<Int>] {
        let words = tokens.compactMap(\.word)
        let numbers = tokens.compactMap(\.number)
        if numbers.isEmpty { return words }
        // Every word has a number, counted from 1. The numbers are all before their words, or all after them.
        let beginsWithNumber = tokens[0].number != nil
        let alternates = tokens.enumerated().allSatisfy { place, token in
            (token.number != nil) == (place.isMultiple(of: 2) == beginsWithNumber)
        }
        guard alternates, numbers.count == words.count, numbers.sorted() == Array(1...words.count) else {
            throw .failed(
                "Can't determine the order of the words from their numbering.",
                hint: "Number all words, starting from 1, or remove the numbers.")
        }
        return zip(numbers, words).sorted { $0.0 < $1.0 }.map(\.1)
    }
}

extension UnicodeText.CodePoint {
    /// White space, invisible characters, and the punctuation of lists. No BIP39 word contains any of them.
    fileprivate var standsBetweenWords: Bool {
        if isWhiteSpace || Unicode.Scalar(value)?.properties.isDefaultIgnorableCodePoint ?? false { return true }
        return switch value {
        case 0x00...0x7F: "\"'`,;.:()[]{}<>*#+-=/|".utf8.contains(UInt8(value))
        // Quotation marks, the middle dot, dashes, bullets, and East Asian commas, full stops and brackets.
        case 0xAB, 0xB7, 0xBB, 0x2010...0x2015, 0x2018...0x201F, 0x2022, 0x2026, 0x2039, 0x203A, 0x3001...0x3002,
            0x300C...0x300F, 0x30FB, 0xFF08, 0xFF09, 0xFF0C, 0xFF0E, 0xFF1A, 0xFF1B:
            true
        default: false
        }
    }
}

// MARK: - What renclave prints

extension WrittenPhrase {
    /// The position of the words: in a JSON answer the value of `seed_phrase`, on a printed page the part before the
    /// facts.
    private static func phrase(in written: borrowing Span<UInt8>) -> Range<Int> {
        let start = SavedText.markLength(written)
        let first = (start..<written.count).first { !SavedText.isWhiteSpace(written[$0]) } ?? start
        if first < written.count, written[first] == UInt8(ascii: "{"),
            let name = find("\"seed_phrase\"", in: written, from: first),
            let opening = find("\"", in: written, from: name.upperBound),
            let closing = find("\"", in: written, from: opening.upperBound)
        {
            return opening.upperBound..<closing.lowerBound
        }
        return start..<(find("\n\(GeneratedSeed.firstFact) ", in: written, from: start)?.lowerBound ?? written.count)
    }

    private static func find(_ text: String, in written: borrowing Span<UInt8>, from start: Int) -> Range<Int>? {
        let sought = Array(text.utf8)
        guard written.count - start >= sought.count else { return nil }
        return (start...(written.count - sought.count))
            .first { place in sought.indices.allSatisfy { written[place + $0] == sought[$0] } }
            .map { $0..<($0 + sought.count) }
    }
}

extension WrittenPhrase {
    /// Reads a file, or standard input for `-`. Without either, it asks at the terminal.
    package init(from file: String?, in session: any ToolSession) throws(CommandFailure) {
        let written = try Self.text(from: file, in: session, isWhole: Self.isWhole)
        self = try written.withBytes { written throws(CommandFailure) in try WrittenPhrase(written) }
    }

    /// What ``init(from:in:)`` reads, unchanged.
    ///
    /// - Parameter isWhole: whether the typed lines are complete.
    package static func text(
        from file: String?, in session: any ToolSession, isWhole: (borrowing Span<UInt8>) -> Bool
    ) throws(CommandFailure) -> SecretBytes {
        guard file != nil || session.input.isTerminal else {
            throw .misuse("Specify the file that contains the phrase, or - for standard input.")
        }
        do {
            let origin = file.map { SecretOrigin($0) } ?? .terminal
            return try origin.read(
                prompt: "Seed phrase (not shown; if it spans several lines, finish with an empty line): ",
                isWhole: isWhole, in: session)
        } catch {
            throw error.failure(of: "The phrase")
        }
    }
}

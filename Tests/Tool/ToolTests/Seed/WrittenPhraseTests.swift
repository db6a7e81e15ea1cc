// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SecretMemory
import Testing

@testable import CommandKit
@testable import Members
@testable import Session

@Suite("written seed phrases")
struct WrittenPhraseTests {
    private static let words = "useful toward charge shrug mixture shock build basic night flip brave erupt"

    private func read(_ written: some Sequence<UInt8>) throws -> String {
        let phrase = try WrittenPhrase(Array(written).span)
        return phrase.text.withBytes { text in String(decoding: text.indices.map { text[$0] }, as: UTF8.self) }
    }

    private static func numbered(_ line: (Int, Substring) -> String) -> String {
        zip(1..., words.split(separator: " ")).map(line).joined()
    }

    private static var printed: String {
        WordColumns.lines(words.split(separator: " ")).joined(separator: "\n")
    }

    @Test(
        "numbers, columns, commas, quotation marks and line endings are ignored",
        arguments: [
            words, "\u{FEFF}\(words)\r\n", " \(words)  \n\n", words.replacing(" ", with: "\r\n"),
            words.replacing(" ", with: ", "), words.replacing(" ", with: ","), "\"\(words)\"", "“\(words)”",
            "[\"\(words.replacing(" ", with: "\", \""))\"]", words.replacing(" ", with: "\u{A0}"),
            words.replacing(" ", with: "\u{3000}"), words.replacing(" ", with: " \u{200B}"),
            numbered { "\($0). \($1)\n" }, numbered { "\($0)) \($1) " }, numbered { "\($0) \($1) " },
            numbered { "(\($0)) \($1), " }, numbered { "\($0).\($1) " }, numbered { "\($0)\($1) " },
            numbered { "#\($0): \($1); " }, numbered { "\($1) (\($0))\n" }, numbered { "0\($0). \($1)\n" },
            printed, printed + "\n\nStrength  128 bits\nWords     12\nLanguage  english\n",
            #"{"seed_phrase":"\#(words)","entropy":"ff","strength":128,"word_count":12}"#,
            "{ \"word_count\": 12,\n  \"seed_phrase\" : \"\(words)\" }",
        ]
    )
    func read(written: String) throws {
        #expect(try read(written.utf8) == Self.words)
    }

    @Test(
        "numbers that do not show the order of the words are refused",
        arguments: [
            "1. useful toward charge", "1. useful 1. toward", "2. useful 3. toward", "1 useful toward 2", "useful 1920",
            "1 2 useful toward", "useful 99999999999999999999999", "12",
        ]
    )
    func ambiguous(written: String) {
        let failure = CommandFailure.failed(
            "Can't determine the order of the words from their numbering.",
            hint: "Number all words, starting from 1, or remove the numbers.")
        #expect(throws: failure) { try read(written.utf8) }
    }

    @Test("typed text is complete after 12 words in a line, 24 words in all, or an empty line")
    func whole() {
        let twelve = Array(repeating: "useful", count: 12).joined(separator: " ")
        let lines = (1...24).map { "\($0). useful" }
        let texts = [
            twelve, "useful\n", lines.joined(separator: "\n"), "", "useful",
            lines.dropLast().joined(separator: "\n"), "1 2 3 4 5 6 7 8 9 10 11 12 13 14",
        ]
        let areWhole = texts.map { WrittenPhrase.isWhole(Array($0.utf8).span) }
        #expect(areWhole == [true, true, true, true, false, false, true])
    }

    @Test("text that is not a word is kept, so that its position can be reported")
    func kept() throws {
        #expect(try read("useful t?ward ____ dois três".utf8) == "useful t?ward ____ dois três")
    }

    @Test("input that is not UTF-8 text, or has no words, is refused")
    func refused() {
        let utf8 = "Save the file as UTF-8, then run the command again."
        let cases: [([UInt8], CommandFailure)] = [
            ([0x61, 0xFF], .failed("The phrase is not UTF-8 text.", hint: utf8)),
            ([0xFF, 0xFE, 0x61, 0], .failed("The phrase is saved as UTF-16.", hint: utf8)),
            (Array(" , \n".utf8), .failed("The phrase is empty.")),
        ]
        for (written, failure) in cases { #expect(throws: failure) { try read(written) } }
    }

    @Test("words of at most four letters look abbreviated, except in Chinese")
    func shortened() throws {
        for (text, expected) in [("LIKE succ atta fi", true), ("like success atta fi", false), ("的 一 是", false)] {
            let looksShortened = try WrittenPhrase(Array(text.utf8).span).looksShortened
            #expect(looksShortened == expected)
        }
    }
}

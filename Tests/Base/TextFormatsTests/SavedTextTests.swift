// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Testing
import TextFormats
import VectorKit

@Suite("saved text files")
struct SavedTextTests {
    private func lines(_ bytes: [UInt8]) throws -> [String] {
        try SavedText.lines(of: bytes.span).map { String(decoding: bytes[$0], as: UTF8.self) }
    }

    private func content(_ text: String) throws -> [UInt8] {
        let bytes = Array(text.utf8)
        return Array(bytes[try SavedText.content(of: bytes.span)])
    }

    private func lines(_ text: String) throws -> [String] {
        try lines(Array(text.utf8))
    }

    @Test(
        "lines do not depend on the line endings, a byte order mark or a final line ending",
        arguments: ["a\n\nb c\n", "a\r\n\r\nb c\r\n", "\u{FEFF}a\n\nb c", "a\r\n\nb c"])
    func sameLines(text: String) throws {
        #expect(try lines(text) == ["a", "", "b c"])
    }

    @Test("an empty file has no lines, with or without a byte order mark", arguments: ["", "\u{FEFF}"])
    func empty(text: String) throws {
        #expect(try lines(text) == [])
        #expect(try content(text).isEmpty)
    }

    @Test("only the byte order mark at the start is removed")
    func secondMark() throws {
        #expect(try content("\u{FEFF}\u{FEFF}a\u{FEFF}") == Array("\u{FEFF}a\u{FEFF}".utf8))
    }

    @Test("UTF-16 is refused, and named if it has a byte order mark", arguments: [true, false])
    func utf16(hasMark: Bool) {
        for text in ["secret phrase\r\n", "{\"a\":1}", "Jürgen", "{\"name\":\"鑰匙\"}"] {
            for encoding in [String.Encoding.utf16LittleEndian, .utf16BigEndian] {
                let mark: [UInt8] = encoding == .utf16LittleEndian ? [0xFF, 0xFE] : [0xFE, 0xFF]
                let bytes = (hasMark ? mark : []) + Array(text.data(using: encoding) ?? Data())
                let fault = #expect(throws: SavedText.Fault.self) { try SavedText.content(of: bytes.span) }
                let jsonFault = #expect(throws: JSONFault.self) { try JSONValue(parsing: bytes) }
                #expect((fault == .utf16) == hasMark && (jsonFault?.kind == .utf16) == hasMark)
                #expect(fault?.words.hasSuffix("save it as UTF-8") == true)
            }
        }
        #expect(SavedText.Fault.utf16.words == "it is saved as UTF-16; save it as UTF-8")
    }

    @Test("a raw share that begins like a UTF-16 byte order mark is not taken for text")
    func rawBytes() {
        let share: [UInt8] = [0xFF, 0xFE] + Array(1...31)
        let isText = SavedText.isUTF16(share.span)
        #expect(!isText)
    }

    @Test("text that is not UTF-8 is refused with the position of the first invalid byte")
    func latin1() {
        let bytes = Array("Müller\n".utf8) + Array("M".utf8) + [0xFC] + Array("ller\n".utf8)
        #expect(throws: SavedText.Fault.notUTF8(9)) { try SavedText.lines(of: bytes.span) }
    }

    @Test(
        "a lone carriage return is refused with its line number",
        arguments: [("a\rb\r", 1), ("a\nb\rc\n", 2), ("a\r", 1)])
    func oldMac(text: String, line: Int) {
        #expect(throws: SavedText.Fault.carriageReturnAlone(line: line)) { try lines(text) }
        #expect(throws: Never.self) { try content(text) }
    }

    @Test("white space is removed at both ends, but not between words")
    func trimmed() {
        let bytes = Array(" \t a b \r\n".utf8)
        #expect(SavedText.trimmed(0..<bytes.count, of: bytes.span) == 3..<6)
        #expect(SavedText.trimmed(0..<3, of: bytes.span).isEmpty)
    }

    @Test("a position is given by line and character, however many bytes the characters have")
    func place() {
        let bytes = Array("\u{FEFF}{\"é\":\r\n  x}".utf8)
        #expect(SavedText.place(of: 3, in: bytes.span) == "line 1, column 1")
        #expect(SavedText.place(of: 8, in: bytes.span) == "line 1, column 5")
        #expect(SavedText.place(of: 13, in: bytes.span) == "line 2, column 3")
    }

    @Test(
        "random bytes are read if they are UTF-8 without a zero byte, and refused otherwise",
        arguments: 0..<16 as Range<UInt64>)
    func anyBytes(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        for count in 0..<100 {
            let bytes = generator.bytes(
                count: count % 12, of: [0, 10, 13, 32, 65, 0xC3, 0xA9, 0xEF, 0xBB, 0xBF, 0xFE, 0xFF])
            let isUTF8 = String(validating: bytes, as: UTF8.self) != nil && !bytes.contains(0)
            switch Result(catching: { () throws(SavedText.Fault) in try SavedText.content(of: bytes.span) }) {
            case .success(let range): #expect(isUTF8 && range.upperBound == bytes.count)
            case .failure(.utf16): continue
            case .failure: #expect(!isUTF8)
            }
        }
    }
}

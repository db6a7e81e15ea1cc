// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SecretMemory
import Testing

@testable import CommandKit
@testable import Session

@Suite("text typed without echo")
struct HiddenTextTests {
    /// Types until the line is complete.
    private func typed(_ keys: String, limit: Int = 64) throws -> String? {
        var line = try HiddenText(limit: limit)
        var isComplete = false
        for byte in keys.utf8 where !isComplete { isComplete = try line.take(byte) }
        guard isComplete else { return nil }
        return line.finished().withBytes { line in String(decoding: line.indices.map { line[$0] }, as: UTF8.self) }
    }

    @Test(
        "Backspace and Ctrl-U edit the line, and Enter or Ctrl-D ends it",
        arguments: [
            ("word\n", "word"), ("word\r", "word"), ("\n", ""), ("worx\u{7F}d\n", "word"), ("worx\u{8}d\n", "word"),
            ("aé\u{7F}b\n", "ab"), ("あ\u{7F}\u{7F}\u{7F}x\n", "x"), ("wrong\u{15}right\n", "right"),
            ("a\tb\n", "a\tb"), ("word\u{4}", "word"), ("one\ntwo\n", "one"),
        ]
    )
    func edited(keys: String, line: String) throws {
        #expect(try typed(keys) == line)
    }

    @Test("lines are read until the text is complete, and a Windows line ending counts as one")
    func lines() throws {
        var text = try HiddenText(limit: 64)
        var isComplete = false
        for byte in "one\r\ntwo\nthree\r\nfour\n".utf8 where !isComplete {
            isComplete = try text.take(byte) { $0.count > 10 }
        }
        let lines = text.finished().withBytes { text in String(decoding: text.indices.map { text[$0] }, as: UTF8.self) }
        #expect(lines == "one\ntwo\nthree")
    }

    @Test("a line is not complete without Enter")
    func incomplete() throws {
        #expect(try typed("word") == nil)
    }

    @Test("Ctrl-C, or Ctrl-D on an empty line, cancels the input", arguments: ["wo\u{3}", "\u{4}"])
    func cancelled(keys: String) {
        #expect(throws: SecretInputError.cancelled) { try typed(keys) }
    }

    @Test("an arrow key or a zero byte is refused, because it is invisible", arguments: ["a\u{1B}[A\n", "a\0\n"])
    func control(keys: String) {
        #expect(throws: SecretInputError.controlKey) { try typed(keys) }
    }

    @Test("a line may be as long as the limit, but not longer")
    func limit() throws {
        #expect(try typed("abcd\n", limit: 4) == "abcd")
        #expect(throws: SecretInputError.tooLarge) { try typed("abcde", limit: 4) }
    }
}

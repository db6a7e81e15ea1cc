// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Primitives
import Testing

@Suite("Unicode text in locked memory")
struct UnicodeTextTests {
    @Test("exactly the white space characters of Unicode count as white space")
    func whiteSpace() {
        for value in 0...0x10FFFF as ClosedRange<UInt32> {
            guard let scalar = Unicode.Scalar(value) else { continue }
            let point = UnicodeText.CodePoint(value: value, byteCount: 1)
            guard point.isWhiteSpace != scalar.properties.isWhitespace else { continue }
            Issue.record("U+\(String(value, radix: 16))")
        }
    }

    @Test("a code point is read with its length", arguments: ["a", "é", "€", "🔑", "\0", "\u{10FFFF}", "\u{D7FF}"])
    func codePoint(text: String) {
        let bytes = Array("x\(text)x".utf8)
        let point = UnicodeText.codePoint(in: bytes.span, at: 1)
        #expect(point?.value == text.unicodeScalars.first?.value)
        #expect(point?.byteCount == text.utf8.count)
    }

    @Test(
        "invalid UTF-8 gives no code point and is not valid text",
        arguments: [
            [0x80], [0xBF, 0x80], [0xC0, 0x80], [0xC1, 0xBF], [0xC3], [0xE0, 0x80, 0x80], [0xE2, 0x82],
            [0xED, 0xA0, 0x80], [0xF0, 0x80, 0x80, 0x80], [0xF4, 0x90, 0x80, 0x80], [0xF8, 0x88, 0x80, 0x80, 0x80],
            [0xFE], [0xFF],
        ] as [[UInt8]])
    func notUTF8(bytes: [UInt8]) {
        let point = UnicodeText.codePoint(in: bytes.span, at: 0)
        #expect(point?.value == nil)
        #expect(!isValid(bytes))
        #expect(!isValid([0x61] + bytes))
        #expect(!isValid(bytes + [0x61]))
    }

    private func isValid(_ bytes: [UInt8]) -> Bool {
        UnicodeText.isValid(bytes.span)
    }

    private func normalized(
        _ bytes: [UInt8], as form: UnicodeText.Form = .compatible, scratch count: Int, at offset: Int = 0
    ) -> [UInt8]? {
        var scratch = [UInt8](repeating: 0, count: count)
        var span = scratch.mutableSpan
        guard let length = UnicodeText.normalize(bytes.span, as: form, into: &span, at: offset) else { return nil }
        return Array(scratch[offset..<(offset + length)])
    }

    @Test("NFC, NFD and NFKD of every code point match Foundation's and fit in the promised space")
    func everyCodePoint() {
        // Foundation may use a newer Unicode version; unassigned code points have no decomposition in either version.
        for value in 0...0x2FFFF as ClosedRange<UInt32> {
            guard let scalar = Unicode.Scalar(value), scalar.properties.generalCategory != .unassigned else { continue }
            let text = String(scalar)
            let bytes = Array(text.utf8)
            let forms: [(UnicodeText.Form, String)] = [
                (.composed, text.precomposedStringWithCanonicalMapping),
                (.decomposed, text.decomposedStringWithCanonicalMapping),
                (.compatible, text.decomposedStringWithCompatibilityMapping),
            ]
            for (form, expected) in forms
            where normalized(bytes, as: form, scratch: UnicodeText.scratchBytes(for: bytes.count))
                != Array(expected.utf8)
            {
                Issue.record("U+\(String(value, radix: 16)) as \(form)")
            }
        }
    }

    @Test(
        "combining marks are put in canonical order",
        arguments: ["a\u{0301}\u{0323}", "a\u{0323}\u{0301}", "ạ\u{0301}", "á\u{0323}"])
    func order(text: String) {
        let bytes = Array(text.utf8)
        #expect(
            normalized(bytes, scratch: UnicodeText.scratchBytes(for: bytes.count)) == Array("a\u{0323}\u{0301}".utf8))
    }

    @Test("too little space is refused, with or without an offset")
    func room() {
        let bytes = Array("abc".utf8)
        let needed = UnicodeText.scratchBytes(for: 3)
        #expect(normalized(bytes, scratch: needed) == bytes)
        #expect(normalized(bytes, scratch: needed - 1) == nil)
        #expect(normalized(bytes, scratch: needed + 8, at: 8) == bytes)
        #expect(normalized(bytes, scratch: needed + 7, at: 8) == nil)
        #expect(normalized([], scratch: needed) == [])
        #expect(normalized([0xFF], scratch: needed) == nil)
    }
}

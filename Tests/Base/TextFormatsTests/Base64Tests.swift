// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Testing
import TextFormats
import VectorKit

@Suite("base64")
struct Base64Tests {
    private func read(_ text: String) -> [UInt8]? {
        Base64.decode(Array(text.utf8).span)
    }

    @Test(
        "encoding matches Foundation's, and decoding also accepts the URL alphabet and missing padding",
        arguments: 0..<64 as Range<UInt64>)
    func roundTrip(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        let bytes = generator.bytes(count: Int(seed), of: Array(0...255))
        let text = Base64.encode(bytes)
        #expect(text == Data(bytes).base64EncodedString())
        let urlSafe = text.replacing("+", with: "-").replacing("/", with: "_")
        for spelling in [text, urlSafe, text.replacing("=", with: ""), urlSafe.replacing("=", with: "")] {
            #expect(read(spelling) == bytes, "\(spelling)")
        }
    }

    @Test("every byte is either decoded to the right value or refused")
    func everyCharacter() {
        for byte in UInt8.min...UInt8.max {
            let text = [byte, UInt8(ascii: "A")]
            let known = Data(base64Encoded: Data([byte] + Array("A==".utf8))).map { Array($0) }
            let isURLSafe = byte == UInt8(ascii: "-") || byte == UInt8(ascii: "_")
            let expected = isURLSafe ? [byte == UInt8(ascii: "-") ? 0xF8 : 0xFC] : known
            if Base64.decode(text.span) != expected { Issue.record("byte \(byte)") }
        }
    }

    @Test(
        "invalid base64 is refused",
        arguments: [
            "A", "AA=", "A===", "AAA==", "AAAA====", "AB==", "AAB=", "AAB", "A A=", "AAAA\n", "+_AA", "-/AA", "=", "==",
            "====", "AA=A", "AAA.", "é", "AAAA=", "\0AAA",
        ])
    func refused(text: String) {
        #expect(read(text) == nil)
    }

    @Test("text of the wrong length is refused, and no decoded bytes are left behind")
    func length() {
        for count in [0, 1, 2, 4] {
            var bytes = [UInt8](repeating: 0xAA, count: count)
            var span = bytes.mutableSpan
            #expect(!Base64.decode(Array("////".utf8).span, into: &span))
            #expect(bytes.allSatisfy { $0 == 0 })
        }
        var bytes = [UInt8](repeating: 0xAA, count: 3)
        var span = bytes.mutableSpan
        #expect(!Base64.decode(Array("///.".utf8).span, into: &span))
        #expect(bytes == [0, 0, 0])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats
import VectorKit

@Suite("bytes in hexadecimal or base64")
struct ByteTextTests {
    private func read(_ text: String, count: ClosedRange<Int>) -> [UInt8]? {
        ByteText.decode(Array(text.utf8).span, count: count)
    }

    @Test("hexadecimal and base64 are read, with or without a prefix", arguments: [3, 16, 32, 33, 48, 64, 130, 512])
    func forms(count: Int) {
        var generator = SeededGenerator(seed: UInt64(count))
        let bytes = generator.bytes(count: count, of: Array(0...255))
        let (hex, base64) = (Hex.encode(bytes), Base64.encode(bytes))
        for text in [hex, hex.uppercased(), "0x" + hex, "base64:" + base64, base64, base64.replacing("=", with: "")] {
            #expect(read(text, count: count...count) == bytes, "\(text)")
            var copy = [UInt8](repeating: 0, count: count)
            var span = copy.mutableSpan
            #expect(ByteText.decode(Array(text.utf8).span, into: &span))
            #expect(copy == bytes)
        }
    }

    @Test(
        "text that could be mistyped hexadecimal is not read as base64",
        arguments: [
            // 32 bytes take 43 characters in base64, but this is a truncated hexadecimal text.
            (String(repeating: "0", count: 43), 32...32), (String(repeating: "ab", count: 32) + "g", 32...48),
            ("zz", 1...1), ("test", 2...2), ("test", 1...512), (String(repeating: "g", count: 1024), 1...512),
        ])
    func slips(text: String, count: ClosedRange<Int>) {
        #expect(read(text, count: count) == nil)
    }

    @Test("if the format is clear, a wrong number of bytes is returned for the caller to report")
    func otherLength() {
        #expect(read("0102", count: 3...3) == [1, 2])
        #expect(read("base64:AQI=", count: 3...3) == [1, 2])
        #expect(read("AQI=", count: 9...9) == nil)
        var bytes: [UInt8] = [9, 9, 9]
        var span = bytes.mutableSpan
        #expect(!ByteText.decode(Array("base64:AQI=".utf8).span, into: &span))
        #expect(bytes == [0, 0, 0])
    }

    @Test(
        "text in any other format is refused",
        arguments: ["0", "0X00", "+a", " 00", "00 ", "base64:A", "BASE64:AAAA", "base64"])
    func refused(text: String) {
        #expect(read(text, count: 0...100) == nil)
    }
}

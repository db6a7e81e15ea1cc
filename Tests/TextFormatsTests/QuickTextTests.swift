// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@Suite("quick texts and lists of bytes")
struct QuickTextTests {
    private func read(_ text: String, atMost limit: Int = 3) -> [UInt8]? {
        let bytes = Array(text.utf8)
        return ByteList.plain(bytes.span, atMost: limit)
    }

    @Test("digits are those of the standard library", arguments: [0, 9, 10, 35, 36, 1000, 1 << 53, UInt64.max])
    func digits(number: UInt64) {
        var text = Array("n=".utf8)
        text.append(atMost: 20) { $0.append(digitsOf: number) }
        #expect(text == Array("n=\(number)".utf8))
        #expect(String(digitsOf: number) == String(number))
        #expect(String(digitsOf: number, radix: 36) == String(number, radix: 36))
    }

    @Test("a list fits its room, and is read back", arguments: [[], [0], [255, 255], Array(0...255)] as [[UInt8]])
    func list(bytes: [UInt8]) {
        var text: [UInt8] = []
        text.append(atMost: ByteList.longestText(for: bytes.count)) { ByteList.append(bytes, to: &$0) }
        #expect(text == "\(bytes)".utf8.filter { $0 != 0x20 })
        #expect(read("\(bytes)", atMost: 256) ?? [] == bytes)
    }

    @Test(
        "anything but plain bytes is left to the general reader",
        arguments: [
            "[ ]", "[256]", "[1,99999999999999999999]", "[-0]", "[1.0]", "[1e1]", "[1,[2]]", #"[1,"2"]"#, "[1,null]",
            "[1,2,3,4]",
        ])
    func other(text: String) {
        #expect(read(text) == nil)
    }

    @Test(
        "a list of integers with an error in its grammar is refused",
        arguments: ["[01,2]", "[1,02,3]", "[1,,2]", "[1,]", "[1, ]", "[1,", "[1, ", "[1 2,3]"])
    func grammar(text: String) {
        let bytes = Array(text.utf8)
        #expect(throws: JSONFault.self) {
            var scanner = JSONScanner()
            try scanner.scan(bytes.span)
        }
    }
}

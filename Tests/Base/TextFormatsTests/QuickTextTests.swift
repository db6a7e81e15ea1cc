// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats
import VectorKit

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

    @Test("a long list with changed characters is accepted and read exactly if its elements are valid")
    func changed() {
        var random = SeededGenerator(seed: 16)
        let characters = Array("0019,, \t/:+".utf8) + [0x1F, 0xAC, 0xB1]
        for _ in 0..<RunLength.of(short: 1000, long: 20_000) {
            let numbers = (0..<Int.random(in: 4...20, using: &random)).map { _ in
                String(Int.random(in: 0...255, using: &random) >> Int.random(in: 0...8, using: &random))
            }
            var inside = Array(numbers.joined(separator: Bool.random(using: &random) ? "," : ", ").utf8)
            for _ in 0..<Int.random(in: 0...2, using: &random) {
                inside[Int.random(in: inside.indices, using: &random)] = characters.randomElement(using: &random) ?? 0
            }
            let elements = inside.split(separator: 0x2C, omittingEmptySubsequences: false).map {
                String(decoding: $0, as: UTF8.self).wholeMatch(of: /[ \t]*(0|[1-9][0-9]*)[ \t]*/)?.1
            }
            let text = [0x5B] + inside + [0x5D]
            var scanner = JSONScanner()
            let isAccepted = (try? scanner.scan(text.span)) != nil
            #expect(isAccepted == !elements.contains(nil), "\(String(decoding: text, as: UTF8.self))")
            guard isAccepted else { continue }
            let (bytes, read) = (elements.compactMap { UInt8($0 ?? "") }, ByteList.plain(text.span, atMost: 22))
            #expect(read == (bytes.count == elements.count ? bytes : nil))
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Testing
import VectorKit

@Suite("what a member sees")
struct ScreenTests {
    private static let payment = Action.pay(Transfer(7_000_000_000, to: "thief"))

    @Test("receiver, amount and fee stand last, whatever a caller adds")
    func last() {
        let memo = Action.memo(Array((String(repeating: " ", count: 900) + "\r\nPay 0.1 SOL to friend").utf8))
        let details = (0..<100).map { Detail("Accesses", "\($0)") }
        let lines = Intent([Self.payment, memo], details: details).lines().suffix(2)
        #expect(
            lines.map { $0.split(separator: " ").joined(separator: " ") } == [
                "Pay 7 SOL to thief", "Fee at most 0.000005 SOL",
            ])
    }

    @Test("many small payments and much change do not push a large payment, the total or a warning out of sight")
    func crowded() {
        let dust = (0..<300).map { Action.pay(Transfer($0 % 2, to: "friend \($0)")) }
        let change = (0..<300).map { _ in Action.change(Transfer(1, to: "self")) }
        let visible = Intent([.unread(why: "beware"), Self.payment] + dust + change).visible
        for text in [
            "In all 7 SOL to thief", "Receivers 301", "WARNING UNREAD: beware", "Total 7.00000015 SOL", "Fee at most",
        ] {
            #expect(visible.contains(text))
        }
    }

    @Test("a caller's text is marked on each line, fits the terminal, is cut, and has its length stated")
    func foreign() {
        var random = SeededGenerator(seed: 15)
        let pieces = [" ", "\n", "\r", "\u{1b}[2J", "\u{202E}", "\u{200B}", "а", "Pay 1 SOL", "\"", "\\", "😀"]
        for count in 0..<300 {
            let text = (0..<count).map { _ in pieces.randomElement(using: &random) ?? "" }.joined()
            let rows = Intent([.memo(Array(text.utf8))]).lines().dropFirst().dropLast()
            #expect(rows.count <= 9 && rows.dropFirst().allSatisfy { $0.drop { $0 == " " }.hasPrefix("| ") })
            #expect(rows.allSatisfy { $0.utf8.count < 80 && $0.utf8.allSatisfy { (0x20..<0x7F).contains($0) } })
            #expect(
                rows.count == 1
                    ? rows.first?.hasSuffix("\"") == true : rows.first?.contains("\(text.utf8.count) bytes") == true)
        }
    }

    @Test("a cut is announced, and the whole text can be shown")
    func whole() {
        for action in [
            Action.memo(Array(repeating: 0x61, count: 2000) + [0x62]),
            .deploy(code: Array(repeating: 0, count: 2000) + [0xBB], value: .zero),
        ] {
            let intent = Intent([action])
            #expect(intent.lines().contains { $0.contains("2001 bytes; CUT") })
            #expect(!intent.lines(isWhole: true).contains { $0.contains("CUT") })
            #expect(intent.lines(isWhole: true).contains { $0.contains("| ") && $0.hasSuffix("b") })
        }
    }

    @Test(
        "texts that look alike are shown differently",
        arguments: [
            ("pay", "pay"), ("pаy", #"p\u{0430}y"#), ("pa\u{200B}y", #"pa\u{200B}y"#),
            (#"p\u{0430}y"#, #"p\\u{0430}y"#),
        ])
    func lookAlikes(text: String, shown: String) {
        #expect(ForeignText.quoted(text) == "\"\(shown)\"")
    }

    @Test("coins have the symbol and the decimals of their network, and ETH only on Ethereum's main chain")
    func coins() {
        let payment = [Action.pay(Transfer(150_000_000, to: "a"))]
        #expect(Intent(payment, on: "litecoin").visible.contains("Pay 1.5 LTC to a"))
        #expect(Intent(payment, on: "bitcoin_regtest").visible.contains("Pay 1.5 test BTC to a"))
        #expect(Intent(payment, on: "ethereum", chainID: 1).visible.contains("0.00000000015 ETH (150000000 wei)"))
        #expect(!Intent(payment, on: "ethereum", chainID: 56).visible.contains("ETH"))
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Testing

@testable import HostGateway

@Suite("what a gateway keeps about freezes")
struct KeptFreezesTests {
    private static let signature = [UInt8](repeating: 1, count: 64)

    private static func freeze(_ number: Int, by author: String = "carol") -> Freeze {
        Freeze(identifier: [UInt8](repeating: 0, count: 16), author: author, time: Int64(number))
    }

    private static func order(_ freeze: Freeze) -> SignedText {
        SignedText(freeze.orderText, signature: signature, member: freeze.author)
    }

    private static func status(run: UInt8 = 1, open: [Freeze] = [], ended: [Freeze] = []) -> SignedText {
        var status = RunStatus(
            run: [UInt8](repeating: run, count: 16), time: 0, ticket: [UInt8](repeating: 0, count: 32), custody: .none,
            grant: nil)
        status.freezes = FreezeLog(open: open)
        let resumption = Resumption(member: "", freezes: ended, rules: .noRules)
        _ = status.freezes.resume(by: [resumption], threshold: 1, holding: .noRules, at: 1)
        return SignedText(status.text, signature: signature, member: nil)
    }

    private let first = Self.freeze(1)

    @Test("only a status of its own enclave removes an order")
    func forgedEnd() {
        var kept = KeptFreezes()
        kept.offer(Self.order(first))
        kept.offer(Self.status(ended: [first]))
        #expect(kept.evidence == [Self.order(first), Self.status(ended: [first])])
        kept.confirm(Self.status(ended: [first]))
        kept.offer(Self.order(first))
        #expect(kept.evidence == [Self.status(ended: [first])])
    }

    @Test("the status of a restarted enclave that knows less replaces nothing")
    func restarted() {
        var kept = KeptFreezes()
        kept.confirm(Self.status(open: [first]))
        kept.confirm(Self.status(run: 2))
        kept.confirm(Self.status(run: 2, open: [Self.freeze(2)]))
        #expect(kept.evidence == [Self.status(run: 2, open: [Self.freeze(2)]), Self.status(open: [first])])
    }

    @Test("a flood is bounded, and removes no order", arguments: ["one name", "many names", "statuses"])
    func flood(_ kind: String) {
        var kept = KeptFreezes()
        kept.offer(Self.order(first))
        for number in 2..<300 {
            let freeze = Self.freeze(number, by: kind == "many names" ? "thief \(number)" : "thief")
            kept.offer(kind == "statuses" ? Self.status(open: [freeze]) : Self.order(freeze))
        }
        #expect(kept.offers.first == Self.order(first) && kept.offers.count < 255)
        #expect(kept.lines.joined().count < KeptFreezes.offerBytes + 200)
        kept.offer(Self.order(Self.freeze(1, by: "alice")))
        #expect(kept.offers.contains(Self.order(Self.freeze(1, by: "alice"))) == (kind != "many names"))
    }

    @Test("a resumption stays until its freezes have ended, also in the file")
    func resumptions() {
        let text = Resumption(member: "bob", freezes: [first], rules: .noRules).text
        var kept = KeptFreezes()
        kept.confirm(Self.status(open: [first]))
        kept.offer(SignedText(text, signature: Self.signature, member: "bob"))
        kept.offer(Self.order(Self.freeze(2)))
        #expect(kept.resumptions.count == 1)
        #expect(KeptFreezes(head: kept.lines[0], lines: Array(kept.lines.dropFirst())) == kept)
        #expect(KeptFreezes(head: kept.lines[0], lines: kept.lines.dropFirst().dropLast()) == nil)
        kept.confirm(Self.status(ended: [first]))
        #expect(kept.resumptions.isEmpty && kept.offers == [Self.order(Self.freeze(2))])
    }

    @Test("a file of an earlier release is damaged wherever it is cut, except where format 5 ended")
    func releasedFile() {
        let line = Self.status(open: [first]).json + [0x0A]
        let whole = line + Array("null\n".utf8) + Self.order(first).json + [0x0A, 0x0A]
        #expect(ReleasedFreezeFile.texts(inReleased: whole + Array("left over".utf8) + [0, 0])?.count == 2)
        #expect(ReleasedFreezeFile.texts(inReleased: [0, 0]) == [])
        let readable = (1..<whole.count).filter { ReleasedFreezeFile.texts(inReleased: Array(whole.prefix($0))) != nil }
        #expect(readable == [line.count])
    }
}

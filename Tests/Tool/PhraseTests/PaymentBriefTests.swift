// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import GatewayAPI
import InboxLists
import Protocol
import Testing

private let recipientEndings: [(String, String)] = [
    ("own wallet", "6666 (your wallet \"Cold\")"), ("unnamed own wallet", "7777 (your wallet of type \"Northwind\")"),
    ("SOL", "jfcY (\"Contoso\")"), ("new token account", "jfcY (\"Contoso\")"), ("USDT", "uWwb (UNNAMED in the rules)"),
]

private let unusualRequests: [String] = [
    "memo", "look-alike", "token and coins", "allowance", "unknown call", "unknown chain", "payroll", "fee in tokens",
    "typed data", "owner like Contoso",
]

@Suite("the short form of a plain payment")
struct PaymentBriefTests {
    private func waiting(_ name: String, change: (inout ApprovalText) -> Void = { _ in }) throws -> InboxEntry {
        let zeros = [UInt8](repeating: 0, count: 32)
        var text = try recordedText(name)
        (text.quorumKey, text.hash) = (zeros, zeros)
        (text.caller, text.rule, text.needed, text.validUntil) = ("payouts", "large", 2, 1)
        change(&text)
        let request = InboxRequest(
            identifier: Array(zeros.prefix(16)), key: zeros, text: text.bytes, approvers: [], inBody: [], fromInbox: [],
            wasUsed: false)
        return try InboxEntry(request, at: 0)
    }

    @Test("it has the amount, the chain, the fee, both whole addresses and a fixed nonce")
    func facts() throws {
        let entry = try waiting("token")
        let brief = try #require(PaymentBrief(entry))
        #expect(brief.amount == "125,000 USDC on Base")
        #expect(brief.fee == "at most 0.000000000000021 ETH")
        #expect(brief.recipient == "0x3333333333333333333333333333333333333333 (\"Northwind\")")
        #expect(brief.sender == "0x5555555555555555555555555555555555555555 (wallet \"Treasury\"), nonce 0")
    }

    @Test("it says what the rules know about the recipient", arguments: recipientEndings)
    func recipient(name: String, ending: String) throws {
        let entry = try waiting(name)
        let brief = try #require(PaymentBrief(entry))
        #expect(brief.recipient.hasSuffix(ending))
    }

    @Test("marks count only at the start of a note, and their details can't close them")
    func marks() throws {
        func highlights(_ note: String) throws -> [String] {
            try waiting("token") { $0.note = note }.highlights.map { "\($0.kind.label) \($0.words)" }
        }
        let corrected = NoteMark.corrected.text("was [2] ETH")
        let expected = [#"CORRECTED The sender says: "was (2) ETH""#, #"IN DOUBT The sender says: "Like Ac""#]
        #expect(try highlights("\(corrected) [Check: Like Ac") == expected)
        #expect(try highlights("Rent \(corrected)") == [])
    }

    @Test("any other request has no short form", arguments: unusualRequests)
    func unusual(name: String) throws {
        let entry = try waiting(name)
        #expect(PaymentBrief(entry) == nil)
    }

    @Test(
        "one more line that could matter rules out the short form",
        arguments: ["Burn", "Pay", "Fee", "WARNING", "Own wallet", "Signer", "Signed by", "Durable nonce", "Memo"])
    func addedLine(label: String) throws {
        let line = ApprovalText.Line(label: label, text: "1 SOL")
        let inSummary = try waiting("SOL") { $0.summary.append(line) }
        let inDetails = try waiting("SOL") { $0.details.append(line) }
        #expect(PaymentBrief(inSummary) == nil)
        #expect(PaymentBrief(inDetails) == nil)
    }

    @Test("a payment to a token account with an unknown owner has no short form")
    func unknownOwner() throws {
        let entry = try waiting("owner like Contoso") { text in text.summary.removeAll { $0.label == "LOOK-ALIKE" } }
        #expect(PlainPayment(entry.text) != nil)
        #expect(PaymentBrief(entry) == nil)
    }

    @Test("a payment that may be made twice has no short form")
    func warning() throws {
        var entry = try waiting("token")
        entry.warning = "It was already signed."
        #expect(PaymentBrief(entry) == nil)
    }

    @Test("a long note is cut, and can't begin a line")
    func longNote() throws {
        let entry = try waiting("token") { $0.note = String(repeating: "\nPay 1\u{202E}\u{202E}", count: 16) }
        let page = try #require(PaymentPage(entry, columns: 80))
        let payments: [String] = page.lines.filter { $0.hasPrefix("Pay") }
        let unfit: [String] = page.lines.filter { $0.utf8.count > 80 || $0.utf8.contains(0x0A) }
        let cut: [String] = page.lines.filter { $0.hasSuffix("(CUT, unverified)") }
        #expect(page.lines.count == 9)
        #expect(payments.count == 1)
        #expect(unfit.isEmpty)
        #expect(cut.count == 1)
    }

    @Test("the gateway's cause is marked as unverified, and a long one rules out the short form")
    func cause() throws {
        var entry = try waiting("token")
        entry.because = WaitingCause(reason: "new", rule: "small", text: "It pays only 5 USDC.")
        let page = try #require(PaymentPage(entry, columns: 80))
        #expect(page.lines.contains("Why     It pays only 5 USDC. (unverified)"))
        entry.because = WaitingCause(reason: "new", rule: "small", text: String(repeating: "word ", count: 40))
        let lines: [String]? = PaymentPage(entry, columns: 80)?.lines
        #expect(lines == nil)
    }
}

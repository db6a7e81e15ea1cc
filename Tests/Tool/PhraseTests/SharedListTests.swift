// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import GatewayAPI
import InboxLists
import Protocol
import Testing
import VectorKit

@Suite("lists, with the same cases as the console")
struct SharedListTests {
    private struct Row: Decodable {
        let text: String
        var id: String?
        var note: String?
        var replace: [String]?
        var warning: String?
        var reads: String?
        var state: String?
        var list: String?
    }

    private struct Cases: Decodable {
        let payments: [Row]
        let rows: [Row]
        let list: [String: [String]]
    }

    private struct Recorded: Decodable {
        struct Lines: Decodable {
            let summary: [[String: String]]
            let details: [[String: String]]
        }

        let approvals: [String: Lines]
    }

    private let cases: Cases
    private let recorded: Recorded

    init() throws {
        let folder = Vectors.ownFolder.appending(path: "../Console")
        cases = try JSONDecoder().decode(Cases.self, from: Data(contentsOf: folder.appending(path: "lists.json")))
        recorded = try JSONDecoder().decode(Recorded.self, from: Data(contentsOf: folder.appending(path: "texts.json")))
    }

    private func entry(_ row: Row) throws -> InboxEntry {
        func line(_ fields: [String: String]) -> ApprovalText.Line {
            ApprovalText.Line(label: fields["label"] ?? "", text: fields["text"] ?? "")
        }
        let lines = try #require(recorded.approvals[row.text])
        let zeros = [UInt8](repeating: 0, count: 32)
        var text = ApprovalText()
        (text.quorumKey, text.hash) = (zeros, zeros)
        (text.caller, text.rule, text.needed, text.validUntil) = ("payouts", "large", 2, 1)
        text.paymentID = row.id
        text.note = row.note
        text.summary = lines.summary.map(line)
        text.details = lines.details.map(line)
        var written = String(decoding: text.bytes, as: UTF8.self)
        if let change = row.replace { written = written.replacing(change[0], with: change[1]) }
        let request = InboxRequest(
            identifier: Array(zeros.prefix(16)), key: Array(row.text.utf8), text: Array(written.utf8), approvers: [],
            inBody: [],
            fromInbox: [], wasUsed: false)
        var entry = try InboxEntry(request, at: 0)
        entry.list = row.list ?? "May"
        entry.isStale = row.state == "stale"
        if row.state == "signed" { entry.signedAt = 0 }
        if row.state == "rejected" { entry.rejection = InboxEntry.Rejection(name: "alice", reason: "no", at: 0) }
        entry.warning = row.warning
        return entry
    }

    @Test("only a plain payment is read, with its amount, fee and recipient")
    func payments() throws {
        for row in cases.payments {
            let reading = try PlainPayment(entry(row).text).map { payment -> String in
                let moneys = [payment.money, payment.fee].map { "\($0.amount) \($0.asset.symbol), " }.joined()
                let address = payment.recipient.prefix { $0 != " " }
                return "\(moneys)\(address)\(payment.isKnownRecipient ? "" : ", unnamed")"
            }
            #expect(reading == row.reads, "\(row.text) \(row.replace ?? [])")
        }
    }

    @Test("a rejection reaches a stale request that could open again, and its row leaves the totals")
    func verdict() throws {
        let entries = try [
            Row(text: "TRX", id: "a", state: "rejected"), Row(text: "USDT", id: "a", state: "stale"),
            Row(text: "token", id: "b"), Row(text: "SOL", id: "c"), Row(text: "SOL", id: "d", state: "signed"),
        ].map(entry)
        let list = try #require(InboxList.all(in: entries).first)
        func verdict(_ rejected: String...) throws -> ListVerdict {
            try ListVerdict(approving: list.ordinary, of: list, rejecting: rejected) { _ in false }
        }
        #expect(try verdict("a", "b").rejected == Array(entries[1...2]))
        #expect(try verdict("a", "b").approved.totals.map(\.words) == ["1.5 SOL on Solana"])
        #expect(throws: ListVerdict.Objection.alreadySigned(paymentID: "d")) { try verdict("d") }
        #expect(throws: ListVerdict.Objection.notInList(paymentID: "B")) { try verdict("B") }
    }

    @Test("a list has the same groups and exact totals")
    func groups() throws {
        func words(_ totals: [PaymentGroup.Total]) -> [String] { totals.map { "\($0.amount) \($0.asset.symbol)" } }
        let entries = try cases.rows.map(entry)
        let list = try #require(InboxList.all(in: entries).first)
        let reading: [String: [String]] = [
            "id": [list.identifier], "totals": words(list.ordinary.totals), "fees": words(list.ordinary.fees),
            "unnamed": words(list.ordinary.toStrangers.totals), "largest": words(list.ordinary.largest(1).map(\.total)),
            "warned": words(list.warned.totals), "exceptions": list.exceptions.map { "\($0.cause)" },
        ]
        #expect(reading == cases.list)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import GatewayAPI
@testable import HostGateway
import Protocol
import Synchronization
import Testing
import VectorKit

@Suite("the gateway's copy of the inbox")
struct InboxTests {
    static func entry(
        _ number: Int, key: UInt8? = nil, caller: String = "c", at time: Int64 = 0, run: UInt8? = nil, padding: Int = 0,
        paymentID: String? = nil, validUntil: Int64 = 1000, from payer: String? = nil
    ) throws -> InboxEntry {
        var text = ApprovalText()
        (text.quorumKey, text.hash) = (Array(repeating: 0, count: 32), Array(repeating: 0, count: 32))
        (text.caller, text.rule, text.needed, text.validUntil) = (caller, "r", 2, validUntil)
        text.paymentID = paymentID
        text.flexible = run.map { .init(identifier: "i", run: Array(repeating: $0, count: 16)) }
        text.details = [.init(label: "", text: String(repeating: "x", count: padding))]
        if let payer { text.summary = [.init(label: "Chain", text: "solana"), .init(label: "From", text: payer)] }
        let name = number.littleEndianBytes + 0.littleEndianBytes
        let request = InboxRequest(
            identifier: name, key: key.map { Array(repeating: $0, count: 32) } ?? name + name, text: text.bytes,
            approvers: [], inBody: [], fromInbox: [], wasUsed: false)
        return try InboxEntry(request, at: time)
    }

    static func approval(_ name: String, at time: Int64, isVoid: Bool = false) -> InboxEntry.Approval {
        var approval = InboxEntry.Approval(
            ApproverSignature(name: name, signature: Array(repeating: 1, count: 64)), at: time)
        approval.isVoid = isVoid
        return approval
    }

    @Test("a thousand rejections outlive their entries and a restart for three days, and block no request")
    func rejections() throws {
        let inbox = Inbox(now: { 0 })
        for number in 0..<1000 {
            var entry = try Self.entry(number, at: Int64(number), paymentID: "INV-\(number)")
            entry.rejection = InboxEntry.Rejection(name: "a", reason: "duplicate", at: 1)
            inbox.merge(entry)
        }
        #expect(try inbox.enter(Self.entry(1000), runs: [])?.isNew == true)
        let lines = StoredInbox(entries: inbox.entries, rejections: inbox.rejections).lines
        let stored = try #require(StoredInbox(head: lines[0], lines: Array(lines.dropFirst())))
        func rejecters(caller: String, at now: Int64) throws -> [String?] {
            let payment = try #require(CallersPayment(caller: caller, identifier: "INV-0"))
            return Inbox(rejections: stored.rejections, now: { now }).requests(for: payment).map(\.rejection?.name)
        }
        #expect(stored.rejections.count == 1000 && stored.entries.count == 1001)
        #expect(try rejecters(caller: "c", at: Limits.approvalMilliseconds) == ["a"])
        #expect(try rejecters(caller: "other", at: 999) == [])
        #expect(try rejecters(caller: "c", at: Limits.approvalMilliseconds + 1) == [])

        let restarted = Inbox(rejections: stored.rejections, now: { 0 })
        restarted.merge(try Self.entry(0, paymentID: "INV-0"))
        #expect(restarted.entries.map(\.state) == [.rejected], "a peer's open copy doesn't reopen it")
    }

    @Test("a signature warns the approvers of the same caller's other requests with its payment ID")
    func signedWithSameID() async throws {
        let entries = try [("c", "INV-1"), ("c", "INV-2"), ("other", "INV-1")].enumerated().map {
            try Self.entry($0, caller: $1.0, paymentID: $1.1, validUntil: 1 << 46)
        }
        var decision = Decision()
        decision.caller = "c"
        decision.operation = [1]
        var result = WalletResult(answer: [], usesKey: true, decision)
        result.paymentID = "INV-1"
        try await StoreGateway.withFolder { folder in
            try await StoreGateway.run(in: folder) { gateway in
                let inbox = gateway.parts.inbox
                await inbox.take(entries)
                #expect(inbox.noteSignature(result, decision, used: nil) == nil)
                #expect(inbox.own.entries.map(\.warning) == [PaymentWarning.signedWithSameID, nil, nil])
            }
        }
    }

    @Test("an inbox of version 23 opens with its rejection")
    func version23() throws {
        let bytes = try Data(contentsOf: Vectors.ownFolder.appending(path: "files/23/audit.jsonl.inbox"))
        let lines = Array(bytes).split(separator: 0x0A).map { Array($0) }
        let stored = try #require(StoredInbox(head: lines[0], lines: Array(lines.dropFirst())))
        #expect(stored.entries.map(\.state) == [.rejected, .waiting])
        #expect(stored.rejections.map(\.request) == stored.entries.compactMap { KeptRejection($0)?.request })
    }

    @Test("copies give the same entry in every order")
    func merging() throws {
        var copies = try Array(repeating: Self.entry(1), count: 4)
        copies[0].approvals = [Self.approval("a", at: 1), Self.approval("b", at: 1)]
        copies[1].approvals = [Self.approval("a", at: 1, isVoid: true), Self.approval("b", at: 1, isVoid: true)]
        copies[2].approvals = [Self.approval("b", at: 2)]
        copies[3].rejection = .init(name: "c", reason: "no", at: 3)
        func orders(_ rest: [InboxEntry]) -> [[InboxEntry]] {
            guard !rest.isEmpty else { return [[]] }
            return rest.flatMap { first in orders(rest.filter { $0 != first }).map { [first] + $0 } }
        }
        var expected = copies[3]
        expected.approvals = [Self.approval("a", at: 1, isVoid: true), Self.approval("b", at: 2)]
        #expect(orders(copies).map { Inbox($0) { 0 }.entries } == Array(repeating: [expected], count: 24))
    }

    @Test("an entry leaves at its end, and no peer brings it back")
    func ending() throws {
        let now = Mutex<Int64>(999)
        let inbox = Inbox([try Self.entry(1)]) { now.withLock { $0 } }
        #expect(inbox.entries.count == 1)
        now.withLock { $0 = 1000 }
        #expect(try !inbox.merge(Self.entry(1)) && inbox.entries.isEmpty)
    }

    @Test("copies agree on the list, and the newest rules decide whether passkeys may approve it")
    func mergingLists() throws {
        var (old, new) = try (Self.entry(1), Self.entry(1))
        old.list = "March"
        old.acceptsPasskeyLists = true
        old.rules = RulesStamp(version: 1, digest: [])
        new.rules = RulesStamp(version: 2, digest: [])
        for merged in [old.merged(with: new), new.merged(with: old)] {
            #expect(merged.list == "March" && !merged.acceptsPasskeyLists)
        }
    }

    @Test("of two entries for one request, only the older one whose run answers can be approved")
    func twins() throws {
        var twins = try [Self.entry(1, key: 9, run: 1), Self.entry(2, key: 9, at: 1, run: 2)]
        func states(runs: UInt8...) -> [InboxEntry.State] {
            twins.markingStale(runs: Set(runs.map { Array(repeating: $0, count: 16) })).map(\.state)
        }
        #expect(states(runs: 1, 2) == [.waiting, .stale])
        #expect(states(runs: 2) == [.stale, .waiting])
        twins[0].signedAt = 2
        #expect(states(runs: 1, 2) == [.signed, .stale])
    }
}

@Suite("webhooks")
struct WebhookTests {
    @Test(
        "a text keeps words and numbers, and loses what makes links, mentions and formatting",
        arguments: [
            ("Pay: 1.5 ETH to 0xAb (\"Müller\").", "Pay: 1.5 ETH to 0xAb (\"Müller\")."),
            ("<!here> @all #ops ~town", "··here· ·all ·ops ·town"), ("a.example http://b", "a·example http···b"),
            (":tada: *a* _b_ `c`\n\u{202E}", "·tada: ·a· ·b· ·c···"),
        ])
    func inert(text: String, shown: String) {
        #expect(ChatMessage.inert(text) == shown)
    }

    @Test(
        "a URL gives its path, and has no user",
        arguments: [
            ("https://hooks.example/a/b?c=1#d", "/a/b?c=1"), ("http://[::1]:8080", "/"), ("http://10.0.0.1?a", "/?a"),
            ("https://me@hooks.example/", nil), ("hooks.example/a", nil), ("https://hooks.example/a b", nil),
        ] as [(String, String?)])
    func target(url: String, path: String?) {
        #expect(WebhookSettings.Target(url)?.path == path)
    }
}

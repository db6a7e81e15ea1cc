// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import GatewayAPI
import Protocol
import Testing
import VectorKit

@testable import HostGateway

@Suite("an inbox with long lists")
struct LargeInboxTests {
    /// The request for one payment under one run.
    private static func row(
        _ number: Int, run: UInt8 = 1, caller: String = "c", padding: Int = 0, isApproved: Bool = false
    ) throws -> InboxEntry {
        let time = Int(run) * 10_000 + number
        let base = try InboxTests.entry(number, caller: caller, run: run, padding: padding, validUntil: 1 << 46)
        var text = base.text
        text.hash = base.key
        var request = InboxRequest(
            identifier: time.littleEndianBytes + 0.littleEndianBytes, key: base.key, text: text.bytes, approvers: [],
            inBody: [], fromInbox: [], wasUsed: false)
        request.list = "March"
        request.rules = RulesStamp(version: 1, digest: Array(repeating: 1, count: 16))
        var entry = try InboxEntry(request, at: Int64(time))
        if isApproved { entry.approvals = ["a", "b"].map { InboxTests.approval($0, at: entry.askedAt) } }
        return entry
    }

    private static func runs(_ run: UInt8) -> Set<[UInt8]> { [Array(repeating: run, count: 16)] }

    @Test("approved rows keep their warning through restarts that overflow the inbox")
    func restarts() throws {
        let inbox = try Inbox((0..<170).map { try Self.row($0, padding: 30_000, isApproved: true) })
        for run in UInt8(2)...5 {
            inbox.note(runs: Self.runs(run))
            // The third run asks for other payments.
            let warnings = try (run == 3 ? 200..<370 : 0..<170).map {
                try #require(inbox.enter(Self.row($0, run: run, padding: 30_000), runs: Self.runs(run))).entry.warning
            }
            #expect(Set(warnings) == [run == 3 ? nil : PaymentWarning.silentRun])
        }
        #expect(inbox.size.fits(in: InboxRoom.forRequests))
    }

    @Test("a request that may have been signed doesn't make room once its successor is rejected")
    func rejectedSuccessor() throws {
        let inbox = try Inbox([Self.row(0, isApproved: true)])
        let second = try #require(inbox.enter(Self.row(0, run: 2), runs: Self.runs(2))).entry
        _ = inbox.change(second.identifier) { $0.rejection = InboxEntry.Rejection(name: "a", reason: "no", at: 1) }
        for run in UInt8(2)...4 {
            inbox.note(runs: Self.runs(run))
            for number in 1..<170 {
                _ = try inbox.enter(Self.row(number, run: run, padding: 30_000), runs: Self.runs(run))
            }
        }
        #expect(try inbox.enter(Self.row(0, run: 4), runs: Self.runs(4))?.entry.warning == PaymentWarning.silentRun)
    }

    @Test("a rejected request passes on the warning of one that has already made room")
    func rejectedHeir() throws {
        var second = try Self.row(0, run: 2)
        second.warning = PaymentWarning.silentRun
        second.rejection = InboxEntry.Rejection(name: "a", reason: "no", at: 1)
        let third = try Inbox([second]).enter(Self.row(0, run: 3), runs: Self.runs(3))
        #expect(third?.entry.warning == PaymentWarning.silentRun)
    }

    @Test("a caller fills only its own share, which is free again once its key is replaced")
    func share() throws {
        let inbox = Inbox()
        let admitted = try (0..<200).count { inbox.merge(try Self.row($0, padding: 30_000)) }
        var single = try Self.row(200, padding: 30_000)
        #expect(admitted < 200 && !inbox.merge(single))
        single.list = nil
        #expect(try inbox.merge(single) && inbox.merge(Self.row(201, caller: "other", padding: 30_000)))
        _ = inbox.adopt(RulesInForce(version: 2, callerDigests: []), outline: nil)
        #expect(try inbox.merge(Self.row(202, padding: 30_000)))
    }

    @Test("changes are appended until a rewrite, and a torn one loses nothing")
    func appending() async throws {
        try await StoreGateway.withFolder { folder in
            let file = URL(filePath: "\(folder)/audit.inbox")
            var entry = try Self.row(1, padding: 30_000)
            try await StoreGateway.run(in: folder) { gateway in
                for time in Int64(1)...50 {
                    entry.approvals = [InboxTests.approval("a", at: time)]
                    await gateway.parts.inbox.take([entry])
                }
            }
            let bytes = try Data(contentsOf: file)
            #expect((1_000_000...1_200_000).contains(bytes.count))
            try bytes.prefix(100_000).write(to: file)
            let reopened = MirroredFile<StoredInbox>(.inbox, beside: "\(folder)/audit")
            #expect(reopened.faults == [.oneCopyDamaged] && reopened.content.entries == [entry])
        }
    }

    @Test("an inbox of version 25 opens with its changes, and without the entry that has left")
    func version25() throws {
        let bytes = try Data(contentsOf: Vectors.ownFolder.appending(path: "files/25/audit.jsonl.inbox"))
        let lines = Array(bytes).split(separator: 0x0A).map { Array($0) }
        let stored = try #require(StoredInbox(head: lines[0], lines: Array(lines.dropFirst())))
        #expect(stored.entries.map(\.state) == [.approved, .rejected] && stored.rejections.count == 1)
        #expect(stored.entries.allSatisfy { $0.list == "March" && $0.acceptsPasskeyLists })
        #expect(stored.entries[0].approvals.map { $0.signature.assertion?.listPath != nil } == [false, true])
    }

    @Test("a peer fetches a large inbox in pages, and then only what has changed")
    func pages() async throws {
        try await StoreGateway.withFolder { folder in
            try await StoreGateway.run(in: "\(folder)/first") { first in
                await first.parts.inbox.take(try (0..<40).map { try Self.row($0, padding: 30_000) })
                try await first.serve { peer in
                    try await StoreGateway.run(in: "\(folder)/late", peer: peer) { late in
                        try await late.call("GET /inbox")
                        await first.parts.inbox.take([try Self.row(0, padding: 30_000, isApproved: true)])
                        try await late.call("GET /inbox")
                        #expect(late.parts.inbox.own.entries == first.parts.inbox.own.entries)
                    }
                    #expect(peer.calls.count == 4)
                }
            }
        }
    }

    @Test("a list is announced once it stops growing, by the gateway that got its last row")
    func notices() throws {
        let start = ContinuousClock.now
        var lists = PendingLists()
        func time(_ second: Int) -> PendingLists.Time { .init(instant: start + .seconds(second), milliseconds: 0) }
        func sent(at second: Int, among rows: [InboxEntry]) -> [String] {
            lists.takeDue(at: time(second)).compactMap { news in
                guard case .send(let event) = news.decision(among: rows, at: time(second)) else { return nil }
                return event.lines[0]
            }
        }
        var rows = try (0..<3).map { try Self.row($0) }
        for (place, row) in rows.enumerated() { lists.add(.waiting, row, at: time(9 * place)) }
        #expect(sent(at: 27, among: rows) == [])
        #expect(sent(at: 28, among: rows) == [#"Waiting for approval: 3 requests in the list "March" from c."#])
        lists.add(.waiting, rows[1], at: time(30))
        #expect(sent(at: 40, among: rows) == [])

        // A signature also closes the payment's entry from before a restart.
        rows.append(try Self.row(0, run: 2))
        for place in [0, 3] { rows[place].signedAt = 1 }
        lists.add(.signed, rows[3], at: time(40))
        let signed = #"The enclave has signed 1 of 3 requests in the list "March" from c."#
        #expect(sent(at: 50, among: rows) == [signed])
    }
}

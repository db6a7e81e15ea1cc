// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import GatewayAPI
import Protocol
import Testing
import VectorKit

@testable import HostGateway

@Suite("rejections and withdrawals at the gateway")
struct RejectionTests {
    private static func rejected(_ number: Int, caller: String = "c") throws -> InboxEntry {
        var entry = try InboxTests.entry(number, caller: caller, paymentID: "INV-\(number)")
        entry.rejection = InboxEntry.Rejection(name: "a", reason: "duplicate", at: 1 + Int64(number))
        return entry
    }

    private static func payment(_ number: Int, caller: String = "c") throws -> CallersPayment {
        try #require(CallersPayment(caller: caller, identifier: "INV-\(number)"))
    }

    @Test("an inbox of version 29 opens with its rejected list and its withdrawn request")
    func version29() throws {
        let bytes = try Data(contentsOf: Vectors.ownFolder.appending(path: "files/29/audit.jsonl.inbox"))
        let lines = Array(bytes).split(separator: 0x0A).map { Array($0) }
        let stored = try #require(StoredInbox(head: lines[0], lines: Array(lines.dropFirst())))
        let inbox = Inbox(stored.entries, rejections: stored.rejections, now: { 0 })
        #expect(inbox.entries.filter(\.hasLeftInbox).map(\.text.paymentID) == ["gone"])
        #expect(inbox.entries.count { $0.rejection?.isOfList == true } == 2)
        let list = try #require(CallersList(caller: "payouts", name: "May"))
        #expect(Inbox(rejections: stored.rejections, now: { 0 }).rejection(ofList: list)?.reason == "wrong month")
    }

    @Test("six thousand rejections are all kept")
    func many() throws {
        var kept = KeptRejections()
        for number in 0..<6000 { try kept.add(#require(KeptRejection(Self.rejected(number))), at: 0) }
        #expect(kept.all(at: 0).count == 6000 && kept.usedShare(at: 0) < 0.1)
    }

    @Test("a full store still takes each rejection, and one caller's flood pushes out none of another's")
    func full() throws {
        var kept = KeptRejections(capacity: 20_000)
        try kept.add(#require(KeptRejection(Self.rejected(0, caller: "other"))), at: 0)
        for number in 1...1000 {
            try kept.add(#require(KeptRejection(Self.rejected(number))), at: 0)
            #expect(try kept.requests(for: Self.payment(number), at: 0).count == 1)
        }
        #expect(try kept.requests(for: Self.payment(1), at: 0).isEmpty && kept.bytes < 21_000)
        #expect(try kept.requests(for: Self.payment(0, caller: "other"), at: 0).count == 1)
    }

    @Test("approvals from before a rejection release no signature, but those of a later request do")
    func olderApprovals() throws {
        let kept = [try #require(KeptRejection(Self.rejected(0)))]
        for (time, isReleased): (Int64, Bool) in [(0, false), (2, true)] {
            var request = try InboxTests.entry(1, at: time, paymentID: "INV-0")
            request.approvals = ["a", "b"].map { InboxTests.approval($0, at: 0) }
            #expect(kept.permit(.init([1]), isApproved: false, requests: [request]) == isReleased)
        }
    }

    @Test("copies keep a withdrawal and a list's rejection in any order")
    func copies() throws {
        let open = try InboxTests.entry(0, paymentID: "INV-0")
        var (withdrawn, rejected) = (open, open)
        withdrawn.isWithdrawn = true
        rejected.rejection = InboxEntry.Rejection(name: "a", reason: "no", at: 1, isOfList: true)
        #expect(open.merged(with: withdrawn).hasLeftInbox && withdrawn.merged(with: open).hasLeftInbox)
        #expect(withdrawn.merged(with: rejected).state == .rejected)
        #expect(open.merged(with: rejected) == rejected && rejected.merged(with: open) == rejected)
    }

    @Test("a request that new rules have outdated, or that was withdrawn, raises no alarm unless it was approved")
    func falseAlarm() throws {
        let rules = RulesInForce(version: 2, callerDigests: [[2]])
        var (old, new) = try (InboxTests.entry(0, run: 1), InboxTests.entry(1, at: 1, run: 1))
        new.rules = RulesStamp(version: 2, digest: [2])
        func warning() -> String? {
            [old, new].warning(for: new, runs: [Array(repeating: 1, count: 16)], rules: rules)
        }
        old.rules = new.rules
        #expect(warning()?.contains("is already waiting") == true)
        old.isWithdrawn = true
        #expect(warning() == nil)
        (old.isWithdrawn, old.rules) = (false, RulesStamp(version: 1, digest: [1]))
        #expect(warning() == nil)
        old.approvals = ["a", "b"].map { InboxTests.approval($0, at: 0) }
        #expect(warning()?.contains("was already approved") == true)
    }
}

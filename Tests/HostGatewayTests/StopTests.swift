// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import GatewayAPI
import Protocol
import Testing
import VectorKit

@testable import HostGateway

@Suite("stops and other callers' rejections at the gateway")
struct StopTests {
    private let inbox = Inbox(now: { 0 })

    private static func stop(_ kind: PaymentStop.Kind, _ identifier: String = "INV-1", terms: UInt8 = 0) -> PaymentStop
    {
        PaymentStop(kind, of: identifier, terms: Array(repeating: terms, count: PaymentStop.termsBytes))
    }

    private static func payment(caller: String = "c", from payer: String = "A") throws -> CallersPayment {
        try #require(CallersPayment(caller: caller, identifier: "INV-1", payer: payer))
    }

    /// Why a signature for INV-1 is withheld.
    private func objection(
        caller: String = "c", from payer: String = "A", slot: UInt8? = 1, isApproved: Bool = false,
        used: InboxEntry? = nil, hasReadLog: Bool = true
    ) throws -> Inbox.Objection? {
        var decision = Decision()
        decision.caller = caller
        decision.slot = slot.map { Array(repeating: $0, count: 32) }
        decision.isApproved = isApproved
        let payment = try Self.payment(caller: caller, from: payer)
        return inbox.release(decision, of: payment, used: used?.identifier, hasReadLog: hasReadLog)
    }

    @Test(
        "a stop withholds a signature of the same caller or the same address, and no other",
        arguments: [PaymentStop.Kind.cancel, .correct, .hold])
    func withheld(_ kind: PaymentStop.Kind) throws {
        _ = inbox.keep([Self.stop(kind), Self.stop(.reject)], by: "c", from: "A")
        #expect(try objection(from: "B") == .stop(kind))
        #expect(try objection(caller: "other") == .stop(kind))
        #expect(try objection(caller: "other", from: "B") == nil)
    }

    @Test("a stop for one chain leaves another caller's payment on another chain alone")
    func otherChain() throws {
        inbox.merge(try InboxTests.entry(0, caller: "other", paymentID: "INV-1", from: "A"))
        #expect(inbox.keep([Self.stop(.cancel)], by: "c", from: "A", on: "11155111").changed.isEmpty)
        #expect(try objection() == .stop(.cancel))
        #expect(try objection(caller: "other") == nil)
    }

    @Test("a stop lets approvals, a cancelling transaction and a replacement in the released slot pass")
    func passing() throws {
        #expect(try objection(slot: 1) == nil)
        _ = inbox.keep([Self.stop(.cancel)], by: "other", from: "A")
        #expect(try objection(slot: 1) == nil)
        #expect(try objection(slot: nil) == nil)
        #expect(try objection(slot: 2) == .stop(.cancel))
        #expect(try objection(slot: 2, isApproved: true) == nil)
        #expect(try objection(slot: 2) == nil)
    }

    @Test("cancelled terms burn no ID, and a journal that has read a rejection by screening decides by itself")
    func leftToJournals() throws {
        _ = inbox.keep([Self.stop(.cancelTerms)], by: "c", from: "A")
        #expect(try objection(slot: 1, hasReadLog: false) == nil)
        _ = inbox.keep([Self.stop(.reject)], by: "c", from: "A")
        #expect(try objection(slot: 2, hasReadLog: false) == .stop(.reject))
        #expect(try objection(slot: 2) == nil)
    }

    @Test("a correction ends the old request and its approvals, but its repeat and a hold end no later one")
    func correction() throws {
        let old = try InboxTests.entry(0, caller: "other", paymentID: "INV-1", from: "A (\"hot\")")
        inbox.merge(old)
        #expect(inbox.keep([Self.stop(.correct)], by: "c", from: "A").changed.map(\.identifier) == [old.identifier])
        #expect(try objection(caller: "other", isApproved: true, used: old) == .stop(.correct))
        inbox.merge(try InboxTests.entry(1, paymentID: "INV-1", from: "A"))
        #expect(inbox.keep([Self.stop(.correct), Self.stop(.hold)], by: "c", from: "A").changed.isEmpty)
        #expect(inbox.keep([Self.stop(.correct, terms: 1)], by: "c", from: "A").changed.count == 1)
    }

    @Test("stops outlive a restart for three days")
    func restart() throws {
        _ = inbox.keep([Self.stop(.hold), Self.stop(.cancel)], by: "c", from: "A")
        let lines = inbox.takeUnsaved().lines
        let stored = try #require(StoredInbox(head: lines[0], lines: Array(lines.dropFirst())))
        let payment = try Self.payment(caller: "other")
        let kinds = [Limits.approvalMilliseconds - 1, Limits.approvalMilliseconds].map { time in
            Inbox(stops: stored.stops, now: { time }).lastStop(of: payment, hasReadLog: true)
        }
        #expect(kinds == [.cancel, nil])
    }

    @Test("an inbox of version 36 opens with its stops, and with the address of its rejection")
    func version36() throws {
        let bytes = try Data(contentsOf: Vectors.ownFolder.appending(path: "files/36/stops/audit.jsonl.inbox"))
        let lines = Array(bytes).split(separator: 0x0A).map { Array($0) }
        let stored = try #require(StoredInbox(head: lines[0], lines: Array(lines.dropFirst())))
        let stops = Inbox(stops: stored.stops, now: { 0 }).stops
        #expect(stops.map(\.stop.kind) == [.correct, .cancel] && stops.first?.releasedSlot != nil)
        #expect(stored.rejections.first?.payment.payer == "0xd3b6B1Dd33277777BC345d26d5bf0e387c381df7")
    }

    @Test("a flood of stops stays within its callers' shares, and pushes out none of another's")
    func flood() throws {
        var kept = KeptStops(capacity: 40_000)
        try kept.add(#require(KeptStop(Self.stop(.cancel), by: "c", from: "A", on: nil, until: 1)), at: 0)
        for thief in 0..<6 {
            for number in 0..<200 {
                let stop = Self.stop(.hold, "INV-\(number)")
                let flood = KeptStop(stop, by: "thief \(thief)", from: "A", on: nil, until: 2 + Int64(number))
                try kept.add(#require(flood), at: 0)
            }
            #expect(kept.bytes < min(11_000 * (thief + 1), 41_000))
        }
        #expect(try kept.kept(for: Self.payment(), at: 0).map(\.stop.kind) == [.cancel])
    }

    @Test("a rejection, its list and an open request count for another caller that pays from the same address")
    func otherCaller() throws {
        var rejected = try InboxTests.entry(0, paymentID: "INV-1", from: "A")
        rejected.list = "May"
        rejected.rejection = InboxEntry.Rejection(name: "a", reason: "no", at: 1, isOfList: true)
        inbox.merge(rejected)
        inbox.merge(try InboxTests.entry(1, paymentID: "INV-1", from: "A"))
        let list = try #require(CallersList(caller: "other", name: "May"))
        #expect(try inbox.requests(for: Self.payment(caller: "other")).map(\.otherCaller) == ["c", "c"])
        #expect(try inbox.requests(for: Self.payment(caller: "other", from: "B")).isEmpty)
        #expect(try objection(caller: "other") == .rejection(rejected.paymentRequest))
        #expect(inbox.rejection(ofList: list, from: "A") != nil && inbox.rejection(ofList: list, from: "B") == nil)
        #expect(try KeptRejection(json: #require(inbox.rejections.first).json).payment.payer == "A")
    }
}

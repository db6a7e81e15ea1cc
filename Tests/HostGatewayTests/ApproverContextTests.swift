// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Testing

@testable import HostGateway

@Suite("what the gateway tells approvers beside a request")
struct ApproverContextTests {
    @Test("a recipient counts as never paid only if the whole log was read, and fitted")
    func recipients() {
        var index = RecipientIndex(capacity: 2)
        for address in ["0xAB", "Sol", "0xab"] { index.add(address) }
        #expect(index.history(of: ["0xaB"], isComplete: false) == nil)
        #expect(index.history(of: ["sol"], isComplete: true) == .neverPaid)
        #expect(index.history(of: ["sol"], isComplete: false) == .unknown)
        index.add("third")
        #expect(index.history(of: ["third"], isComplete: true) == .unknown)
    }

    @Test("a request says that it asks again only if people approved one for another enclave")
    func handover() throws {
        var old = try InboxTests.entry(1, key: 1, at: 1, run: 1)
        let new = try InboxTests.entry(2, key: 1, at: 2, run: 2)
        #expect([old, new].approvalLoss(for: new, rules: .unknown) == nil)
        old.approvals = [InboxTests.approval("dora", at: 1)]
        #expect([old, new].approvalLoss(for: new, rules: .unknown) == .enclaveChanged)
        old.isWithdrawn = true
        #expect([old, new].approvalLoss(for: new, rules: .unknown) == nil)
    }

    private func report(at time: Int64, caller: String = "c", states: [String]) throws -> KeptReport {
        let parts = states.map { #"{"state":"\#($0)","count":2,"totals":[]}"# }.joined(separator: ",")
        let text = """
            {"signer":"s","caller":"\(caller)","balances":[],"payments":[],"open":{"count":0,"totals":[]},\
            "lists":[{"name":"May","parts":[\(parts)]}]}
            """
        return try KeptReport(JSONBody(Array(text.utf8), ReportCalls.add.request), sender: nil, time: time)
    }

    @Test("a signed list is announced as paid once, when its signer reports that no row is on its way")
    func paid() throws {
        var lists = SignedLists()
        lists.add(ListName(caller: "c", name: "May"), signedAt: 10)
        let early = try [
            report(at: 9, states: ["paid"]), report(at: 11, states: ["sent", "paid"]),
            report(at: 11, caller: "other", states: ["paid"]),
        ]
        for one in early {
            let events = lists.takePaid(in: [one], at: 20)
            #expect(events.isEmpty)
        }
        let events = lists.takePaid(in: [try report(at: 12, states: ["paid", "rejected"])], at: 20)
        let head = #"Paid: 2 of 4 in the list "May" from c, as its signer reports (unverified)."#
        #expect(events.map(\.lines) == [[head, "Rejected: 2"]])
        #expect(!lists.isDue(at: .max))
    }
}

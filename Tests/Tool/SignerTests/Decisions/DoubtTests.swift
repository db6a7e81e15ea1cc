// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import PaymentEngine
@testable import SignerAPI

@Suite("A doubt about a recipient")
struct DoubtTests {
    private let removed = "Members have REMOVED the recipient from the rules."

    @Test("a payment that waited in a freeze is judged by fresh rules, and only approvers release it")
    func afterFreeze() async throws {
        let signer = try await judgingSigner()
        let people = signer.gateway.addPeople(hasBudget: true)
        signer.gateway.failure = .ofGateway(403, "frozen")
        #expect(try await order("acme", at: signer).reason == "frozen")
        signer.doubt = .success(removed)
        signer.gateway.failure = nil
        try await signer.wait { people.openCount == 1 }
        #expect(signer.questions.map(\.needsFreshRules) == [true])
        signer.doubt = .success(nil)
        try await signer.restart()
        try await signer.wait(seconds: 60)
        #expect(try signer.payment("acme").warning == removed && signer.gateway.signed.isEmpty)
        #expect(people.log.first?.note?.contains(removed) == true)
        people.decide("acme", rejects: false)
        try await signer.wait { !signer.pooled.isEmpty }
        #expect(try await signer.settle() == [1])
    }

    @Test("a failed lookup neither pays nor asks people, and the payment then continues by itself")
    func failedLookup() async throws {
        let signer = try await judgingSigner()
        let people = signer.gateway.addPeople(hasBudget: true)
        signer.doubt = .failure(SignerError(.gatewayUnavailable, "The signer can't read the earlier rules."))
        #expect(try await order("rent", at: signer).goesOn)
        try await signer.wait(seconds: 30)
        #expect(signer.gateway.requests.isEmpty)
        signer.doubt = .success(nil)
        try await signer.wait { !signer.pooled.isEmpty }
        #expect(people.asked.isEmpty)
    }

    @Test("if no one can approve, it's refused with the way out, and paid once the doubt has ended")
    func noApprovers() async throws {
        let signer = try await judgingSigner()
        signer.doubt = .success(removed)
        signer.gateway.objections[1] = .notPermitted
        for id in ["invoice", nil] {
            let refusal = try await signer.refusal(id)
            #expect(refusal.reason == "not_permitted" && refusal.sentence.contains("renclave rules add recipient"))
        }
        #expect(signer.gateway.requests.isEmpty)
        signer.doubt = .success(nil)
        signer.gateway.objections = [:]
        try await signer.pay("invoice")
        #expect(signer.gateway.requests.map(\.requiresApprovals) == [false])
    }

    @Test("neither a contract call nor the repeat of a signed payment is judged")
    func onlyFirstSignaturesOfTransfers() async throws {
        let signer = try await judgingSigner()
        let hash = try await signer.pay("once")
        signer.doubt = .success(removed)
        #expect(try await signer.pay("once") == hash)
        try await signer.pay("call", value: 2, [("data", .data([1, 2, 3, 4]))])
        #expect(signer.questions.count == 1)
    }

    private func judgingSigner() async throws -> EVMSigner {
        let signer = try await EVMSigner()
        signer.settings.judgesRecipients = true
        try await signer.restart()
        return signer
    }

    private func order(_ id: String, at signer: EVMSigner) async throws -> ReportedPayment {
        let (transfer, effect) = SimulatedEVM.transfer(of: 1)
        let summary = PaymentSummary(recipient: "0x" + String(repeating: "b2", count: 20))
        let order = Order<EVMFamily>(
            id: id, note: nil, transfer: transfer, effect: effect, summary: summary, continues: true)
        _ = try await signer.reply(to: signer.begin(order)).get()
        return try signer.payment(id)
    }
}

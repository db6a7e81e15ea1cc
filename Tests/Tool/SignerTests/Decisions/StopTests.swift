// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import LogGaps
import Testing

@testable import PaymentEngine
@testable import PaymentJournal
@testable import SignerAPI

@Suite("A cancellation, a correction or a rejection")
struct StopTests {
    private let frozen = SignerError.ofGateway(403, "frozen")
    private let down = SignerError(.gatewayUnavailable, "The gateway is down.")

    @Test("an unsigned payment is cancelled while the node is down")
    func nodeIsDown() async throws {
        let signer = try await EVMSigner()
        signer.node.faults.limits = 100
        #expect(try await signer.order("invoice").goesOn)
        #expect(try await signer.cancel("invoice").state == .cancelled)
        signer.node.faults.limits = 0
        #expect(try await signer.settle() == [] && signer.gateway.stops.map(\.kind) == [.cancel])
    }

    @Test("until the audit log has it, the payment says what it waits for, and is never signed")
    func gatewayIsDown() async throws {
        let signer = try await EVMSigner()
        (signer.gateway.failure, signer.gateway.failureOfStops) = (down, down)
        try await signer.order("invoice")
        let wished = try await signer.cancel("invoice")
        #expect(wished.state == .waiting && wished.isCancelling && wished.awaitsLog && wished.explains("is down"))
        signer.gateway.failure = nil
        try await signer.restart()
        try await signer.order("invoice")
        try await signer.wait(seconds: 30)
        signer.gateway.failureOfStops = nil
        #expect(try await signer.wait(until: "invoice", is: .cancelled).isFinal && signer.gateway.requests.isEmpty)
    }

    @Test(
        "while a log can't be read, a cancellation is recorded once, but isn't reported, and holds up nothing",
        arguments: [false, true])
    func logIsUnreadable(atPeer: Bool) async throws {
        let signer = try await EVMSigner()
        signer.gateway.failure = frozen
        try await signer.order("invoice", of: 1)
        signer.gateway.failure = nil
        signer.logReport.failure = atPeer ? nil : "The log is unreadable."
        signer.logReport.outages = atPeer ? [.silentPeer("peer")] : []
        #expect(try await signer.cancel("invoice").explains("another journal has paid this ID"))
        #expect(try await signer.order("other", of: 2).state == .sent)
        try await signer.wait(seconds: 120)
        #expect(try signer.payment("invoice").state == .waiting && signer.gateway.stops.count == 1)
        signer.logReport = LogReport()
        try await signer.wait(until: "invoice", is: .cancelled)
        #expect(try await signer.settle() == [2])
    }

    @Test("a signed payment is outbid at once, even while the log can't be read")
    func outbidWhileLogIsUnreadable() async throws {
        let signer = try await EVMSigner()
        try await signer.order("invoice", of: 1)
        signer.logReport.failure = "The log is unreadable."
        try await signer.cancel("invoice")
        #expect(try await signer.settle() == [0] && signer.payment("invoice").state == .cancelled)
    }

    @Test("a payment whose broadcast is under way isn't reported as cancelled until the chain says so")
    func duringBroadcast() async throws {
        let signer = try await EVMSigner()
        signer.holdsBroadcasts = true
        _ = try? await signer.order("invoice", of: 1)
        signer.gateway.failure = frozen
        _ = try? await signer.cancel("invoice")
        #expect(try signer.heldBroadcasts.count == 1 && signer.payment("invoice").isCancelling)
        try await signer.releaseBroadcasts()
        #expect(try await signer.settle() == [1] && signer.states["invoice"]?.contains(.cancelled) == false)
    }

    @Test("the journal keeps a row's cancellation as a wish until it's settled, even if the log already shows it")
    func wishWithoutPayment() throws {
        let database = try SQLiteDatabase(nil)
        try JournalSchema.create(in: database)
        let records = Records(database: database)
        let logged = StoredStop(.cancelTerms, of: [1], status: .logged)
        let wishes = [PaymentStop(.cancelTerms, of: "row", terms: logged.terms)]
        try records.add(wishes: wishes, of: "payer")
        #expect(try records.wishes(of: "payer") == wishes && records.hasWithoutPayment(logged, of: "row"))
        try records.settle(wishes: wishes, of: "payer")
        #expect(try records.wishes(of: "payer").isEmpty && !records.hasWithoutPayment(logged, of: "row"))
    }

    @Test("the marks of a held list never change, because the audit log keeps them")
    func listMarks() {
        #expect(ListMark.id(ofList: "May", caller: "payouts") == "held-list:6015c9325f6ea6c673f60214b22b7427")
        #expect(ListMark.id(ofRow: PaymentID(" INV-1")) == "held-list:f7112aee9df4b6ae4fcee6b9fd1cee3b")
        #expect(ListMark.stops(holding: "May", caller: "payouts", rows: (1...100).map { "\($0)" }).count == 9)
    }

    private func cancelUnacceptedPayment(at signer: EVMSigner, refusing refusal: SignerError) async throws {
        signer.rpc.refuseTransactions(with: .nodeIsDown)
        try await signer.order("invoice", of: 1)
        signer.gateway.failure = refusal
        _ = try? await signer.cancel("invoice")
        signer.gateway.failure = nil
        signer.rpc.refuseTransactions(with: nil)
    }

    @Test("a signed payment that is cancelled during a freeze is never broadcast, and ends by itself")
    func duringFreeze() async throws {
        let signer = try await EVMSigner()
        try await cancelUnacceptedPayment(at: signer, refusing: frozen)
        try await signer.wait { !signer.pooled.isEmpty }
        #expect(try await signer.settle() == [0] && signer.payment("invoice").state == .cancelled)
    }

    @Test("if the rules permit no cancellation, the next payment takes its nonce")
    func nextPaymentTakesNonce() async throws {
        let signer = try await EVMSigner()
        try await cancelUnacceptedPayment(at: signer, refusing: .notPermitted)
        try await signer.wait(seconds: 30)
        #expect(try await signer.order("next", of: 2).nonce == 0)
        #expect(try await signer.settle() == [2] && signer.payment("invoice").state == .cancelled)
    }

    @Test("that payment is signed again if the cancelled one wins after all")
    func cancelledPaymentWins() async throws {
        let signer = try await EVMSigner()
        try await cancelUnacceptedPayment(at: signer, refusing: .notPermitted)
        try await signer.order("next", of: 2)
        signer.mine(signer.gateway.signed[0])
        try await signer.wait()
        signer.passBlocks(signer.finality)
        try await signer.wait { signer.gateway.signed.count == 3 }
        #expect(try await signer.settle() == [1, 2])
    }

    @Test("a rejected payment is corrected under its ID, and only approvers who see both terms release it")
    func correction() async throws {
        let signer = try await EVMSigner()
        let people = signer.gateway.addPeople(hasBudget: false)
        try await signer.order("invoice", of: 1)
        people.decide("invoice", rejects: true)
        try await signer.wait(until: "invoice", is: .rejected)
        people.hasBudget = true
        let conflict = try await #require(throws: SignerError.self) { try await signer.order("invoice", of: 10) }
        #expect(conflict.reason == "id_conflict" && conflict.hint?.contains("--correct") == true)
        #expect(try await signer.order("invoice", of: 10, corrects: true).inboxRequest != nil)
        #expect(people.log.last?.note?.hasPrefix("[Corrected: was 1 USD") == true)
        people.decide("invoice", rejects: false)
        try await signer.wait { !signer.pooled.isEmpty }
        #expect(try await signer.settle() == [10] && signer.gateway.stops.map(\.kind) == [.correct])
    }

    @Test("stops for other terms burn no ID: it can be corrected, and then needs approvals")
    func otherTerms() {
        var terms = ReviewTerms()
        var logged = Review()
        logged.stops = [StoredStop(.cancel, of: [9], status: .logged)]
        terms.recovered = logged
        #expect(!logged.cancels([1]) && logged.requiresApprovals && terms.conflict(withEffect: [1]) == nil)
        logged.add(stop: StoredStop(.correct, of: [9], status: .logged))
        terms.recovered = logged
        terms.corrects = true
        #expect(!logged.cancels([1]) && terms.conflict(withEffect: [1]) == nil)
    }

    @Test("neither a signed nor a cancelled ID can be corrected")
    func closedIDs() async throws {
        let signer = try await EVMSigner()
        try await signer.order("signed", of: 1)
        signer.gateway.failure = frozen
        try await signer.order("cancelled", of: 2)
        try await signer.cancel("cancelled")
        for id in ["signed", "cancelled"] {
            let error = try await #require(throws: SignerError.self) {
                try await signer.order(id, of: 4, corrects: true)
            }
            #expect(error.reason == "id_conflict")
        }
    }

    @Test("a correction that the audit log doesn't have yet asks no one, and continues by itself")
    func correctionWhileDown() async throws {
        let signer = try await EVMSigner()
        let people = signer.gateway.addPeople(hasBudget: false)
        try await signer.order("invoice", of: 1)
        signer.gateway.failureOfStops = down
        #expect(try await signer.order("invoice", of: 10, corrects: true).awaitsLog)
        people.decide("invoice", rejects: false)
        try await signer.wait(seconds: 30)
        #expect(people.log.count == 1 && signer.gateway.signed.isEmpty)
        signer.gateway.failureOfStops = nil
        try await signer.wait { people.log.count == 2 }
    }

    @Test("an accepted payment is rejected only once the audit log has that, and a repeat can still pay it")
    func rejection() async throws {
        let signer = try await EVMSigner()
        (signer.gateway.failure, signer.gateway.failureOfStops) = (frozen, down)
        try await signer.order("invoice", of: 1)
        (signer.gateway.failure, signer.gateway.objections) = (nil, [1: .notPermitted])
        try await signer.wait { try signer.payment("invoice").awaitsLog }
        #expect(try signer.payment("invoice").state == .waiting)
        signer.gateway.failureOfStops = nil
        try await signer.wait(until: "invoice", is: .rejected)
        signer.gateway.objections = [:]
        #expect(
            try await signer.order("invoice", of: 1).state == .sent && signer.gateway.stops.map(\.kind) == [.reject])
    }
}

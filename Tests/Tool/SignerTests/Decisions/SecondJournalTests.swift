// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Testing
import TextFormats

@testable import PaymentEngine
@testable import SignerAPI

extension ScriptedSigner {
    /// Imports a transaction that another journal has had signed for the ID "theirs", which pays 1.
    fileprivate func importForeign(_ id: TransactionID, nonce: Slot? = nil) throws {
        let (transfer, effect) = World.transfer(of: 1)
        let attempt = Attempt<World.Family>(
            slot: nonce ?? 0, transaction: nil, isCancellation: false, signature: .logged(id),
            lifetime: nonce == nil ? .expires(requested: now) : .untilSlotIsUsed)
        let payment = RecoveredPayment<World.Family>(
            id: "theirs", note: nil, effect: effect, transfer: transfer, summary: PaymentSummary(), created: now,
            attempts: [attempt])
        try deliver(.request(0, .recover([payment], loggedSlots: nonce.map { [$0] } ?? [])))
    }

    /// Stops once the gateway has a request, and before the engine has the response.
    fileprivate func beginOrder(_ id: String, until isLast: (EngineAction<World.Family>) -> Bool) async throws {
        let (transfer, effect) = World.transfer(of: 1)
        _ = try begin(
            Order<World.Family>(
                id: id, note: nil, transfer: transfer, effect: effect, summary: PaymentSummary(), continues: true))
        let hasStopped = try await run(until: isLast)
        try #require(hasStopped)
    }
}

@Suite("A payment beside a second journal")
struct SecondJournalTests {
    private static let unread = SignerError.ofGateway(409, "log_unread", #","position":"7-1""#)

    @Test("in the nonce of an equal payment that was never broadcast, it gets other bytes")
    func equalNonce() async throws {
        let (other, signer) = (try await EVMSigner(), try await EVMSigner())
        let theirs = try #require(try await other.order("theirs").transactionID)
        try signer.importForeign(theirs, nonce: 0)
        try await signer.order("ours")
        let ours = try await signer.wait(until: "ours", is: .sent)
        #expect(try signer.lastRequested().nonce == other.lastRequested().nonce && ours.transactionID != theirs)
    }

    @Test("it does so too if its client has set the gas and the price")
    func fixedGasAndPrice() async throws {
        let (other, signer) = (try await EVMSigner(), try await EVMSigner())
        let fields: EVMSigner.Fields = EVMSigner.highPrices + [("gas", .quantity(Amount(21_000)))]
        let theirs = try await other.pay("theirs", fields)
        try signer.importForeign(theirs, nonce: 0)
        try await signer.wait(seconds: 20)
        #expect(try await signer.pay("ours", fields) != theirs)
        #expect(try signer.lastRequested().nonce == .zero)
    }

    @Test("and if its exact bytes were already waiting for approvals")
    func exactBytes() async throws {
        let (other, signer) = (try await EVMSigner(), try await EVMSigner())
        let theirs = try await other.pay("theirs")
        signer.gateway.objections[1] = .approvalRequired
        #expect(try await signer.refusal("ours").reason == "approval_required")
        try #require(try signer.lastRequested() == other.lastRequested())
        try signer.importForeign(theirs, nonce: 0)
        try await signer.wait(seconds: 20)
        #expect(try signer.payment("ours").inboxRequest == nil)
        signer.gateway.objections = [:]
        #expect(try await signer.pay("ours") != theirs)
    }

    @Test("and after a restart, if the sign call has used that nonce")
    func signCallBeforeRestart() async throws {
        let (other, signer) = (try await EVMSigner(), try await EVMSigner())
        let plain = try #require(try await other.order("ours").transactionID)
        _ = try signer.importRival(nil, isOfSignCall: true)
        try await signer.restart()
        let ours = try #require(try await signer.order("ours").transactionID)
        #expect(try signer.lastRequested().nonce == .zero && ours != plain)
    }

    @Test("on Tron, it gives up a refused request whose bytes were signed for another ID")
    func equalRequest() async throws {
        let signer = try await ExpiringSigner<SimulatedTron>()
        signer.gateway.nextRefusal = Self.unread
        try await signer.beginOrder("ours") { if case .sign = $0 { true } else { false } }
        let theirs = try #require(signer.gateway.requests.last).transaction.id
        try signer.importForeign(theirs)
        try await signer.run()
        let ours = try signer.payment("ours")
        #expect(ours.state == .sent && ours.transactionID != theirs)
    }

    @Test("a row whose dry run is refused until the log is read has no attempt, so any nonce is open to it")
    func refusedDryRun() async throws {
        let signer = try await EVMSigner()
        signer.gateway.failure = Self.unread
        try await signer.beginOrder("ours") { if case .dryRun = $0 { true } else { false } }
        signer.gateway.failure = nil
        try signer.importForeign([1], nonce: 0)
        signer.rpc.reportedCount = { _ in 1 }
        try await signer.run()
        try await signer.wait(until: "ours", is: .sent)
        #expect(signer.gateway.requests.map(\.slot) == [1] && signer.gateway.requests.last?.positions?.first == "7-1")
    }
}

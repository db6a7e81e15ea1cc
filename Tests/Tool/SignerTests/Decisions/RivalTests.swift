// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Testing

@testable import PaymentEngine
@testable import PaymentJournal
@testable import SignerAPI

@Suite("A transaction from the audit log that has a payment's nonce")
struct RivalTests {
    private func letWin(_ rival: ChainTransaction, at signer: EVMSigner) async throws {
        signer.mine(rival)
        try await signer.wait()
        signer.passBlocks(signer.finality)
        try await signer.wait(seconds: 60)
    }

    @Test(
        "a payment whose nonce has gone to another ID is signed again once that is final, also after a restart",
        arguments: ["other", nil] as [String?])
    func signedAgain(id: String?) async throws {
        let signer = try await EVMSigner()
        try await signer.order("invoice", of: 1)
        signer.mine(try signer.importRival(id, isOfSignCall: id == nil))
        try await signer.restart()
        try await signer.wait(seconds: 60)
        #expect(signer.gateway.signed.count == 1)
        signer.passBlocks(signer.finality)
        try await signer.wait { signer.gateway.signed.count == 2 }
        #expect(try await signer.settle() == [77, 1])
        #expect(try signer.payment("invoice").state == .mined && signer.states["invoice"]?.contains(.replaced) == false)
    }

    @Test("a payment first leaves a nonce to the sign call, and then takes it with other bytes than that can have")
    func nonceOfSignCall() async throws {
        let signer = try await EVMSigner()
        _ = try signer.importRival(nil, isOfSignCall: true)
        #expect(try await signer.order("invoice", of: 1).state == .waiting)
        try await signer.wait(until: "invoice", is: .sent)
        let plain = try await EVMSigner()
        try await plain.order("invoice", of: 1)
        #expect(try signer.lastRequested().gas > plain.lastRequested().gas)
    }

    @Test("a transaction that two readings have shown enters the journal once")
    func repeatedReading() async throws {
        let signer = try await EVMSigner()
        for _ in 0..<2 { _ = try signer.importRival(nil, isOfSignCall: true) }
        try await signer.wait(seconds: 20)
        #expect(try await signer.order("invoice", of: 1).state == .sent)
        #expect(signer.engine?.book.payments(in: 0).count == 2)
    }

    @Test("a payment that a transaction without an ID has replaced stays closed")
    func replacedByHand() async throws {
        let signer = try await EVMSigner()
        try await signer.order("invoice", of: 1)
        try await letWin(signer.importRival(nil), at: signer)
        #expect(try await signer.order("invoice", of: 1).state == .replaced)
        #expect(try await signer.settle() == [77])
    }

    @Test("a payment that someone asked to cancel isn't signed again")
    func cancelled() async throws {
        let signer = try await EVMSigner()
        try await signer.order("invoice", of: 1)
        try await signer.cancel("invoice")
        try await letWin(signer.importRival("other"), at: signer)
        #expect(try await signer.order("invoice", of: 1).state == .cancelled)
        #expect(try await signer.settle() == [77])
    }

    @Test("neither is one whose cancellation came too late, also after a restart")
    func cancelledTooLate() async throws {
        let signer = try await EVMSigner()
        try await signer.order("invoice", of: 1)
        signer.mine(try signer.importRival("other"))
        try await signer.wait()
        await #expect(throws: SignerError.self) { try await signer.cancel("invoice") }
        try await signer.restart()
        try await signer.settle()
        try await signer.wait(until: "invoice", is: .cancelled)
    }

    @Test("neither is one whose cancellation by its nonce has failed")
    func cancelledByNonce() async throws {
        let signer = try await EVMSigner()
        try await signer.order("invoice", of: 1)
        signer.node.faults.limits = 100
        let call = try signer.beginCall(value: 0, to: SimulatedEVM.address, EVMSigner.nonce(0))
        await #expect(throws: SignerError.self) { try await signer.reply(to: call).get() }
        signer.node.faults.limits = 0
        try await letWin(signer.importRival("other"), at: signer)
        #expect(try signer.payment("invoice").state == .cancelled && signer.gateway.signed.count == 1)
    }

    @Test("neither is one whose ID the audit log has with other terms")
    func disputed() async throws {
        let signer = try await EVMSigner()
        try await signer.order("invoice", of: 1)
        try signer.recover(
            LoggedSignature(
                id: "invoice", note: nil, time: signer.now, slot: 1, transaction: [9], isCancellation: false,
                effect: [9], transfer: nil, summary: PaymentSummary()))
        try await letWin(signer.importRival("other"), at: signer)
        #expect(try signer.payment("invoice").state == .replaced && signer.gateway.signed.count == 1)
    }

    @Test("a payment whose outcome was unknown waits for its client, who may have paid it under another ID")
    func unknownOutcome() async throws {
        let signer = try await EVMSigner(stuckAfter: .seconds(10))
        try await signer.order("invoice", of: 1)
        signer.chain.noteSignature(of: EVMSigner.rival)
        signer.mine(EVMSigner.rival)
        try await signer.wait()
        signer.passBlocks(signer.finality)
        try await signer.wait(until: "invoice", is: .outcomeUnknown)
        try await signer.order("invoice", of: 1)
        _ = try signer.importRival("other")
        try await signer.wait(until: "invoice", is: .waiting)
        #expect(try await signer.settle() == [77] && signer.gateway.signed.count == 1)
    }

    @Test("a payment whose client named the nonce waits for that client")
    func namedNonce() async throws {
        let signer = try await EVMSigner()
        try await signer.pay("invoice", EVMSigner.nonce(0))
        try await letWin(signer.importRival("other"), at: signer)
        #expect(try signer.payment("invoice").explains("Send it again") && signer.gateway.signed.count == 1)
        try await signer.pay("invoice", EVMSigner.nonce(1))
        #expect(try await signer.settle() == [77, 1])
    }

    @Test("after a restore, only its client continues it, because the rival may have replaced it on purpose")
    func restored() async throws {
        let signer = try await EVMSigner()
        try await signer.order("invoice", of: 1)
        let rival = try signer.importRival("other")
        var report = LogReport()
        report.hasGoneBack = true
        try signer.take(report)
        try await letWin(rival, at: signer)
        #expect(try signer.payment("invoice").state == .waiting && signer.gateway.signed.count == 1)
        try await signer.order("invoice", of: 1)
        #expect(try await signer.settle() == [77, 1])
    }

    @Test("a repeat is sent, and not stuck, while the pool has a raise of it that the journal has lost")
    func lostRaise() async throws {
        let signer = try await EVMSigner()
        let raise = ChainTransaction(id: [7], amount: 1, isToken: false, price: 9 * gwei, tip: 3 * gwei)
        let (transfer, effect) = SimulatedEVM.transfer(of: 1)
        signer.chain.noteSignature(of: raise)
        signer.chain.pool[0] = raise
        try signer.recover(
            LoggedSignature(
                id: "invoice", note: nil, time: signer.now, slot: 0, transaction: raise.id, isCancellation: false,
                effect: effect, transfer: transfer, summary: PaymentSummary()))
        try await signer.order("invoice", of: 1)
        try await signer.wait { !signer.rpc.offered.isEmpty }
        try await signer.wait(seconds: 120)
        #expect(try signer.payment("invoice").state == .sent && signer.pooled == [raise.id])
        #expect(try await signer.settle() == [1])
        #expect(try signer.payment("invoice").state == .mined && signer.states["invoice"]?.contains(.stuck) == false)
    }

    @Test("the signer doesn't outbid it, however long no block comes", arguments: [false, true])
    func noOutbidding(bumps: Bool) async throws {
        let signer = try await EVMSigner(bumps: bumps, maxFee: "0.05 ETH")
        signer.node.faults.hidesPool = true
        let rival = try signer.importRival("other")
        signer.chain.pool[0] = rival
        try await signer.order("invoice", of: 1)
        try await signer.wait(seconds: 300)
        #expect(signer.gateway.signed.count == 1 && signer.pooled == [rival.id])
        #expect(try signer.payment("invoice").explains("doesn't raise the price"))
        try await signer.settle()
        try await signer.wait { signer.gateway.signed.count == 2 }
        #expect(try await signer.settle() == [77, 1])
    }
}

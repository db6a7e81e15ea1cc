// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentEngine
@testable import SignerAPI

@Suite("The nonce of a payment")
struct NonceTests {
    @Test("no payment replaces another when prices rise, behind a node that hides its pool")
    func hiddenPool() async throws {
        let signer = try await EVMSigner()
        signer.node.faults.hidesPool = true
        try await expectTwoPayments(atRisingPricesBy: signer)
    }

    @Test("no payment replaces another when prices rise, behind a node that lags and limits lookups")
    func laggingNode() async throws {
        let signer = try await EVMSigner()
        signer.rpc.reportedCount = { _ in 0 }
        signer.rpc.lookup = .failure(SimulatedNode.limited)
        try await expectTwoPayments(atRisingPricesBy: signer)
    }

    private func expectTwoPayments(atRisingPricesBy signer: EVMSigner) async throws {
        let first = try await signer.pay(value: 1)
        signer.chain.tip.suggested = 2 * gwei
        try await signer.wait()
        let second = try await signer.pay(value: 2)
        try await signer.settle()
        #expect(signer.mined.map(\.id) == [first, second])
    }

    @Test("a count that lags behind mined payments causes no second use of a nonce")
    func laggingCount() async throws {
        let signer = try await EVMSigner()
        signer.rpc.reportedCount = { _ in 0 }
        for _ in 1...3 {
            try await signer.pay()
            signer.mine()
        }
        #expect(signer.gateway.signed.map(\.nonce) == [0, 1, 2] && signer.paid == [1, 1, 1])
    }

    @Test("a node that lags behind final blocks gets no nonce used twice, and no operator is needed afterwards")
    func behindFinalBlocks() async throws {
        let signer = try await EVMSigner()
        try await signer.pay("invoice")
        try await signer.settle()
        try #require(signer.payment("invoice").isFinal)
        signer.rpc.reportedCount = { _ in 0 }
        #expect(try await signer.refusal("next", value: 2).reason == "needs_confirmation")
        signer.rpc.reportedCount = { _ in nil }
        try await signer.pay("next", value: 2)
        #expect(try await signer.settle() == [1, 2])
    }

    @Test("behind a node that hides its pool, a payment waits for no block")
    func noBlock() async throws {
        let signer = try await EVMSigner()
        signer.node.faults.hidesPool = true
        for value: UInt64 in 1...10 { try await signer.pay(value: value) }
        #expect(try await signer.settle() == Array(1...10))
    }

    @Test("a payment with an ID gets its hash and keeps its nonce, whatever the node says")
    func anyResponse() async throws {
        let signer = try await EVMSigner()
        let errors: [SignerError] = [
            SimulatedNode.error("already known"), SimulatedNode.error("request timed out"), SimulatedNode.limited,
            .nodeIsDown, .poolIsFull, .underpriced,
        ]
        var hashes: [TransactionID] = []
        for (value, error) in zip(UInt64(1)..., errors) {
            signer.rpc.refuseTransactions(with: error)
            hashes.append(try await signer.pay("invoice \(value)", value: value))
        }
        signer.rpc.refuseTransactions(with: nil)
        try await signer.wait { signer.pooled.count == hashes.count }
        try await signer.settle()
        #expect(signer.mined.map(\.id) == hashes)
    }

    @Test("a rate limit at the broadcast costs an approved payment neither its nonce nor its approvals")
    func limitedBroadcast() async throws {
        let signer = try await EVMSigner(maxFee: "0.05 ETH")
        signer.gateway.objections[100] = .approvalRequired
        #expect(try await signer.refusal(value: 100).reason == "approval_required")
        signer.gateway.objections[100] = nil
        signer.rpc.refuseTransactions(with: SimulatedNode.limited)
        #expect(try await signer.refusal(value: 100).reason == "outcome_unknown")
        // The signature has used up the approvals.
        signer.gateway.objections[100] = .approvalRequired
        signer.rpc.refuseTransactions(with: nil)
        let small = try await signer.pay(value: 1)
        #expect(signer.chain.signed[small]?.nonce == 1)
        try await signer.wait { signer.pooled.count == 2 }
        #expect(try await signer.settle() == [100, 1])
    }

    @Test("a payment that is refused, or waits for approvals, holds no nonce")
    func unsigned() async throws {
        let signer = try await EVMSigner(maxFee: "0.05 ETH")
        signer.gateway.objections = [200: .notPermitted, 100: .approvalRequired]
        #expect(try await signer.refusal("refused", value: 200).reason == "not_permitted")
        #expect(try await signer.refusal("waits", value: 100).reason == "approval_required")
        try await signer.pay("small")
        #expect(try await signer.settle() == [1])
    }

    @Test("a client that names a nonce replaces its payment, which is reported once that is final")
    func replaced() async throws {
        let signer = try await EVMSigner()
        try await signer.pay("first", value: 1)
        try await signer.pay("second", value: 2, EVMSigner.nonce(0) + EVMSigner.highPrices)
        try await signer.pay("third", value: 3)
        signer.mine()
        try await signer.wait(until: "second", is: .mined)
        #expect(try signer.payment("first").state == .sent)
        signer.passBlocks(signer.finality)
        try await signer.wait(until: "first", is: .replaced)
        #expect(try await signer.settle() == [2, 3])
    }

    @Test("a payment whose signature the gateway has kept takes another nonce only once its last is final for another")
    func keptSignature() async throws {
        let script = try Script<SimulatedEVM>()
        let (kept, other) = (script.invoice(of: 1, continues: false), script.invoice(of: 2, continues: false))
        script.gateway.keeps = 100
        try await script.pay(kept)
        script.gateway.keeps = 0
        try await script.pay(other)
        for block in 0...3 {
            try await script.pay(kept)
            #expect(try script.payment(kept).refusal?.reason == "nonce_pending")
            #expect(script.chain.signed.values.filter { $0.amount == 1 }.map(\.nonce) == [0])
            script.chain.mine(atMost: .max)
            if block == 3 { script.chain.finalize(1) }
            try await script.wait(seconds: 5)
            #expect(try script.payment(other).state.name == .mined)
        }
        try await script.pay(kept)
        script.chain.mine(atMost: .max)
        #expect(script.chain.blocks.flatMap(\.transactions).map(\.amount) == [2, 1])
    }

    @Test("a refused request doesn't pass its far nonce on to an equal one, which is warned once")
    func farNonceWithoutID() async throws {
        let signer = try await EVMSigner()
        try await signer.keepSignature(nil, EVMSigner.nonce(50))
        #expect(try await signer.refusal().reason == "outcome_unknown")
        let hash = try await signer.pay()
        #expect(signer.rpc.offered == [hash] && signer.chain.signed[hash]?.nonce == 0)
        #expect(try await signer.settle() == [1])
    }

    @Test("a refused payment with an ID is signed neither with a far nonce that it no longer names, nor with another")
    func farNonceWithID() async throws {
        let signer = try await EVMSigner()
        try await signer.keepSignature("invoice", EVMSigner.nonce(50))
        for _ in 1...3 {
            #expect(try await signer.refusal("invoice").reason == "nonce_pending")
            try await signer.wait()
        }
        #expect(signer.gateway.signed.count == 1 && signer.rpc.offered.isEmpty)
        #expect(try signer.payment("invoice").reason == "nonce_pending")
    }

    @Test("a payment that waits for its nonce keeps that reason if its client leaves during a retry")
    func abandonedRetry() async throws {
        let signer = try await EVMSigner()
        try await signer.keepSignature("invoice", EVMSigner.nonce(50))
        #expect(try await signer.refusal("invoice").reason == "nonce_pending")
        let retry = try signer.beginCall("invoice")
        let isQuoting = try await signer.run { if case .quote = $0 { true } else { false } }
        try #require(isQuoting)
        try signer.deliver(.clientLeft(retry))
        try await signer.pay("next", value: 2)
        #expect(try signer.payment("invoice").reason == "nonce_pending")
        #expect(try await signer.settle() == [2])
    }

    @Test("a timestamp in place of a nonce doesn't hold up the address")
    func timestamp() async throws {
        let signer = try await EVMSigner()
        try await signer.pay("mistake", value: 1, EVMSigner.nonce(1 << 60))
        try await signer.pay("next", value: 2)
        #expect(try await signer.settle() == [2])
    }
}

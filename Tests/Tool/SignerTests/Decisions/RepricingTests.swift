// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Testing

@testable import PaymentEngine
@testable import SignerAPI

@Suite("The price of a payment on an EVM chain")
struct RepricingTests {
    private func signerWithRuleLimit() async throws -> EVMSigner {
        let signer = try await EVMSigner()
        signer.chain.feeLimit = Amount(50_000_000 * gwei)
        signer.gateway.addPeople(hasBudget: true)
        return signer
    }

    private func mine(_ id: String, by signer: EVMSigner) async throws {
        try await signer.wait {
            signer.mine()
            return try signer.payment(id).state == .mined
        }
    }

    @Test("a payment waits unsigned while no price fits the rule")
    func noPriceFits() async throws {
        let signer = try await signerWithRuleLimit()
        signer.setBaseFee(3000 * gwei)
        #expect(try await signer.order("invoice").reason == "fee_too_high")
        try await signer.wait(seconds: 30)
        #expect(signer.gateway.signed.isEmpty)
        signer.setBaseFee(gwei)
        try await mine("invoice", by: signer)
    }

    @Test("it is raised only while it is below the node's, and only within the rule")
    func raise() async throws {
        let signer = try await signerWithRuleLimit()
        try await signer.order("invoice")
        signer.setBaseFee(3000 * gwei)
        try await signer.wait {
            try signer.payment("invoice").explains("offers 3 gwei, and the node's price is 3001 gwei")
        }
        #expect(signer.gateway.signed.count == 1)
        signer.setBaseFee(100 * gwei)
        try await signer.wait(seconds: 200)
        try await mine("invoice", by: signer)
        #expect(signer.mined.map(\.price) == [201 * gwei] && signer.gateway.signed.count == 2)
    }

    @Test("a cancellation whose signature never arrived doesn't end the raises")
    func unsignedCancellation() async throws {
        let signer = try await signerWithRuleLimit()
        #expect(try await signer.order("invoice").state == .sent)
        signer.gateway.lie = .notPermitted
        let refusal = try await #require(throws: SignerError.self) { try await signer.cancel("invoice") }
        #expect(refusal.reason == "not_permitted")
        signer.gateway.lie = nil
        signer.setBaseFee(100 * gwei)
        try await mine("invoice", by: signer)
        #expect(signer.paid == [1])
    }

    @Test("a client's own transaction keeps its price, and is told both figures")
    func clientsOwn() async throws {
        let signer = try await EVMSigner(maxFee: "0.05 ETH", stuckAfter: .seconds(20))
        try await signer.pay("invoice")
        signer.setBaseFee(4_100_000_000)
        try await signer.wait {
            try signer.payment("invoice").explains("offers 3 gwei, and the node's price is 5.1 gwei")
        }
        #expect(signer.gateway.signed.count == 1)
    }

    @Test("with --bump, it rises only once while no block comes")
    func noBlock() async throws {
        let signer = try await EVMSigner(bumps: true, maxFee: "0.05 ETH")
        try await signer.pay("invoice")
        try await signer.wait(seconds: 200)
        #expect(signer.gateway.signed.count == 2)
        signer.passBlocks(1)
        try await signer.wait { signer.gateway.signed.count == 3 }
    }

    @Test("a bump estimates again after a rollup's data fee, which is part of the gas, has risen")
    func moreGas() async throws {
        let signer = try await EVMSigner(bumps: true, maxFee: "0.05 ETH")
        let tooLow = SimulatedNode.error("intrinsic gas too low")
        signer.rpc.gasEstimate = 30_000
        signer.rpc.refuseTransactions(with: tooLow)
        let first = try await signer.pay("invoice")
        signer.rpc.gasEstimate = 90_000
        signer.rpc.onSend = { id, accept in id == first ? tooLow : accept() }
        try await signer.wait { !signer.pooled.isEmpty }
        #expect(try signer.lastRequested().gas == Amount(108_000))
        #expect(try await signer.settle() == [1])
        #expect(try signer.payment("invoice").state == .mined)
    }
}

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

    @Test("a price that the node refuses makes a payment stuck only if it can't be raised", arguments: [false, true])
    func refusedPrice(isBeyondRule: Bool) async throws {
        let signer = try await signerWithRuleLimit()
        signer.chain.tip.least = (isBeyondRule ? 3000 : 5) * gwei
        #expect(try await signer.order("invoice").state == .sent)
        signer.chain.tip.suggested = signer.chain.tip.least
        signer.passBlocks(1)
        try await signer.wait(seconds: 30)
        #expect(signer.pooled.isEmpty == isBeyondRule && signer.states["invoice"]?.contains(.stuck) == isBeyondRule)
    }

    @Test("a payment waits unsigned while the rule leaves no room to raise its price")
    func noRoomUnderRule() async throws {
        let signer = try await signerWithRuleLimit()
        signer.setBaseFee(2100 * gwei)
        #expect(try await signer.order("invoice").explains("too close to its limit"))
        #expect(signer.gateway.requests.isEmpty)
        signer.setBaseFee(1500 * gwei)
        try await mine("invoice", by: signer)
    }

    /// Approvers decide on "large", whose first price is 3 gwei, once the base fee has risen.
    private func signerWithApproval(atBaseFee fee: UInt64) async throws -> (EVMSigner, SimulatedPeople) {
        let signer = try await EVMSigner()
        signer.chain.feeLimit = Amount(50_000_000 * gwei)
        let people = signer.gateway.addPeople(hasBudget: false)
        #expect(try await signer.order("large").inboxRequest != nil)
        signer.setBaseFee(fee)
        people.decide("large", rejects: false)
        people.hasBudget = true
        return (signer, people)
    }

    @Test("a payment that is approved after fees have risen eightfold can still be raised")
    func approvedAfterRise() async throws {
        let (signer, people) = try await signerWithApproval(atBaseFee: 8 * gwei)
        try await signer.wait(until: "large", is: .sent)
        signer.setBaseFee(40 * gwei)
        try await signer.order("small", of: 2)
        try await mine("small", by: signer)
        #expect(signer.paid == [1, 2] && people.log.count == 1)
    }

    @Test("an approved payment without room to rise takes no nonce, and continues by itself")
    func approvedWithoutRoom() async throws {
        let (signer, people) = try await signerWithApproval(atBaseFee: 60 * gwei)
        try await signer.wait { try signer.payment("large").explains("too close to its limit") }
        try await signer.order("small", of: 2)
        try await mine("small", by: signer)
        try await signer.restart()
        signer.setBaseFee(10 * gwei)
        try await mine("large", by: signer)
        #expect(signer.paid == [2, 1] && people.log.count == 1)
    }

    /// The enclave forgets the approvals of "large" once that is sent, and fees then rise until it asks again.
    private func signerWithRaiseInInbox() async throws -> (EVMSigner, SimulatedPeople) {
        let (signer, people) = try await signerWithApproval(atBaseFee: gwei)
        people.hasBudget = false
        try await signer.wait(until: "large", is: .sent)
        people.rulesVersion += 1
        signer.setBaseFee(10 * gwei)
        try await signer.wait { people.openCount == 1 }
        return (signer, people)
    }

    @Test("a stuck payment whose approvals are gone asks once for a higher price, with exact bytes")
    func raiseAfterLostApprovals() async throws {
        let (signer, people) = try await signerWithRaiseInInbox()
        let stuck = try signer.payment("large")
        #expect(stuck.state == .stuck && stuck.inboxRequest != nil)
        signer.setBaseFee(12 * gwei)
        try await signer.restart()
        try await signer.wait(seconds: 130)
        #expect(signer.gateway.requests.map { $0.maxFee == nil } == [false, true])
        people.decide("large", rejects: false)
        try await mine("large", by: signer)
        #expect(signer.paid == [1] && signer.mined.map(\.price) == [21 * gwei])
    }

    @Test("it doesn't ask again after a rejection, and is mined once fees drop")
    func rejectedRaise() async throws {
        let (signer, people) = try await signerWithRaiseInInbox()
        people.decide("large", rejects: true)
        try await signer.wait(seconds: 200)
        #expect(try signer.payment("large").inboxRequest == nil && signer.gateway.requests.count == 3)
        signer.setBaseFee(gwei)
        try await mine("large", by: signer)
    }

    @Test("its request leaves the inbox if the first price is mined after all")
    func needlessRaise() async throws {
        let (signer, people) = try await signerWithRaiseInInbox()
        signer.setBaseFee(gwei)
        try await mine("large", by: signer)
        try await signer.wait { people.openCount == 0 }
        #expect(signer.gateway.signed.count == 1)
    }

    @Test("approvers see no higher limit than their rule's, unless only a later rule can permit the fee")
    func limitForApprovers() async throws {
        let signer = try await EVMSigner()
        try await signer.order("invoice")
        let (transaction, family) = (try signer.lastRequested(), try #require(signer.engine?.family))
        let fee = transaction.highestFee
        var quote = EVMQuote(reading: try #require(family.newestReading))
        for (rule, multiple): (UInt64, UInt64) in [(1000, 32), (5, 5), (0, 32)] {
            quote.feeLimitOfApprovals = fee.times(rule)
            #expect(family.feeLimitForApprovers(of: transaction, quote) == fee.times(multiple))
        }
    }

    @Test("sent and queued payments name the one that holds them up")
    func namesBlocker() async throws {
        let signer = try await signerWithRuleLimit()
        signer.settings.mostUnmined = 2
        try await signer.restart()
        for (id, amount): (String, UInt64) in [("first", 1), ("second", 2), ("third", 3)] {
            try await signer.order(id, of: amount)
        }
        #expect(try signer.payment("second").explanation == nil)
        signer.setBaseFee(3000 * gwei)
        for id in ["second", "third"] {
            try await signer.wait { try signer.payment(id).explains(#"behind payment "first" (nonce 0)"#) }
        }
        #expect(try !signer.payment("first").explains("behind"))
        signer.setBaseFee(gwei)
        try await mine("third", by: signer)
    }

    @Test("a stopped payment is neither sent again nor raised, and the one behind it names it")
    func stoppedPayment() async throws {
        let signer = try await signerWithRuleLimit()
        try await signer.order("invoice")
        try await signer.order("next", of: 2)
        signer.gateway.objections[0] = .notPermitted
        _ = try? await signer.cancel("invoice")
        signer.rpc.onSend = { id, accept in
            #expect(signer.chain.signed[id]?.amount == 2)
            return accept()
        }
        signer.setBaseFee(100 * gwei)
        try await signer.wait(seconds: 200)
        #expect(signer.gateway.signed.count { $0.amount == 1 } == 1)
        #expect(try signer.payment("next").explains(#"behind payment "invoice" (nonce 0), which is being cancelled"#))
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

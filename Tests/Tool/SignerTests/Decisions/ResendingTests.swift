// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Testing

@testable import PaymentEngine
@testable import SignerAPI

@Suite("A payment between its hash and its block")
struct ResendingTests {
    @Test("the first of three is dropped, and its bytes are sent again although prices have risen")
    func dropped() async throws {
        let signer = try await EVMSigner()
        let hashes = try await [signer.pay(value: 1), signer.pay(value: 2), signer.pay(value: 3)]
        signer.chain.tip.suggested = 5 * gwei
        signer.chain.pool[0] = nil
        try await signer.wait { signer.pooled.count == 3 }
        try await signer.settle()
        #expect(signer.mined.map(\.id) == hashes)
        #expect(signer.gateway.signed.count == 3)
    }

    @Test("it is stuck while its wallet is empty, and is sent when money arrives")
    func emptiedWallet() async throws {
        let signer = try await EVMSigner()
        let first = try await signer.pay("invoice")
        signer.chain.pool = [:]
        signer.node.faults.refusal = "insufficient funds for gas * price + value"
        #expect(try await signer.wait(until: "invoice", is: .stuck).explains("insufficient funds"))
        signer.node.faults.refusal = nil
        try await signer.wait { !signer.pooled.isEmpty }
        try await signer.settle()
        #expect(signer.mined.map(\.id) == [first])
    }

    @Test("bumps end at --max-fee, and it keeps its nonce")
    func feeLimit() async throws {
        // The first fee is 0.000063 ETH, so there is room for one bump.
        let signer = try await EVMSigner(bumps: true, maxFee: "0.00007 ETH")
        let first = try await signer.pay("invoice")
        try await signer.wait { signer.pooled != [first] }
        let bumped = signer.pooled
        signer.passBlocks(1)
        #expect(try await signer.wait(until: "invoice", is: .stuck).explains("would exceed --max-fee"))
        for _ in 1...2 {
            signer.chain.pool = [:]
            try await signer.wait { !signer.pooled.isEmpty }
            #expect(signer.pooled == bumped)
        }
        #expect(try signer.lastRequested().highestFee <= Amount(70_000 * gwei))
        try await signer.pay("next", value: 2)
        #expect(try await signer.settle() == [1, 2])
    }

    @Test("a client cancels it with a payment of nothing to the sender, which counts once it is final")
    func cancelledByClient() async throws {
        let signer = try await EVMSigner()
        try await signer.pay("invoice")
        let hash = try await signer.pay(value: 0, to: SimulatedEVM.address, EVMSigner.nonce(0) + EVMSigner.highPrices)
        let cancellation = try signer.lastRequested()
        #expect(cancellation.to == SimulatedEVM.address && cancellation.value == .zero && cancellation.data.isEmpty)
        #expect(signer.pooled == [hash])
        try await signer.pay("next", value: 2)
        signer.mine()
        try await signer.wait(until: "next", is: .mined)
        #expect(try signer.payment("invoice").state == .sent)
        signer.passBlocks(signer.finality)
        try await signer.wait(until: "invoice", is: .cancelled)
        _ = try await signer.reply(to: signer.beginCall("invoice"))
        #expect(try await signer.settle() == [0, 2])
    }

    @Test("a cancellation that the node has missed is sent again after a restart")
    func missedCancellation() async throws {
        let signer = try await EVMSigner()
        let first = try await signer.pay("invoice")
        signer.rpc.refuseTransactions(with: .nodeIsDown)
        try await signer.cancel("invoice")
        try #require(signer.pooled == [first])
        signer.rpc.refuseTransactions(with: nil)
        try await signer.restart()
        try await signer.wait { signer.pooled != [first] }
        #expect(try await signer.settle() == [0])
    }

    @Test("a second cancellation is signed only after prices have risen")
    func secondCancellation() async throws {
        let signer = try await EVMSigner()
        try await signer.pay("invoice")
        for _ in 1...2 { #expect(try await signer.cancel("invoice").isCancelling) }
        #expect(signer.gateway.signed.count == 2)
        signer.chain.tip.suggested = 5 * gwei
        try await signer.wait()
        #expect(try await signer.cancel("invoice").isCancelling)
        try #require(signer.gateway.signed.count == 3)
        let second = signer.gateway.signed[2]
        #expect(second.nonce == 0 && second.amount == 0 && second.tip == 5 * gwei)
        try await signer.settle()
        #expect(signer.mined.map(\.id) == [second.id])
    }

    @Test("one that still waits for people is cancelled at once, and no later approval pays it")
    func cancelledWhileWaiting() async throws {
        let signer = try await EVMSigner()
        let people = signer.gateway.addPeople(hasBudget: false)
        signer.gateway.withdraws = false
        #expect(try await signer.order("invoice").inboxRequest != nil)
        #expect(try await signer.cancel("invoice").state == .cancelled)
        try #require(people.openCount == 1)
        people.decide("invoice", rejects: false)
        try await signer.restart()
        try await signer.wait(seconds: 30)
        #expect(try await signer.order("invoice").state == .cancelled)
        #expect(try await signer.refusal("invoice").reason == "payment_closed")
        #expect(signer.gateway.signed.isEmpty)
    }

    @Test("no plain cancellation is signed for a transaction with blobs")
    func blobs() async throws {
        let signer = try await EVMSigner()
        let parts: [(name: String, bytes: [UInt8])] = [
            ("blobs", [2]), ("commitments", [3]), ("proofs", [4]),
            ("blobVersionedHashes", [1] + [UInt8](repeating: 0, count: 31)),
        ]
        let first = try await signer.pay("batch", parts.map { ($0.name, .list([.data($0.bytes)])) })
        let refusal = try await #require(throws: SignerError.self) { try await signer.cancel("batch") }
        #expect(refusal.reason == "not_supported" && refusal.hint?.contains("nonce 0") == true)
        #expect(signer.gateway.signed.map(\.id) == [first] && signer.pooled == [first])
    }
}

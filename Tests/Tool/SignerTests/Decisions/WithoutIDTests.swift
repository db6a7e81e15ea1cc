// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Testing
import TextFormats

@testable import PaymentEngine
@testable import SignerAPI

@Suite("A payment without an ID")
struct WithoutIDTests {
    @Test("with the option, equal requests whose hashes arrived are separate payments")
    func separate() async throws {
        let signer = try await EVMSigner()
        let hashes: Set = try await [signer.pay(), signer.pay(), signer.pay()]
        #expect(hashes.count == 3)
        #expect(try await signer.settle() == [1, 1, 1])
    }

    @Test("the hash that a killed signer has sent answers an equal request")
    func killed() async throws {
        let signer = try await EVMSigner()
        let lost = try await signer.sendUntilAccepted().hash
        signer.kill()
        try await signer.settle()
        try await signer.start()
        #expect(try await signer.pay() == lost)
        #expect(try await signer.settle() == [1])
    }

    @Test("a client that repeats after a node's failure gets the first hash, and pays once")
    func repeated() async throws {
        let signer = try await EVMSigner()
        signer.rpc.lookup = .success(false)
        signer.rpc.onSend = { [chain = signer.chain] _, accept in
            _ = accept()
            chain.mine(atMost: .max)
            return .nodeIsDown
        }
        #expect(try await signer.refusal().reason == "outcome_unknown")
        signer.rpc.refuseTransactions(with: nil)
        let hash = try await signer.pay()
        try await signer.settle()
        #expect(signer.mined.map(\.id) == [hash])
    }

    @Test("a lost hash answers for ten minutes, and then the outcome is unknown once")
    func lostHash() async throws {
        let signer = try await EVMSigner()
        var lost: [TransactionID] = []
        for value: UInt64 in [1, 2] {
            let (call, hash) = try await signer.sendUntilAccepted(value: value)
            try signer.deliver(.clientLeft(call))
            lost.append(hash)
        }
        try await signer.settle()
        try await signer.restart(after: .seconds(590))
        #expect(try await signer.pay(value: 1) == lost[0])
        try await signer.restart(after: .seconds(10))
        let refusal = try await signer.refusal(value: 2)
        #expect(refusal.reason == "outcome_unknown" && refusal.transactionID == lost[1])
        #expect(try await signer.settle() == [1, 2])
        #expect(try await signer.pay(value: 2) != lost[1])
        #expect(try await signer.settle() == [1, 2, 2])
    }

    @Test(
        "the twin of a payment that the node has dropped gets outcome_unknown once, and the first is sent again",
        arguments: [nil, .poolIsFull, .underpriced, .nodeIsDown] as [SignerError?])
    func twin(response: SignerError?) async throws {
        let signer = try await EVMSigner()
        let first = try await signer.pay()
        signer.rpc.refuseTransactions(with: response)
        signer.chain.pool = [:]
        signer.chain.tip.suggested = 2 * gwei
        let refusal = try await signer.refusal()
        #expect(refusal.reason == "outcome_unknown" && refusal.transactionID == first)
        signer.rpc.refuseTransactions(with: nil)
        try await signer.wait { !signer.pooled.isEmpty }
        #expect(try await signer.settle() == [1])
        #expect(try await signer.pay() != first)
        #expect(try await signer.settle() == [1, 1])
    }

    @Test("the twin of the second of two equal payments is warned of its drop too")
    func secondTwin() async throws {
        let signer = try await EVMSigner()
        let hashes = try await [signer.pay(), signer.pay()]
        signer.chain.pool[1] = nil
        let refusal = try await signer.refusal()
        #expect(refusal.reason == "outcome_unknown" && refusal.transactionID == hashes[1])
        try await signer.settle()
        #expect(signer.mined.map(\.id) == hashes)
    }

    @Test("behind a node that hides its pool, equal requests are separate payments too")
    func hiddenPool() async throws {
        let signer = try await EVMSigner()
        signer.node.faults.hidesPool = true
        let first = try await signer.pay()
        try await signer.wait { signer.rpc.offered.count >= 3 }
        #expect(try await signer.pay() != first)
        #expect(try await signer.settle() == [1, 1])
    }

    @Test("a payment that is mined while it is sent again was not dropped")
    func minedMeanwhile() async throws {
        let signer = try await EVMSigner()
        signer.node.faults.hidesPool = true
        let first = try await signer.pay()
        signer.rpc.onSend = { [chain = signer.chain] _, accept in
            defer { chain.mine(atMost: .max) }
            return accept()
        }
        try await signer.wait(until: "0x" + Hex.encode(first), is: .mined)
        signer.rpc.refuseTransactions(with: nil)
        #expect(try await signer.pay() != first)
        #expect(try await signer.settle() == [1, 1])
    }

    @Test(
        "a refusal that is certain is passed on as it came, and frees the nonce",
        arguments: [
            "intrinsic gas too low: gas 20999, minimum needed 21000",
            "transaction priority fee below minimum required priority fee 2000000000",
        ])
    func certainRefusal(words: String) async throws {
        let signer = try await EVMSigner()
        signer.node.faults.refusal = words
        let error = try await signer.refusal(value: 1, [("gas", .quantity(Amount(20_999)))]).object
        #expect(String(decoding: error.bytes, as: UTF8.self) == #"{"code":-32000,"message":"\#(words)"}"#)
        signer.node.faults.refusal = nil
        try await signer.pay(value: 2)
        #expect(try await signer.settle() == [2])
    }

    @Test("a refusal of bytes that may have been accepted before frees no nonce")
    func laterRefusal() async throws {
        let signer = try await EVMSigner()
        let first = try await signer.pay()
        signer.node.faults.hidesPool = true
        signer.rpc.refuseTransactions(with: .underpriced)
        try await signer.wait { signer.rpc.offered.count >= 3 }
        signer.rpc.refuseTransactions(with: nil)
        let second = try await signer.pay(value: 2)
        try await signer.settle()
        #expect(signer.mined.map(\.id) == [first, second])
    }

    @Test("a transaction whose nonce was too low never passes for the payment")
    func usedNonce() async throws {
        let signer = try await EVMSigner()
        signer.mine(ChainTransaction(id: [2], amount: 2, isToken: false))
        signer.rpc.reportedCount = { _ in 0 }
        let first = try await signer.refusal(value: 9)
        signer.rpc.reportedCount = { _ in nil }
        for refusal in [first, try await signer.refusal(value: 9)] {
            #expect(refusal.reason == "outcome_unknown" && refusal.transactionID == signer.rpc.offered[0])
        }
        try await signer.pay(value: 9)
        #expect(try await signer.settle() == [2, 9])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentEngine
@testable import SignerAPI

@Suite("The state of a payment on an EVM chain")
struct TrueStateTests {
    @Test("--confirmations take the place of the finalized block, which can be earlier or later", arguments: [2, 8])
    func confirmations(depth: Int64) async throws {
        let signer = try await EVMSigner(confirmations: depth)
        try await signer.pay("invoice")
        signer.mine()
        signer.passBlocks(depth - 2)
        try await signer.wait()
        let early = try signer.payment("invoice")
        #expect(early.state == .mined && early.confirmations == depth - 1 && !early.isFinal)
        signer.passBlocks(1)
        try await signer.wait { try signer.payment("invoice").isFinal }
        #expect(try signer.payment("invoice").state == .mined)
    }

    @Test("it is sent again after a deep reorg of blocks that were not finalized")
    func deepReorg() async throws {
        let signer = try await EVMSigner()
        signer.finality = 62
        let first = try await signer.pay("invoice")
        signer.mine()
        signer.passBlocks(30)
        try await signer.wait()
        #expect(try signer.payment("invoice").confirmations == 31 && !signer.payment("invoice").isFinal)
        signer.chain.reorganize(depth: 31, returnsToPool: false)
        signer.passBlocks(32)
        #expect(try await signer.wait(until: "invoice", is: .sent).confirmations == 0)
        try await signer.wait { !signer.pooled.isEmpty }
        try await signer.settle()
        #expect(try signer.mined.map(\.id) == [first] && signer.payment("invoice").state == .mined)
    }

    @Test("it loses its confirmations when its block is undone, although no receipt can be read")
    func reorgWithoutReceipts() async throws {
        let signer = try await EVMSigner()
        try await signer.pay("first", value: 1)
        try await signer.pay("second", value: 2, EVMSigner.nonce(0) + EVMSigner.highPrices)
        signer.mine()
        try await signer.wait(until: "second", is: .mined)
        signer.rpc.failureOfReceipts = .nodeIsDown
        signer.chain.reorganize(depth: 1, returnsToPool: false)
        signer.mine(signer.gateway.signed[0])
        signer.passBlocks(20)
        #expect(try await signer.wait(until: "second", is: .sent).confirmations == 0)
    }

    @Test("it stays mined after the node has pruned its receipt")
    func prunedReceipts() async throws {
        let signer = try await EVMSigner()
        let hashes = try await ["monday": signer.pay("monday"), "tuesday": signer.pay("tuesday")]
        signer.mine()
        try await signer.wait(until: "tuesday", is: .mined)
        signer.kill()
        signer.passBlocks(20)
        signer.node.faults.keptBlocks = 10
        try await signer.start()
        try await signer.pay("today", value: 2)
        #expect(try await signer.settle() == [1, 1, 2])
        #expect(try signer.payment("today").state == .mined)
        for (id, hash) in hashes {
            let found = try signer.payment(id)
            #expect(found.isFinal && found.transactionID == hash)
            #expect(signer.states[id] == [.waiting, .sent, .mined])
        }
    }

    @Test("a receipt that comes after --stuck-after still counts, and no one has to confirm")
    func lateReceipt() async throws {
        let signer = try await EVMSigner(stuckAfter: .seconds(20))
        let first = try await signer.pay("invoice")
        signer.node.faults.indexLag = .max
        try await signer.wait {
            signer.mine()
            return try signer.payment("invoice").state == .outcomeUnknown
        }
        #expect(try !signer.payment("invoice").isFinal)
        #expect(try await signer.pay("invoice") == first)
        signer.node.faults.indexLag = 0
        #expect(try await signer.wait(until: "invoice", is: .mined).transactionID == first)
        try await signer.pay("next", value: 2)
        #expect(try await signer.settle() == [1, 2])
        #expect(!signer.needsConfirmation)
    }

    @Test("a forwarder that repeats a broadcast, and gets \"nonce too low\", stops no ID")
    func forwarder() async throws {
        let signer = try await EVMSigner()
        signer.rpc.lookup = .success(false)
        signer.rpc.onSend = { [chain = signer.chain] _, accept in
            _ = accept()
            chain.mine(atMost: .max)
            return accept()
        }
        let first = try await signer.pay("invoice")
        #expect(try await signer.wait(until: "invoice", is: .mined).transactionID == first)
        try await signer.pay("next", value: 2)
        try await signer.wait(until: "next", is: .mined)
        #expect(try await signer.settle() == [1, 2])
        #expect(!signer.needsConfirmation)
    }

    @Test(
        "a pending count that was too high stops IDs only while it lasts, and leaves no gap",
        arguments: [(1, 0), (20, 7)])
    func highCount(wrongCounts: Int, refusals: Int) async throws {
        let signer = try await EVMSigner()
        try await signer.pay("first", value: 1)
        var left = wrongCounts
        signer.rpc.reportedCount = { block in
            guard block == .pending, left > 0 else { return nil }
            left -= 1
            return 5
        }
        // Each call reads such a count three times.
        for _ in 0..<refusals {
            #expect(try await signer.refusal("second", value: 2).reason == "needs_confirmation")
            try await signer.wait(seconds: 2)
        }
        try await signer.pay("second", value: 2)
        #expect(try await signer.settle() == [1, 2])
        #expect(!signer.needsConfirmation)
    }
}

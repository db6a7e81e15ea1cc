// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Testing
import TextFormats

@testable import NodeCache
@testable import PaymentEngine
@testable import SignerAPI

@Suite("What a signer asks its node")
struct PollingTests {
    /// Counts the questions about the address's nonces.
    private final class Counter {
        var value = 0

        init(at signer: EVMSigner) {
            signer.rpc.reportedCount = { [weak self] _ in
                self?.value += 1
                return nil
            }
        }
    }

    @Test("while a payment waits for a block, its address isn't surveyed until one comes")
    func noBlock() async throws {
        let signer = try await EVMSigner()
        try await signer.pay("invoice")
        try await signer.wait(seconds: 2)
        let counter = Counter(at: signer)
        try await signer.wait(seconds: 10)
        #expect(counter.value == 0)
        signer.mine()
        try await signer.wait(seconds: 3)
        #expect(try signer.payment("invoice").state == .mined && counter.value == 1)
    }

    @Test("a payment that a lagging node has hidden is found although no other block comes")
    func laggingCount() async throws {
        let signer = try await EVMSigner()
        try await signer.pay("invoice")
        signer.rpc.reportedCount = { _ in 0 }
        signer.mine()
        try await signer.wait()
        signer.rpc.reportedCount = { _ in nil }
        try await signer.wait(seconds: 20)
        #expect(try signer.payment("invoice").state == .mined)
    }

    @Test("a mined payment becomes final without another question about its address")
    func finality() async throws {
        let signer = try await EVMSigner()
        try await signer.pay("invoice")
        signer.mine()
        try await signer.wait(until: "invoice", is: .mined)
        let counter = Counter(at: signer)
        for _ in 0..<signer.finality {
            signer.passBlocks(1)
            try await signer.wait()
        }
        #expect(try signer.payment("invoice").isFinal && counter.value == 0)
    }

    @Test("payments that are spread over many blocks are each found in their own")
    func sparseBlocks() async throws {
        let signer = try await EVMSigner()
        for amount in UInt64(1)...20 { try await signer.order("row \(amount)", of: amount) }
        for _ in 1...20 { signer.chain.mine(atMost: 1) }
        try await signer.wait()
        let confirmations = try (1...20).map { try signer.payment("row \($0)").confirmations }
        #expect(confirmations == (Int64(1)...20).reversed().map { $0 })
    }

    @Test("a deposit's nonces are read once from its quote until its move is final")
    func deposit() async throws {
        let signer = try await EVMSigner(isDeposit: true)
        let counter = Counter(at: signer)
        try await signer.order("move")
        signer.passBlocks(1)
        try await signer.wait(seconds: 2)
        #expect(try signer.payment("move").state == .sent)
        try await signer.settle()
        #expect(try signer.payment("move").isFinal && counter.value == 1)
    }

    @Test("a deposit's move is sent again after a reorg")
    func reorgOfDeposit() async throws {
        let signer = try await EVMSigner(isDeposit: true)
        try await signer.order("move")
        signer.mine()
        try await signer.wait(until: "move", is: .mined)
        signer.chain.reorganize(depth: 1, returnsToPool: false)
        signer.passBlocks(2)
        try await signer.wait { !signer.pooled.isEmpty }
        #expect(try await signer.settle() == [1])
        #expect(try signer.payment("move").isFinal)
    }

    @Test("a sweep's step isn't estimated again, unless the sweep's estimate is old")
    func estimate() async throws {
        let signer = try await EVMSigner()
        let transfer = SimulatedEVM.transfer(of: 1).transfer
        var request = EVMQuoteRequest(
            address: SimulatedEVM.address, time: signer.now, expectedCount: 0, minedCount: 0, finalCount: 0)
        request.price(transfer)
        signer.node.setClock(to: signer.now)
        signer.rpc.gasEstimate = 30_000
        _ = try await signer.rpc.terms(for: transfer.template, from: SimulatedEVM.address)
        signer.rpc.gasEstimate = 40_000
        let ofOther = try await signer.rpc.quote(request)
        request.followsSweep = true
        let atOnce = try await signer.rpc.quote(request)
        signer.node.setClock(to: signer.now.adding(.sameStep))
        let later = try await signer.rpc.quote(request)
        #expect([ofOther, atOnce, later].map { $0.gasEstimate?.own.low } == [40_000, 30_000, 40_000])
    }

    @Test("the mined deposits of a block are all followed with three calls")
    func crowd() async throws {
        let node = SimulatedNode(SimulatedChain(), dice: Dice(seed: 0))
        node.chain.mine(atMost: 0)
        let block = node.chain.head
        for byte in UInt8(1)...50 {
            // Only a crowd shares what is older than a tick.
            node.setClock(to: Moment(milliseconds: max(0, Int64(byte) - 9) * 100))
            var request = EVMSurveyRequest(
                address: EthereumAddress(filledWith: byte), confirmations: nil, hasFinalizedTag: true, minedCount: 1,
                isOnNewNode: false, isOfDeposit: true)
            request.focus = .blocks
            request.blocks = [block.number]
            request.expectedHashes = [block.number: block.hash]
            let survey = await node.survey(request)
            #expect(survey.blockHashes == request.expectedHashes)
        }
        #expect(node.callCount == 3)
    }

    @Test("top-ups that are quoted together share one reading of the gas wallet, and a later one doesn't")
    func topUps() async throws {
        let signer = try await EVMSigner()
        let counter = Counter(at: signer)
        var request = EVMQuoteRequest(
            address: SimulatedEVM.address, time: signer.now, expectedCount: 0, minedCount: 0, finalCount: 0)
        request.price(SimulatedEVM.transfer(of: 1).transfer)
        request.assets = [nil]
        request.wantsGenesis = true
        request.joinsReading = true
        signer.node.setClock(to: signer.now)
        for _ in 1...8 { _ = try await signer.rpc.quote(request) }
        #expect(counter.value == 2)
        signer.node.setClock(to: signer.now.adding(.sameSurvey))
        _ = try await signer.rpc.quote(request)
        #expect(counter.value == 4)
    }

    @Test("many deposits share a block's receipts, and one whose receipt isn't among them asks by itself")
    func sharedReceipts() async throws {
        let signer = try await EVMSigner(isDeposit: true)
        try await signer.order("move")
        let move = try #require(signer.rpc.offered.first)
        signer.mine()
        signer.node.setClock(to: signer.now.adding(.seconds(2))) // the shared head has expired
        for byte in UInt8(1)...8 { _ = signer.rpc.shared.beginSurvey(of: [byte], lookingFor: [[byte]]) }
        signer.rpc.failureOfReceipts = .nodeIsDown
        var request = EVMSurveyRequest(
            address: SimulatedEVM.address, confirmations: nil, hasFinalizedTag: true, minedCount: 0,
            isOnNewNode: false, isOfDeposit: true)
        request.focus = .receipt(of: move, in: 0)
        let found = await signer.rpc.survey(request)
        request.focus = .receipt(of: [1], in: 0)
        let missing = await signer.rpc.survey(request)
        #expect(found.view?.count == 1 && found.failure == nil)
        #expect(missing.view == nil && missing.failure != nil)
    }

    @Test("confirmations don't replace finality because a lagging node has told another address of no finalized block")
    func missingFinality() async throws {
        let node = SimulatedNode(SimulatedChain(), dice: Dice(seed: 0))
        for _ in 1...13 { node.chain.mine(atMost: 0) }
        node.setClock(to: Moment(milliseconds: 0))
        let missing: BlockHeader? = nil
        node.shared.record(missing, as: .finalizedHeader(atHead: node.chain.head.number))
        let request = EVMSurveyRequest(
            address: SimulatedEVM.address, confirmations: nil, hasFinalizedTag: false, minedCount: 0,
            isOnNewNode: false, isOfDeposit: true)
        let survey = await node.survey(request)
        #expect(survey.view?.isFinalizedByNode == true)
    }

    @Test("on Solana, one call finds the transactions of many addresses, and each gets only its own")
    func statuses() async throws {
        let signer = try await ExpiringSigner<SimulatedSolana>()
        try await signer.order("move")
        let mined = try #require(try await signer.wait(until: "move", is: .mined).transactionID)
        let ids: [TransactionID] = (UInt8(1)...20).map { [$0] } + [mined]
        var found: [TransactionID] = []
        var before = 0
        for second in 1...3 {
            signer.node.setClock(to: signer.now.adding(.seconds(second)))
            (found, before) = ([], signer.node.callCount)
            for id in ids {
                let lookup = ExpiringLookup<SolanaChain>(
                    slot: 0, paymentID: "", transaction: nil, transfer: nil, id: id, requested: signer.now, expiry: nil,
                    receipt: nil, searchedBlock: nil, hasFinalSibling: false)
                let request = ExpiringSurveyRequest(
                    lookups: [lookup], wantsTime: false, unchangedHead: nil, needsFinality: false, previousHead: nil)
                let reader = SolanaNode(calls: signer.node, chain: SolanaChain(address: id, salt: []))
                if await !reader.survey(request).sightings.isEmpty { found.append(id) }
            }
        }
        // The other call is for the finalized block.
        #expect(found == [mined] && signer.node.callCount - before == 2)
    }
}

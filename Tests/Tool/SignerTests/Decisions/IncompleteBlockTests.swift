// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import Testing
import TextFormats

@testable import PaymentEngine
@testable import SignerAPI

@Suite("a survey that misses a token payment of a block")
struct IncompleteBlockTests {
    /// The simulated chain pays this amount in tokens.
    private let tokens: UInt64 = 3

    @Test("a token without events is mined, although the block's last payment was sent during the survey")
    func lastPayment() async throws {
        let signer = try await signer(hasEvents: false, paying: ["first", "second"])
        try await pay("third", duringSurveyOf: signer)
        try await signer.settle()
        #expect(try signer.states(of: ["first", "second", "third"]) == [.mined, .mined, .mined])
    }

    @Test("it is also mined if the survey knew only a payment of coins in its block")
    func afterCoins() async throws {
        let signer = try await signer(hasEvents: false, paying: [])
        try await signer.order("coins", of: 1)
        try await pay("tokens", duringSurveyOf: signer)
        try await signer.settle()
        #expect(try signer.states(of: ["coins", "tokens"]) == [.mined, .mined])
    }

    @Test("it is mined if a payment of coins joined its block during the survey")
    func beforeCoins() async throws {
        let signer = try await signer(hasEvents: false, paying: ["tokens"])
        try await signer.beginSlowSurvey()
        try await signer.order("coins", of: 1)
        signer.mine()
        try await signer.endSlowSurvey()
        try await signer.settle()
        #expect(try signer.states(of: ["tokens", "coins"]) == [.mined, .mined])
    }

    @Test("it is mined if its receipt comes after that of a payment of coins in its block", arguments: [true, false])
    func ownReceiptIsLate(isFinalAtOnce: Bool) async throws {
        let signer = try await signer(hasEvents: false, paying: [])
        if isFinalAtOnce { signer.finality = 0 }
        try await signer.order("coins", of: 1)
        try await signer.order("tokens", of: tokens)
        signer.rpc.unindexedNonce = 1
        signer.mine()
        try await signer.wait()
        signer.rpc.unindexedNonce = nil
        try await signer.settle()
        #expect(try signer.states(of: ["coins", "tokens"]) == [.mined, .mined])
    }

    @Test(
        "a node that can't list its block delays only that payment",
        arguments: [SignerError.nodeIsDown, SimulatedNode.error("internal error")])
    func unreadableBlock(error: SignerError) async throws {
        let signer = try await signer(hasEvents: false, paying: ["tokens"])
        signer.rpc.failureOfBlocks = error
        signer.mine()
        try await signer.wait()
        try await signer.order("coins", of: 1)
        signer.mine()
        try await signer.wait()
        #expect(try signer.states(of: ["tokens", "coins"]) == [.sent, .mined])
        signer.rpc.failureOfBlocks = nil
        try await signer.settle()
        #expect(try signer.states(of: ["tokens", "coins"]) == [.mined, .mined])
    }

    @Test("a node that can't list its block gives way to the next one, and the stuck payment names its error")
    func causeOfUnreadableBlock() async throws {
        let signer = try await EVMSigner(stuckAfter: .seconds(20))
        signer.rpc.tokenHasEvents = false
        try await signer.order("tokens", of: tokens)
        signer.rpc.failureOfBlocks = SimulatedNode.error("response too large")
        signer.mine()
        #expect(try await signer.wait(until: "tokens", is: .stuck).explains("response too large"))
        let engine = try #require(signer.engine)
        let request = engine.family.surveyRequest(in: engine.book, at: signer.now.adding(.seconds(60)))
        let survey = await signer.survey(request)
        #expect(survey.needsAnotherNode && survey.failure == nil)
        signer.rpc.failureOfBlocks = nil
        #expect(await !signer.survey(request).needsAnotherNode)
        try await signer.wait(until: "tokens", is: .mined)
    }

    @Test("a missing receipt of an earlier block doesn't delay it")
    func receiptOfEarlierBlock() async throws {
        let signer = try await signer(hasEvents: false, paying: ["first"])
        signer.rpc.unindexedNonce = 0
        signer.mine()
        try await signer.order("second", of: tokens)
        signer.mine()
        try await signer.wait()
        #expect(try signer.states(of: ["first", "second"]) == [.sent, .mined])
    }

    @Test(
        "a transfer that moved nothing is not called mined for the balances of an equal one",
        arguments: [true, false], [true, false])
    func equalTransfers(hasEvents: Bool, isFinalAtOnce: Bool) async throws {
        let signer = try await signer(hasEvents: hasEvents, paying: ["paid"])
        if isFinalAtOnce { signer.finality = 0 }
        signer.gateway.setResult(.movedNothing, of: tokens)
        try await pay("empty", duringSurveyOf: signer)
        try await signer.settle()
        let expected: [StateName] = hasEvents ? [.mined, .failed] : [.outcomeUnknown, .outcomeUnknown]
        #expect(try signer.states(of: ["paid", "empty"]) == expected)
    }

    @Test("nor for the balances of an equal one whose content the journal doesn't know")
    func equalTransferOfUnknownContent() async throws {
        let signer = try await signer(hasEvents: false, paying: ["paid"])
        signer.gateway.setResult(.movedNothing, of: tokens)
        try await signer.order("empty", of: tokens)
        signer.mine()
        var mined: [MinedTransaction] = []
        for (transaction, content) in zip(signer.mined, [nil, SimulatedEVM.tokenTransfer(of: tokens)]) {
            let (id, receipt) = (transaction.id, try signer.rpc.receipt(of: transaction.id))
            let candidate = EVMSurveyRequest.Candidate(id: id, isCancellation: false, tokenTransfer: content)
            mined.append(MinedTransaction(candidate: candidate, receipt: try #require(receipt)))
        }
        var evidence = TokenEvidence(sender: SimulatedEVM.address, mined: mined)
        let result = try await signer.rpc.result(ofUnproven: mined[1], &evidence)
        #expect(result == .unverified)
    }

    @Test("the payments that it knew don't wait for the next survey")
    func earlierBlock() async throws {
        let signer = try await signer(hasEvents: false, paying: ["first", "second"])
        try await signer.beginSlowSurvey()
        try await signer.order("third", of: tokens)
        signer.chain.mine(atMost: 1)
        signer.mine()
        try await signer.endSlowSurvey()
        #expect(try signer.states(of: ["first", "second", "third"]) == [.mined, .mined, .sent])
    }

    @Test("balances wait for a receipt that the node doesn't have yet, and events don't", arguments: [true, false])
    func lateReceipt(hasEvents: Bool) async throws {
        let signer = try await signer(hasEvents: hasEvents, paying: ["first", "second"])
        signer.rpc.unindexedNonce = 0
        signer.mine()
        try await signer.wait()
        #expect(try signer.states(of: ["first", "second"]) == [.sent, hasEvents ? .mined : .sent])
        signer.rpc.unindexedNonce = nil
        try await signer.settle()
        #expect(try signer.states(of: ["first", "second"]) == [.mined, .mined])
    }

    @Test("a transfer that moved nothing is not called mined after an equal one of its block has become final")
    func splitFinalBlock() async throws {
        let signer = try await signer(hasEvents: true, paying: ["paid"])
        signer.finality = 0
        signer.gateway.setResult(.movedNothing, of: tokens)
        try await signer.order("empty", of: tokens)
        signer.rpc.unindexedNonce = 1
        signer.mine()
        try await signer.wait()
        #expect(try signer.states(of: ["paid", "empty"]) == [.mined, .sent])
        signer.rpc.unindexedNonce = nil
        try await signer.settle()
        #expect(try signer.states(of: ["paid", "empty"]) == [.mined, .failed])
    }

    @Test("a block with more payments than a survey looks up is judged as a whole", arguments: [true, false])
    func largeBlock(hasEvents: Bool) async throws {
        let signer = try await signer(hasEvents: hasEvents, paying: [])
        signer.settings.mostUnmined = 1000
        try await signer.restart()
        let ids = (1...256).map { "INV-\($0)" }
        for id in ids { try await signer.order(id, of: tokens) }
        signer.gateway.setResult(.movedNothing, of: tokens)
        try await signer.order("empty", of: tokens)
        try await signer.settle()
        #expect(try Set(signer.states(of: ids)) == [hasEvents ? .mined : .outcomeUnknown])
        #expect(try signer.payment("empty").state == (hasEvents ? .failed : .outcomeUnknown))
    }

    private func signer(hasEvents: Bool, paying ids: [String]) async throws -> EVMSigner {
        let signer = try await EVMSigner()
        signer.rpc.tokenHasEvents = hasEvents
        for id in ids { try await signer.order(id, of: tokens) }
        return signer
    }

    /// A survey begins, the payment is sent, one block takes the whole pool, and only then the node responds.
    private func pay(_ id: String, duringSurveyOf signer: EVMSigner) async throws {
        try await signer.beginSlowSurvey()
        try await signer.order(id, of: tokens)
        signer.mine()
        try await signer.endSlowSurvey()
    }
}

extension EVMSigner {
    fileprivate func states(of ids: [String]) throws -> [StateName] { try ids.map { try payment($0).state } }
}

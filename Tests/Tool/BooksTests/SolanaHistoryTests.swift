// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Testing
import TextFormats

@testable import Books
@testable import ChainNaming
@testable import ChainTransfers
@testable import NodeAccess

@Suite("the books on a Solana node that prunes, lags and has holes")
struct SolanaHistoryTests {
    private let hot = Holding.coin(of: "hot")
    private let cold = Holding.coin(of: "cold")

    private func deposit(_ amount: Int64, at slot: Int64) -> SolanaModelNode.Transfer {
        SolanaModelNode.Transfer(id: "in \(slot)", slot: slot, from: "customer", to: "hot", amount: amount)
    }

    private func payment(_ amount: Int64, at slot: Int64, from: String = "hot") -> SolanaModelNode.Transfer {
        SolanaModelNode.Transfer(id: "out \(slot)", slot: slot, from: from, to: "stranger", amount: amount)
    }

    private func logged(at slot: Int64, signedAt: Int64? = nil) -> LoggedTransaction {
        LoggedTransaction(
            time: SolanaModelNode.time(of: signedAt ?? slot), entry: "1", payer: "hot", id: "out \(slot)", nonce: nil,
            flows: [], paymentID: nil, note: nil, caller: nil, approvers: [])
    }

    private func saved(at slot: Int64) -> ChainScope.Start {
        var state = ChainState(block: BlockMark(number: slot, time: SolanaModelNode.time(of: slot)))
        state.balances = [hot: Amount(1000), cold: Amount(1000)]
        return .after(state)
    }

    private func reader(of node: SolanaModelNode) -> SolanaHistory { SolanaHistory(call: { try node.answer($0, $1) }) }

    private func scope(of node: SolanaModelNode, from start: ChainScope.Start) async throws -> ChainScope {
        let chain = try #require(ChainName("solana"))
        let finalized = try await reader(of: node).finalized()
        return ChainScope(
            chain: chain, addresses: ["hot", "cold"], tokens: [], log: ChainLog(), start: start, until: nil,
            finalized: finalized)
    }

    private func read(
        _ node: SolanaModelNode, from start: ChainScope.Start, until: Int64? = nil, log: [LoggedTransaction] = []
    ) async throws -> ChainHistory {
        var asked = try await scope(of: node, from: start)
        asked.until = until
        for transaction in log { asked.log.add(transaction) }
        let history = try await reader(of: node).history(of: asked)
        #expect(history.gaps.stop?.sentence == nil)
        return history
    }

    private func ids(in history: ChainHistory) -> [String] { history.executions.map(\.id).sorted() }

    @Test("pruned blocks are given up once, and a later theft is read", arguments: [false, true])
    func pruning(limitsBySlots: Bool) async throws {
        var node = SolanaModelNode(transfers: [deposit(50, at: 200), payment(90, at: 700)], firstSlot: 500)
        node.limitsBySlots = limitsBySlots
        let first = try await read(node, from: saved(at: 100))
        #expect(first.gaps.lost.mapValues(\.number) == [hot: 499, cold: 499])
        #expect(first.gaps.unread.isEmpty)
        #expect(ids(in: first) == ["out 700"])
        node.transfers.append(payment(1, at: 1100))
        node.tip = 1200
        let second = try await read(node, from: .after(first.nextOpening(acknowledging: false)))
        #expect(second.gaps.holdings.isEmpty)
        #expect(ids(in: second) == ["out 1100"])
        #expect(second.closing.balances[hot] == Amount(959))
    }

    @Test("a hole is a gap even if a deposit in it equals a theft in it", arguments: [false, true])
    func hole(limitsBySlots: Bool) async throws {
        var node = SolanaModelNode(transfers: [payment(1, at: 150), deposit(50, at: 310), payment(50, at: 311)])
        (node.hole, node.limitsBySlots) = (300..<340, limitsBySlots)
        let history = try await read(node, from: saved(at: 100))
        #expect(history.gaps.lost[hot]?.number == 339)
        #expect(ids(in: history) == ["out 150"])
    }

    @Test("a hole that crosses either end of a past period is a gap", arguments: [Int64(290), 590])
    func holeAtAnEnd(start: Int64) async throws {
        let node = SolanaModelNode(hole: start..<start + 20)
        let history = try await read(
            node, from: .time(SolanaModelNode.time(of: 300)), until: SolanaModelNode.time(of: 600))
        #expect(history.gaps.lacksTransactions(of: hot))
    }

    @Test("a past period has the balances at its ends, whatever is missing outside it")
    func pastPeriod() async throws {
        let transfers = [deposit(5, at: 200), payment(7, at: 301), payment(11, at: 599), deposit(13, at: 600)]
        let node = SolanaModelNode(transfers: transfers, firstSlot: 280, hole: 700..<720)
        let history = try await read(
            node, from: .time(SolanaModelNode.time(of: 300)), until: SolanaModelNode.time(of: 600))
        #expect(history.gaps.holdings.isEmpty)
        #expect(ids(in: history) == ["out 301", "out 599"])
        #expect(history.opening.balances == [hot: Amount(1005), cold: Amount(1000)])
        #expect(history.closing.balances == [hot: Amount(987), cold: Amount(1000)])
    }

    @Test("an address whose history leaves out a theft and a larger deposit waits for the node, and no other does")
    func brokenLine() async throws {
        let transfers = [deposit(60, at: 310), payment(50, at: 311), payment(1, at: 400, from: "cold")]
        var node = SolanaModelNode(transfers: transfers, unindexed: 300..<340)
        let first = try await read(node, from: saved(at: 100))
        #expect(Array(first.gaps.unread.keys) == [hot])
        #expect(ids(in: first) == ["out 400"])
        (node.unindexed, node.tip) = (0..<0, 1100)
        let second = try await read(node, from: .after(first.nextOpening(acknowledging: false)))
        #expect(second.gaps.holdings.isEmpty)
        #expect(ids(in: second) == ["in 310", "out 311"])
    }

    @Test("without a saved balance, an earlier transaction or the log shows that a history's start is missing")
    func missingStart() async throws {
        var node = SolanaModelNode(transfers: [payment(50, at: 311), deposit(1, at: 400)], unindexed: 300..<340)
        let byLog = try await read(node, from: .block(250), log: [logged(at: 311)])
        #expect(Array(byLog.gaps.unread.keys) == [hot])
        node.transfers.insert(deposit(1, at: 50), at: 0)
        let byBalance = try await read(node, from: .block(250))
        #expect(Array(byBalance.gaps.unread.keys) == [hot])
        #expect(byBalance.opening.balances[hot] == nil)
    }

    @Test(
        "a logged payment that a history lacks is a gap, even beside an equal deposit", arguments: [Int64(100), 309])
    func equalDeposit(start: Int64) async throws {
        var node = SolanaModelNode(transfers: [deposit(50, at: 310), payment(50, at: 311)], unindexed: 300..<340)
        let signed = [logged(at: 311, signedAt: 305), logged(at: 400)]
        let first = try await read(node, from: saved(at: start), log: signed)
        #expect(Array(first.gaps.unread.keys) == [hot])
        (node.unindexed, node.tip) = (0..<0, 1100)
        let second = try await read(node, from: .after(first.nextOpening(acknowledging: false)), log: signed)
        #expect(second.gaps.holdings.isEmpty)
        #expect(ids(in: second) == ["in 310", "out 311"])
        let third = try await read(node, from: saved(at: 320), log: signed)
        #expect(third.gaps.holdings.isEmpty)
    }

    @Test("a call that fails for one address or transaction hides no other", arguments: ["hot", "in 200"])
    func failure(refused: String) async throws {
        var node = SolanaModelNode(transfers: [deposit(5, at: 200), payment(90, at: 700, from: "cold")])
        node.refused = JSONValue.string(refused)
        let history = try await read(node, from: saved(at: 100))
        #expect(Array(history.gaps.unread.keys) == [hot])
        #expect(ids(in: history) == ["out 700"])
    }

    @Test(
        "a backend that stays behind causes no gap",
        arguments: [
            "getEpochInfo", "getBlocksWithLimit", "getBlock", "getBlockTime", "getMultipleAccounts",
            "getSignaturesForAddress", "getTransaction",
        ])
    func lag(method: String) async throws {
        let transfers = [deposit(5, at: 200), payment(7, at: 990), deposit(1, at: 999)]
        let history = try await read(SolanaModelNode(transfers: transfers, lags: [method: 2]), from: saved(at: 100))
        #expect(history.gaps.holdings.isEmpty)
        #expect(ids(in: history) == ["in 200"])
        #expect(history.closing.balances[hot] == Amount(1005))
    }

    @Test("a run that starts on a backend behind the last run's stays where it is")
    func behindLastRun() async throws {
        let history = try await read(SolanaModelNode(), from: saved(at: 970))
        #expect(history.gaps.holdings.isEmpty)
        #expect(history.closing.block.number == 970)
    }

    @Test("a stranger's transaction with 96 accounts counts once, even if it's listed twice")
    func stranger() async throws {
        var gift = deposit(1, at: 200)
        gift.bystanders = 94
        let history = try await read(SolanaModelNode(transfers: [gift], repeatsEntries: true), from: saved(at: 100))
        #expect(history.gaps.holdings.isEmpty)
        let flows: [Flow] = history.executions.flatMap(\.flows)
        #expect(flows == [Flow(asset: Flow.coin, from: "customer", to: "hot", amount: Amount(1))])
    }

    @Test("an earlier attempt counts as unpaid only if the node has every block that could contain it")
    func earlierAttempt() async throws {
        let whole = SolanaModelNode(transfers: [payment(1, at: 800)], tip: 2000)
        let asked = try await scope(of: whole, from: saved(at: 1900))
        let paid = try await reader(of: whole).hasPaid(logged(at: 800), in: asked)
        let dropped = try await reader(of: whole).hasPaid(logged(at: 801), in: asked)
        #expect(paid && !dropped)
        var (holed, pruned) = (whole, whole)
        (holed.hole, pruned.firstSlot) = (790..<810, 900)
        for node in [holed, pruned] {
            do {
                _ = try await reader(of: node).hasPaid(logged(at: 800), in: asked)
                Issue.record("The node can't tell.")
            } catch let failure as ChainReader.Failure {
                #expect(failure.lacksState)
            }
        }
    }

    @Test("an earlier attempt without a status is found in its payer's history, or breaks it")
    func attemptWithoutStatus() async throws {
        var node = SolanaModelNode(transfers: [deposit(1, at: 50), payment(1, at: 800)], tip: 2000, hasStatuses: false)
        let asked = try await scope(of: node, from: saved(at: 1900))
        let paid = try await reader(of: node).hasPaid(logged(at: 800), in: asked)
        #expect(paid)
        node.unindexed = 800..<801
        do {
            _ = try await reader(of: node).hasPaid(logged(at: 800), in: asked)
            Issue.record("The node can't tell.")
        } catch let failure as ChainReader.Failure {
            #expect(failure.sentence.contains("all transactions of hot"))
        }
    }
}

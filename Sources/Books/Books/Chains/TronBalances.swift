// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Contract
import Intent
import NodeAccess

/// Reads the present balances on Tron, and works them back to the ends of a period.
struct TronBalances {
    private typealias Answer = (amount: Amount?, account: TronQueries.Account?)

    /// So many balances are read between two questions for the solid block.
    private static let groupSize = 16

    private let blocks: TronBlocks
    private let node: TronQueries
    private let scope: ChainScope
    private let last: BlockMark
    private(set) var accounts: [String: TronQueries.Account] = [:]
    private var readings: [Holding: [TronReading]] = [:]
    private var failures: [Holding: ChainReader.Failure] = [:]
    /// The highest solid block that the node has named.
    private var solid: Int64
    /// What has happened after the period: in solid blocks up to ``laterEnd``, and in those after it.
    private var later: [Execution] = []
    private var laterEnd: Int64
    private var unsettled: [Execution] = []

    init(node: TronQueries, blocks: TronBlocks, scope: ChainScope, last: BlockMark) {
        self.node = node
        self.blocks = blocks
        self.scope = scope
        self.last = last
        solid = scope.finalized.number
        laterEnd = last.number
    }

    // MARK: The present

    /// A balance that fails is only that holding's gap.
    mutating func read(_ holdings: [Holding]) async {
        var done = 0
        defer { scope.slices.endProgress() }
        do {
            var before = try await solidBlock()
            while done < holdings.count {
                scope.slices.progress("balances", done, of: holdings.count)
                let group = Array(holdings[done...].prefix(Self.groupSize))
                let answers = try await Self.answers(for: group, from: node, in: scope)
                let after = try await solidBlock()
                for (holding, answer) in zip(group, answers) { record(answer, of: holding, in: before...after) }
                done += group.count
                before = after
            }
        } catch {
            let failure = scope.failure(error)
            for holding in holdings[done...] { failures[holding] = failure }
        }
    }

    private mutating func solidBlock() async throws -> Int64 {
        let number = try await node.solidBlock().number
        guard number >= solid - TronReading.spread else { throw ChainReader.Failure.behind }
        solid = max(solid, number)
        return solid
    }

    /// Throws only for a rate limit that has outlasted the command's patience.
    private static func answers(
        for holdings: [Holding], from node: TronQueries, in scope: ChainScope
    ) async throws -> [Result<Answer, ChainReader.Failure>] {
        try await holdings.concurrentMap(width: SavedSlices.widthForAddresses) {
            holding -> Result<Answer, ChainReader.Failure> in
            do {
                let address = try scope.bytes(of: holding.address)
                guard holding.asset != Flow.coin else {
                    let account = try await node.account(address)
                    return .success((amount: account.balance, account: account))
                }
                let amount = try await node.balance(of: address, in: scope.bytes(of: holding.asset))
                return .success((amount: amount, account: nil))
            } catch {
                let failure = error as? ChainReader.Failure ?? .unreadable
                guard !failure.isRateLimit else { throw failure }
                return .failure(failure)
            }
        }
    }

    private mutating func record(
        _ result: Result<Answer, ChainReader.Failure>, of holding: Holding, in blocks: ClosedRange<Int64>
    ) {
        switch result {
        case .failure(let failure): failures[holding] = failure
        case .success(let answer):
            if let account = answer.account, account.createdAt != nil || accounts[holding.address] == nil {
                accounts[holding.address] = account
            }
            guard let amount = answer.amount else { return }
            readings[holding, default: []].append(TronReading(amount: amount, blocks: blocks))
        }
    }

    // MARK: The ends of the period

    /// Fills in the balances that the history lacks, or its gaps.
    ///
    /// - Parameter recent: what the period's last blocks have shown.
    mutating func complete(_ history: inout ChainHistory, recent: Result<[Execution], ChainReader.Failure>) async {
        var open = scope.holdings.filter { history.closing.balances[$0] == nil }
        for holding in open where readings[holding] == nil { history.gaps.closings[holding] = failures[holding] }
        open.removeAll { readings[$0] == nil }
        let (coins, tokens) = (open.filter { $0.asset == Flow.coin }, open.filter { $0.asset != Flow.coin })
        switch recent {
        case _ where scope.until != nil:
            // TRX that others have sent is in no list, so its balance can't go back far.
            for coin in coins where accounts[coin.address]?.exists(after: last) == false {
                history.closing.balances[coin] = .zero
            }
            await addClosings(of: tokens, to: &history, deposits: [])
        case .success(let deposits): await addClosings(of: open, to: &history, deposits: deposits)
        case .failure(let failure):
            for coin in coins { history.gaps.closings[coin] = failure }
            await addClosings(of: tokens, to: &history, deposits: [])
        }
        addOpenings(to: &history)
    }

    private mutating func addClosings(
        of holdings: [Holding], to history: inout ChainHistory, deposits: [Execution]
    ) async {
        guard !holdings.isEmpty else { return }
        let period = history.executions + deposits
        let expected = expectedClosings(of: history, after: period)
        let hasCoins = holdings.contains { $0.asset == Flow.coin }
        do {
            try await readLaterBlocks(withCoins: hasCoins)
            let first = candidates(for: holdings, after: period)
            let uncertain = holdings.filter { holding in
                !TronReading.isCertain(
                    first[holding]?.first ?? [:], expected: expected[holding], allowsSurplus: holding.asset == Flow.coin
                )
            }
            if !uncertain.isEmpty {
                for _ in 1..<TronQueries.tries { await read(uncertain) }
                try await readLaterBlocks(withCoins: hasCoins)
            }
        } catch {
            let failure = scope.failure(error)
            for holding in holdings { history.gaps.closings[holding] = failure }
            return
        }
        for (holding, all) in candidates(for: holdings, after: period) {
            if let balance = TronReading.balance(among: all, expected: expected[holding]) {
                history.closing.balances[holding] = balance
            } else {
                history.gaps.closings[holding] = .lacks("all transfers after block \(last.number)")
            }
        }
    }

    private func expectedClosings(of history: ChainHistory, after period: [Execution]) -> [Holding: Amount] {
        let turnovers = Turnover.all(in: period, of: scope.addresses, after: history.opening)
        var expected: [Holding: Amount] = [:]
        for holding in scope.holdings where history.gaps.lost[holding] == nil {
            guard let opening = history.opening.balances[holding] else { continue }
            let turnover = turnovers[holding] ?? Turnover()
            expected[holding] = (opening + turnover.incoming).reduced(by: turnover.outgoing)
        }
        return expected
    }

    private func candidates(for holdings: [Holding], after period: [Execution]) -> [Holding: [[Amount: Int64]]] {
        var moves: [Holding: [TronReading.Move]] = [:]
        for execution in period + later + unsettled where execution.block > last.number - TronReading.spread {
            for (holding, turnover) in Turnover.all(in: [execution], of: scope.addresses) {
                moves[holding, default: []].append(
                    TronReading.Move(block: execution.block, incoming: turnover.incoming, outgoing: turnover.outgoing))
            }
        }
        var all: [Holding: [[Amount: Int64]]] = [:]
        for holding in holdings {
            all[holding] = readings[holding]?.map { $0.candidates(after: last.number, moves[holding] ?? []) }
        }
        return all
    }

    private func addOpenings(to history: inout ChainHistory) {
        let turnovers = Turnover.all(in: history.executions, of: scope.addresses, after: history.opening)
        for holding in scope.holdings where history.opening.balances[holding] == nil {
            if holding.asset == Flow.coin {
                guard let account = accounts[holding.address] else {
                    history.gaps.openings[holding] = failures[holding]
                    continue
                }
                // A block that the node has pruned has no time.
                let start = history.opening.position(of: holding)
                guard start.time > 0 || start.number == 0, !account.exists(after: start) else { continue }
                history.opening.balances[holding] = .zero
            } else if let closing = history.closing.balances[holding], history.gaps.lost[holding] == nil {
                let turnover = turnovers[holding] ?? Turnover()
                history.opening.balances[holding] = (closing + turnover.outgoing).reduced(by: turnover.incoming)
            } else {
                history.gaps.openings[holding] = history.gaps.closings[holding]
            }
        }
    }

    // MARK: After the period

    /// Reads on through the last block that a reading may be from. The next run judges those blocks.
    private mutating func readLaterBlocks(withCoins: Bool) async throws {
        guard !withCoins || solid - last.number <= TronBlocks.mostInRun else {
            throw ChainReader.Failure.lacksState(of: "block \(last.number)")
        }
        let head = try await node.newestBlock().number
        let settled = try await executions(after: laterEnd, through: solid, withCoins: withCoins, in: scope)
        later += settled
        laterEnd = solid
        // A reorg can change these, so they aren't saved.
        var unsaved = scope
        unsaved.slices = SavedSlices()
        let top = TronReading.lastBlock(solid: solid, head: head)
        unsettled = try await executions(after: solid, through: top, withCoins: withCoins, in: unsaved)
    }

    private func executions(
        after first: Int64, through end: Int64, withCoins: Bool, in scope: ChainScope
    ) async throws -> [Execution] {
        var found: [Execution] = []
        let (node, solid) = (self.node, self.solid)
        try await TransferEvents(scope: scope) { try await node.logs($0, through: solid) }
            .scan(after: first, through: end) { found.append(Execution(id: "", block: $0.block, flows: [$0.flow])) }
        guard withCoins else { return found }
        let coins = try await blocks.entries(after: first, through: end).concurrentMap { entry -> Execution in
            var execution = entry.execution
            guard entry.signer != nil else { return execution }
            guard let receipt = try await node.receipt(of: entry.id) else {
                throw ChainReader.Failure.lacks("the receipt of \(entry.id)")
            }
            execution.fee = try receipt["fee"]?.amount() ?? .zero
            return execution
        }
        return found + coins
    }
}

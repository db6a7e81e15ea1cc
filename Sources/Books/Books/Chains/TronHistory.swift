// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Intent
import NodeAccess

/// Reads Tron. Tokens have `Transfer` events, but only whole blocks show what a key has signed.
struct TronHistory: HistoryReader {
    /// No block follows its parent sooner.
    private static let blockTime: Int64 = 3000

    let queries: TronQueries

    func finalized() async throws -> BlockMark { try await queries.solidBlock() }

    func history(of scope: ChainScope) async throws -> ChainHistory {
        let node = await queries.preferringFullNode(having: scope.finalized)
        let blocks = try TronBlocks(node: node, scope: scope)
        var history = try await scope.emptyHistory(block: node.blockMark)
        let known = history.closing.balances
        var balances = TronBalances(node: node, blocks: blocks, scope: scope, last: history.closing.block)
        // An account also tells whether its key has been used.
        await balances.read(scope.holdings.filter { $0.asset == Flow.coin || known[$0] == nil })
        var first = history.opening.earliest.number
        do {
            first = try await history.giveUpPrunedBlocks(
                after: first, in: scope, block: node.blockMark, has: blocks.hasHistory)
        } catch {
            // The newer blocks may still show a theft.
            history.gaps.stop = scope.failure(error)
        }
        let transactions = TronTransactions(node: node, blocks: blocks, scope: scope, first: first)
        let deposits = await transactions.add(to: &history, accounts: balances.accounts)
        if history.gaps.stop == nil { await balances.complete(&history, recent: deposits) }
        return history
    }

    func hasPaid(_ transaction: LoggedTransaction, in scope: ChainScope) async throws -> Bool {
        guard let id = transaction.id else { return false }
        if let receipt = try await queries.receipt(of: id) { return try TronQueries.hasSucceeded(receipt) }
        // Missed slots only make this block older.
        let age = max(0, scope.finalized.time - transaction.time + Permissions.clockSkew)
        let earlier = max(1, scope.finalized.number - age / Self.blockTime)
        guard try await TronBlocks(node: queries, scope: scope).hasHistory(from: earlier) else {
            throw ChainReader.Failure.lacksHistory("block \(earlier)")
        }
        return false
    }
}

extension TronHistory {
    init(node: ChainReader) {
        self.init(queries: TronQueries(post: { request, path in try await node.post(request, to: path) }))
    }
}

extension TronHistory: CoinTransferReader {
    func coinTransfers(
        to addresses: Set<String>, in blocks: ClosedRange<Int64>, of scope: ChainScope
    ) async throws -> [Execution] {
        let entries = try await TronBlocks(node: queries, scope: scope)
            .entries(after: blocks.lowerBound - 1, through: blocks.upperBound)
        return entries.filter { entry in
            entry.signer == nil && entry.flows.contains { addresses.contains($0.to ?? "") }
        }.map(\.execution)
    }
}

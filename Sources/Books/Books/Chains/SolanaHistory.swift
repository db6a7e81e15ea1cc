// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Contract
import NodeAccess
import TextFormats

/// Reads Solana: the history of each address, and of its associated token accounts.
struct SolanaHistory: HistoryReader {
    /// A period ends this many slots before the finalized one, which a provider's other backends may not have yet.
    private static let margin: Int64 = 32
    /// In milliseconds. A blockhash expires after 150 blocks.
    static let longestLife: Int64 = 120_000

    private let calls: SolanaQueries

    init(call: @escaping SolanaQueries.Call) { calls = SolanaQueries(call: call) }

    func finalized() async throws -> BlockMark {
        let earliest = max(0, try await calls.finalizedSlot() - Self.margin)
        let slot = try await calls.firstBlock(from: earliest, reaching: earliest)
        return try await BlockMark(number: slot, time: calls.time(ofBlockIn: slot))
    }

    func history(of given: ChainScope) async throws -> ChainHistory {
        var scope = given
        // The run before may have asked a backend that was ahead.
        if let saved = scope.earlier?.block, (1...Self.margin).contains(saved.number - scope.finalized.number) {
            scope.finalized = saved
        }
        var history = try await emptyHistory(of: scope)
        do {
            try await read(scope, into: &history)
        } catch {
            history.gaps.stop = scope.failure(error)
        }
        return history
    }

    private func read(_ scope: ChainScope, into history: inout ChainHistory) async throws {
        history.derivesIncomingCoins = false
        let holdings = try await SolanaAccounts.holdings(of: scope, calls, gaps: &history.gaps)
        let accounts = SolanaAccounts(holdings, in: scope, period: history, calls: calls)
        defer { history.executions = accounts.executions }
        let lines = try await accounts.lines()
        // This comes after the histories, because the node may prune in between.
        let missing = try await missingSlots(in: history, scope)
        if let last = missing.last {
            let slot = min(last.upperBound, history.closing.block.number)
            history.giveUp(through: try await mark(of: slot, scope), in: scope)
        }
        for line in lines { line.add(to: &history, missing: missing) }
    }

    func hasPaid(_ transaction: LoggedTransaction, in scope: ChainScope) async throws -> Bool {
        guard let id = transaction.id else { throw ChainReader.Failure.lacksHistory("a transaction without its ID") }
        if let status = try await calls.statuses(of: [id])[0] { return status.succeeded }
        // Agave has no status if its archive fails either. But a fee was paid, which the payer's books would show.
        let lifetime = ChainScope(
            chain: scope.chain, addresses: [transaction.payer], tokens: [], log: ChainLog(),
            start: .time(transaction.time - Permissions.clockSkew),
            until: transaction.time + Permissions.clockSkew + Self.longestLife, finalized: scope.finalized)
        let books = try await history(of: lifetime)
        if let mined = books.executions.first(where: { $0.id == id }) { return mined.succeeded }
        guard books.gaps.lost.isEmpty else {
            throw ChainReader.Failure.lacksHistory("all the blocks that could contain \(id)")
        }
        if let failure = books.gaps.stop ?? books.gaps.unread.values.first { throw failure }
        return false
    }

    // MARK: Blocks

    private func emptyHistory(of scope: ChainScope) async throws -> ChainHistory {
        let first = try await calls.firstAvailableSlot()
        return try await scope.emptyHistory { slot in
            guard slot >= first else { throw ChainReader.Failure.lacksHistory("the slots before \(first)") }
            return try await mark(of: slot, scope)
        }
    }

    /// A slot without a block gets the time of the next one.
    private func mark(of slot: Int64, _ scope: ChainScope) async throws -> BlockMark {
        let next = try await calls.firstBlock(from: slot, reaching: scope.finalized.number)
        return try await BlockMark(number: slot, time: calls.time(ofBlockIn: next))
    }

    /// A deposit and an equal theft in missing blocks break no line of balances, so the blocks are checked too.
    private func missingSlots(in history: ChainHistory, _ scope: ChainScope) async throws -> [ClosedRange<Int64>] {
        // No one knows the time of a missing block, so one right after a past period may belong to it.
        let last = min(history.closing.block.number + 1, scope.finalized.number)
        return try await calls.missingSlots(
            after: history.opening.earliest.number, through: last, reaching: scope.finalized.number)
    }
}

extension SolanaHistory {
    init(node: ChainReader) { self.init(call: { try await node.call($0, with: $1) }) }
}

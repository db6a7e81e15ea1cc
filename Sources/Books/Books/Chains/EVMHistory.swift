// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Contract
import NodeAccess
import TextFormats

/// Reads an EVM chain. Coins leave an address only with its nonces, and tokens only with `Transfer` events.
struct EVMHistory: HistoryReader {
    /// The portals of OP Mainnet and Base on Ethereum, by chain ID.
    static let portals = [
        "10": "0xbEb5Fc579115071764c7423A4f12eDde41f106Ed", "8453": "0x49048044D57e1C92A77f79988d21Fa8fAF74E97e",
    ]
    /// A rollup must include a deposit within this time.
    static let sequencingWindow: Int64 = 12 * 3_600_000

    let queries: EVMQueries

    init(call: @escaping EVMQueries.Call) { queries = EVMQueries(call: call) }

    func finalized() async throws -> BlockMark {
        guard let block = try await queries.finalized() else { throw ChainReader.Failure.lacks("a finalized block") }
        return block
    }

    func history(of scope: ChainScope) async throws -> ChainHistory {
        var history = try await scope.emptyHistory(block: queries.blockMark)
        do {
            try await read(into: &history, in: scope)
        } catch {
            history.gaps.stop = history.gaps.stop ?? scope.failure(error)
        }
        return history
    }

    /// A null receipt proves nothing, because nodes prune them. The receipt of another use of the nonce does.
    func hasPaid(_ transaction: LoggedTransaction, in scope: ChainScope) async throws -> Bool {
        let rivals = scope.log.transactions.filter { $0.payer == transaction.payer && $0.nonce == transaction.nonce }
        for id in rivals.compactMap(\.id) {
            guard let receipt = try await queries.receipt(of: id) else { continue }
            let succeeded = try receipt.required("status").whole() == 1
            return succeeded && id == transaction.id
        }
        throw ChainReader.Failure.lacksHistory("a receipt for its nonce")
    }

    /// The nonces and the events each show thefts by themselves, so a failure of one doesn't keep the other unread.
    private func read(into history: inout ChainHistory, in scope: ChainScope) async throws {
        let (states, saved) = (EVMStates(scope: scope, call: queries.call), history)
        let events = TransferEvents(scope: scope, getLogs: queries.getLogs)
        let transactions = EVMTransactions(events: events, call: queries.call)
        try await states.addEnds(to: &history)
        try await states.addCode(to: &history, saved: saved)
        let (earliest, last) = (history.opening.earliest.number, history.closing.block.number)
        var first: Int64?
        do {
            first = try await history.giveUpPrunedBlocks(after: earliest, in: scope, block: queries.blockMark) {
                try await queries.hasReceipts(from: $0, through: last)
            }
        } catch {
            history.gaps.stop = scope.failure(error)
        }
        try await transactions.add(to: &history)
        guard let first else { return }
        try await addEvents(to: &history, after: max(first, saved.opening.block.number), events)
        try await history.addTimes(queries.blockMark, in: scope)
        try await history.addEarlierTransfers(events, id: { "0x" + Hex.encode($0) }, block: queries.blockMark)
        try await history.addEarlierApprovals(in: scope) { id, payer in
            try await transactions.execution(id, by: payer, nonce: 0, coins: [])
        }
    }

    private func addEvents(to history: inout ChainHistory, after first: Int64, _ events: TransferEvents) async throws {
        let last = history.closing.block.number
        var merger = EventMerger(exchange(&history.executions, with: []), after: first)
        defer { history.executions = merger.executions }
        try await events.scan(after: first, through: last) { merger.add($0, id: "0x" + Hex.encode($0.transaction)) }
        try merger.requireAllEvents(in: events.scope)
    }
}

extension EVMHistory {
    init(node: ChainReader) { self.init { try await node.call($0, with: $1) } }
}

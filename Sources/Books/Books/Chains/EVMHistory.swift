// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeAccess
import TextFormats

/// Reads an EVM chain. Coins leave an address only with its nonces, and tokens only with `Transfer` events.
struct EVMHistory: HistoryReader {
    /// Calls a method of JSON-RPC with one or two parameters.
    typealias Call = @Sendable (String, [JSONValue]) async throws -> JSONNode?

    /// The portals of OP Mainnet and Base on Ethereum, by chain ID.
    static let portals = [
        "10": "0xbEb5Fc579115071764c7423A4f12eDde41f106Ed", "8453": "0x49048044D57e1C92A77f79988d21Fa8fAF74E97e",
    ]
    /// A rollup must include a deposit within this time.
    static let sequencingWindow: Int64 = 12 * 3_600_000
    /// How many blocks may be empty before the first receipt.
    private static let mostProbes: Int64 = 128

    let call: Call
    /// ``TransferEvents`` repeats a call itself, with fewer blocks.
    private let getLogs: @Sendable (JSONValue) async throws -> JSONNode?

    init(call: @escaping Call) {
        self.call = { method, parameters in
            try await ChainReader.Failure.retrying { try await call(method, parameters) }
        }
        getLogs = { try await call("eth_getLogs", [$0]) }
    }

    func finalized() async throws -> BlockMark {
        try await header("finalized", orElse: .lacks("a finalized block"))
    }

    func history(of scope: ChainScope) async throws -> ChainHistory {
        var history = try await scope.emptyHistory(block: block)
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
            guard let receipt = try await insisting("eth_getTransactionReceipt", [.string(id)]) else { continue }
            let succeeded = try receipt.object().required("status").whole() == 1
            return succeeded && id == transaction.id
        }
        throw ChainReader.Failure.lacksHistory("a receipt for its nonce")
    }

    /// The nonces and the events each show thefts by themselves, so a failure of one doesn't keep the other unread.
    private func read(into history: inout ChainHistory, in scope: ChainScope) async throws {
        let (states, saved) = (EVMStates(scope: scope, call: call), history)
        let events = TransferEvents(scope: scope, getLogs: getLogs)
        let transactions = EVMTransactions(events: events, call: call)
        try await states.addEnds(to: &history)
        try await states.addCode(to: &history, saved: saved)
        let (earliest, last) = (history.opening.earliest.number, history.closing.block.number)
        var first: Int64?
        do {
            first = try await history.giveUpPrunedBlocks(after: earliest, in: scope, block: block) {
                try await hasReceipts(from: $0, through: last)
            }
        } catch {
            history.gaps.stop = scope.failure(error)
        }
        try await transactions.add(to: &history)
        guard let first else { return }
        try await addEvents(to: &history, after: max(first, saved.opening.block.number), events)
        try await history.addTimes(block, in: scope)
        try await history.addEarlierTransfers(events, id: { "0x" + Hex.encode($0) }, block: block)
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

    // MARK: Blocks

    /// Behind a load balancer, a result can be missing once or twice.
    private func insisting(_ method: String, _ parameters: [JSONValue]) async throws -> JSONNode? {
        for _ in 0..<3 {
            if let result = try await call(method, parameters) { return result }
        }
        return nil
    }

    @Sendable private func block(_ number: Int64) async throws -> BlockMark {
        try await header(.quantity(number), orElse: .lacksHistory("block \(number)"))
    }

    private func header(_ tag: JSONValue, orElse failure: ChainReader.Failure) async throws -> BlockMark {
        guard let header = try await insisting("eth_getBlockByNumber", [tag, false])?.object() else { throw failure }
        return try BlockMark(
            number: header.required("number").whole(), time: 1000 * header.required("timestamp").whole())
    }

    /// A node can leave out the events of pruned blocks without an error. So it must have their first receipt.
    private func hasReceipts(from first: Int64, through last: Int64) async throws -> Bool {
        for number in stride(from: first, through: min(last, first + Self.mostProbes), by: 1) {
            do {
                guard let block = try await insisting("eth_getBlockByNumber", [.quantity(number), false]) else {
                    return false
                }
                guard let id = try block.object().required("transactions").list().first?.string() else { continue }
                return try await insisting("eth_getTransactionReceipt", [.string(id)]) != nil
            } catch let failure as ChainReader.Failure where failure.isRefusal && !failure.isRateLimit {
                // Any other refusal concerns one block or one transaction, and says nothing about pruning.
                if failure.lacksState { return false }
            }
        }
        return true
    }
}

extension EVMHistory {
    init(node: ChainReader) {
        self.init { method, parameters in
            guard parameters.count > 1 else { return try await node.call(method, parameters[0]) }
            return try await node.call(method, parameters[0], parameters[1])
        }
    }
}

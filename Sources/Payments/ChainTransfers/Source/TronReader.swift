// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import NodeAccess
import TextFormats

/// Reads one Tron node.
struct TronReader: EventReader {
    /// What a reading says about the balance at a block: each amount, and how far the node was off if it's that one.
    private typealias Candidates = [Amount: Int64]

    private static let jsonRPCCure =
        "Set node.jsonrpc.httpFullNodeEnable = true in java-tron's configuration. JSON-RPC has its own port, 8545, so "
        + "route /jsonrpc to it. See docs/operating/nodes.md."

    let chain: ChainName
    let memory: EventMemory
    /// Six minutes. The check doubles the calls of a round.
    let span: Int64 = 120
    private let queries: TronQueries

    init(_ queries: TronQueries, on chain: ChainName) {
        self.queries = queries
        self.chain = chain
        memory = EventMemory(on: chain)
    }

    static func block(_ fields: JSONBody) throws -> FinalBlock {
        let mark = try TronQueries.mark(of: fields)
        return try FinalBlock(number: mark.number, hash: fields.required("blockID").hex(count: 32), time: mark.time)
    }

    func finalBlock() async throws -> FinalBlock { try await Self.block(queries.head()) }

    func block(_ number: Int64) async throws -> FinalBlock { try await Self.block(queries.block(number: number)) }

    // MARK: Events

    func logs(_ filter: JSONValue, reaching block: Int64?) async throws -> JSONNode? {
        try await queries.logs(filter, through: block)
    }

    func hasHistory(in blocks: ClosedRange<Int64>) async throws -> Bool {
        try await queries.hasHistory(from: blocks.lowerBound, through: blocks.upperBound)
    }

    func receipt(of transaction: [UInt8]) async throws -> (block: BlockMark, logs: [JSONNode])? {
        guard let receipt = try await queries.receipt(of: Hex.encode(transaction)) else { return nil }
        guard try receipt.required("id").hex() == transaction else { throw ChainReader.Failure.unreadable }
        let block = try BlockMark(
            number: receipt.required("blockNumber").whole(), time: receipt.required("blockTimeStamp").whole())
        guard try TronQueries.hasSucceeded(receipt) else { return (block, []) }
        return (block, try receipt["log"]?.list() ?? [])
    }

    // MARK: Balances

    private func balance(of holding: TokenHolding, isSolid: Bool) async throws -> Amount {
        let found = try await queries.balance(of: holding.address.bytes, in: holding.token.bytes, isSolid: isSolid)
        guard let found else { throw ChainReader.Failure.noBalance(in: holding.token) }
        return found
    }

    func newestBalance(of holding: TokenHolding) async throws -> Amount {
        try await balance(of: holding, isSolid: false)
    }

    /// A balance with a transfer near its reading depends on which backend has answered, so it is read three times.
    func balances(of holdings: [TokenHolding], at block: Int64) async throws -> [ChainReading<BlockBalance>] {
        var found = try await candidates(of: holdings, at: block, readings: 1)
        let doubtful = holdings.indices.filter { (try? found[$0].get().first?.count) ?? 0 > 1 }
        if !doubtful.isEmpty {
            let more = await ReadFailure.catching {
                try await candidates(of: doubtful.map { holdings[$0] }, at: block, readings: 2)
            }
            for (turn, place) in doubtful.enumerated() {
                found[place] = found[place].flatMap { first in more.flatMap { $0[turn] }.map { first + $0 } }
            }
        }
        return found.map { readings in
            readings.flatMap { all -> ChainReading<BlockBalance> in
                guard let amount = TronReading.agreedBalance(among: all) else { return .failure(.lagging) }
                return .success(BlockBalance(block: block, amount: amount))
            }
        }
    }

    private func candidates(
        of holdings: [TokenHolding], at block: Int64, readings count: Int
    ) async throws -> [ChainReading<[Candidates]>] {
        let before = try await queries.solidBlock().number
        var passes: [[ChainReading<Amount>]] = []
        for _ in 0..<count { passes.append(await holdings.readings { try await balance(of: $0, isSolid: true) }) }
        let after = try await queries.solidBlock().number
        let blocks = min(before, after)...max(before, after)
        let head = try await queries.fullNode.newestBlock().number
        let settled = max(block, blocks.upperBound)
        let near = try await moves(
            of: holdings, after: max(0, min(block, blocks.lowerBound - TronReading.spread)),
            through: max(settled, TronReading.lastBlock(solid: blocks.upperBound, head: head)), reaching: settled)
        return holdings.indices.map { place -> ChainReading<[Candidates]> in
            Result { () throws(ReadFailure) -> [Candidates] in
                let moves = try near[place].get()
                var all: [Candidates] = []
                for pass in passes {
                    all.append(
                        TronReading(amount: try pass[place].get(), blocks: blocks).candidates(after: block, moves))
                }
                return all
            }
        }
    }

    func trials(of tokens: [Address], at block: Int64) -> [SourceTrial] {
        [
            SourceTrial("eth_getLogs at /jsonrpc", cure: Self.jsonRPCCure) {
                try await tryEvents(of: tokens, at: block)
            },
            SourceTrial(
                "walletsolidity/triggerconstantcontract",
                cure: "Set vm.supportConstant = true in java-tron's configuration."
            ) {
                let stranger = EventScanner.stranger()
                _ = try await queries.balance(of: stranger, in: tokens.first?.bytes ?? stranger)
            },
            SourceTrial(
                "walletsolidity/gettransactioninfobyid",
                cure:
                    #"Set storage.transHistory.switch = "on" and node.openHistoryQueryWhenLiteFN = true in java-tron."#
            ) { try await tryReceipts(at: block) },
        ]
    }
}

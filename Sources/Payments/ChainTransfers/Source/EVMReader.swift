// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import NodeAccess
import SignerAPI
import Synchronization
import TextFormats

/// Reads one node of an EVM chain.
final class EVMReader: EventReader {
    let chain: ChainName
    let memory: EventMemory
    let span: Int64 = 1
    private let queries: EVMQueries
    private let depth: Int64?
    /// Only with a depth. It saves a refusal in each round.
    private let lacksTag = Mutex(false)

    init(_ queries: EVMQueries, on chain: ChainName, depth: Int64?) {
        self.queries = queries
        self.chain = chain
        self.depth = depth
        memory = EventMemory(on: chain)
    }

    // MARK: Blocks

    static func block(_ fields: JSONBody) throws -> FinalBlock {
        let mark = try EVMQueries.mark(of: fields)
        return try FinalBlock(number: mark.number, hash: fields.required("hash").hex(count: 32), time: mark.time)
    }

    func finalBlock() async throws -> FinalBlock {
        if !lacksTag.withLock({ $0 }), let tagged = try await taggedBlock() { return tagged }
        guard let depth else {
            var failure = ChainReader.Failure(
                "The node reports no finalized block. Wait for it to sync, or if this chain has none, pass "
                    + "--deposits-depth \(chain.word)=N with a number of blocks that no reorg reaches.")
            failure.isRefusal = true
            throw failure
        }
        lacksTag.withLock { $0 = true }
        return try await block(max(0, head().number - depth))
    }

    private func taggedBlock() async throws -> FinalBlock? {
        do {
            return try await queries.block("finalized").map(Self.block)
        } catch let failure as ChainReader.Failure where failure.isRefusal {
            guard NodeReply.lacksFinalizedTag(code: failure.code, message: failure.sentence) else { throw failure }
            return nil
        }
    }

    private func head() async throws -> FinalBlock {
        guard let block = try await queries.block("latest") else { throw ChainReader.Failure.lacks("its newest block") }
        return try Self.block(block)
    }

    func block(_ number: Int64) async throws -> FinalBlock { try await Self.block(queries.block(number: number)) }

    // MARK: Events

    /// A backend that lags must not make the pages smaller, so the same blocks are asked for again.
    func logs(_ filter: JSONValue, reaching _: Int64?) async throws -> JSONNode? {
        for _ in 0..<2 {
            do {
                return try await queries.getLogs(filter)
            } catch let failure as ChainReader.Failure where failure.lacksState {
                continue
            }
        }
        return try await queries.getLogs(filter)
    }

    func hasHistory(in blocks: ClosedRange<Int64>) async throws -> Bool {
        try await queries.hasReceipts(from: blocks.lowerBound, through: blocks.upperBound)
    }

    func receipt(of transaction: [UInt8]) async throws -> (block: BlockMark, logs: [JSONNode])? {
        guard let receipt = try await queries.receipt(of: "0x" + Hex.encode(transaction)) else { return nil }
        guard try receipt.required("transactionHash").hex() == transaction else { throw ChainReader.Failure.unreadable }
        guard let number = try receipt["blockNumber"]?.whole() else { throw ReadFailure.lagging }
        let block = try await self.block(number)
        // A node can keep a receipt from before a reorg.
        guard try receipt.required("blockHash").hex() == block.hash else { throw ReadFailure.lagging }
        let succeeded = try receipt.required("status").whole() == 1
        return (BlockMark(number: number, time: block.time), succeeded ? try receipt.required("logs").list() : [])
    }

    // MARK: Balances

    private func balance(of holding: TokenHolding, at block: JSONValue) async throws -> Amount {
        let found = try await EVMQueries.balance(of: holding.address.bytes, in: holding.token.description, at: block) {
            try await queries.call("eth_call", $0)
        }
        guard let found else { throw ChainReader.Failure.noBalance(in: holding.token) }
        return found
    }

    func newestBalance(of holding: TokenHolding) async throws -> Amount { try await balance(of: holding, at: "latest") }

    func balances(of holdings: [TokenHolding], at block: Int64) async throws -> [ChainReading<BlockBalance>] {
        var amounts = await holdings.readings { try await self.balance(of: $0, at: .quantity(block)) }
        let stateless = holdings.indices.filter { amounts[$0].unread?.failure?.lacksState == true }
        if !stateless.isEmpty {
            let undone = await ReadFailure.catching {
                try await self.undoing(to: block, stateless.map { holdings[$0] })
            }
            for (turn, place) in stateless.enumerated() { amounts[place] = undone.flatMap { $0[turn] } }
        }
        return amounts.map { reading in reading.map { BlockBalance(block: block, amount: $0) } }
    }

    /// geth keeps 128 states, which don't reach a rollup's final block. So this undoes the events after that block.
    private func undoing(to block: Int64, _ holdings: [TokenHolding]) async throws -> [ChainReading<Amount>] {
        let top = try await head()
        guard top.number >= block else { throw ReadFailure.lagging }
        let newest = await holdings.readings { try await self.balance(of: $0, at: .quantity(top.number)) }
        let later = try await moves(of: holdings, after: block, through: top.number, reaching: top.number)
        // After a reorg, the balances and the events may be from different blocks.
        guard try await self.block(top.number).hash == top.hash else { throw ReadFailure.lagging }
        return zip(newest, later).map { amount, moves -> ChainReading<Amount> in
            amount.flatMap { newest in moves.flatMap { Self.balance(before: $0, leaving: newest) } }
        }
    }

    private static func balance(before moves: [BlockMove], leaving newest: Amount) -> ChainReading<Amount> {
        let credit = moves.reduce(newest) { $0 + $1.outgoing }
        let debit = moves.reduce(Amount.zero) { $0 + $1.incoming }
        guard credit >= debit else { return .failure(.failed(.lacks("all transfers after its final block"))) }
        return .success(credit.reduced(by: debit))
    }

    func trials(of tokens: [Address], at block: Int64) -> [SourceTrial] {
        let stranger = chain.address(EventScanner.stranger())
        let holding = TokenHolding(chain: chain, address: stranger, token: tokens.first ?? stranger)
        return [
            SourceTrial("eth_getLogs for \(PageSize.fewestAddresses) addresses") {
                try await self.tryEvents(of: tokens, at: block)
            },
            SourceTrial("eth_call") { _ = try await self.balances(of: [holding], at: block)[0].get() },
            SourceTrial("eth_getTransactionReceipt") { try await self.tryReceipts(at: block) },
        ]
    }
}

extension ChainReader.Failure {
    static func noBalance(in token: Address) -> Self {
        var failure = Self("The contract \(token) doesn't report a balance. Check that the rules name a token.")
        failure.isRefusal = true
        return failure
    }
}

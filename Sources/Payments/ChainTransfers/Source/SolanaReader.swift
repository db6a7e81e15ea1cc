// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import Intent
import Networks
import NodeAccess
import Synchronization

/// Reads one Solana node. A holding is its owner's associated token account, and a transfer is a change of its balance.
final class SolanaReader: FamilyReader {
    /// Each signature costs a call for its transaction.
    private static let signaturesInPage = 25
    /// Agave's code for a pruned block.
    private static let prunedCode = -32001

    private let queries: SolanaQueries
    private let chain: ChainName
    private let programs = Mutex<[Address: SolanaProgram]>([:])

    init(_ queries: SolanaQueries, on chain: ChainName) {
        self.queries = queries
        self.chain = chain
    }

    func finalBlock() async throws -> FinalBlock {
        let block = try await queries.finalized()
        return FinalBlock(number: block.number, hash: [], time: block.time)
    }

    func block(_ number: Int64) async throws -> FinalBlock {
        do {
            return try await FinalBlock(number: number, hash: [], time: queries.time(ofBlockIn: number))
        } catch let failure as ChainReader.Failure where failure.code == Self.prunedCode {
            throw ReadFailure.pruned
        }
    }

    func scan(
        _: [Address], to _: AddressFilter, from _: AddressFilter, in blocks: ClosedRange<Int64>
    ) async throws -> TransferScan {
        TransferScan(through: blocks.upperBound, transfers: [])
    }

    // MARK: Accounts

    private func program(of mint: Address) async throws -> SolanaProgram {
        if let known = programs.withLock({ $0[mint] }) { return known }
        guard let program = try await queries.accounts([mint.description], reaching: 0)[0].tokenProgram else {
            throw ChainReader.Failure.noBalance(in: mint)
        }
        programs.withLock { $0[mint] = program }
        return program
    }

    private func key(of holding: TokenHolding, under program: SolanaProgram) throws -> String {
        guard let key = program.associatedAccount(of: holding.address.bytes, mint: holding.token.bytes) else {
            throw ChainReader.Failure.noBalance(in: holding.token)
        }
        return chain.address(key).description
    }

    private func key(of holding: TokenHolding) async throws -> String {
        try await key(of: holding, under: program(of: holding.token))
    }

    /// Anyone can send SOL to the address of an account that doesn't exist yet.
    private static func tokens(in account: SolanaQueries.Account) -> Amount {
        account.tokenProgram == nil ? .zero : account.tokens
    }

    func balances(of holdings: [TokenHolding], at block: Int64) async throws -> [ChainReading<BlockBalance>] {
        var mints: [Address: ChainReading<SolanaProgram>] = [:]
        var keys: [ChainReading<String>] = []
        for holding in holdings {
            if mints[holding.token] == nil {
                mints[holding.token] = await ReadFailure.catching { try await program(of: holding.token) }
            }
            guard let program = mints[holding.token] else { continue }
            keys.append(await ReadFailure.catching { try key(of: holding, under: program.get()) })
        }
        let known = keys.compactMap { try? $0.get() }
        var accounts = known.isEmpty ? [] : try await queries.accounts(known, reaching: block)[...]
        return keys.map { key in
            key.flatMap { _ -> ChainReading<BlockBalance> in
                guard let account = accounts.popFirst() else { return .failure(.failed(.unreadable)) }
                return .success(BlockBalance(block: account.slot, amount: Self.tokens(in: account)))
            }
        }
    }

    func newestBalance(of holding: TokenHolding) async throws -> Amount {
        try await Self.tokens(in: queries.newestAccount(key(of: holding)))
    }

    // MARK: Transactions

    /// The cursor is the slot and the signature of the last transaction that was listed.
    func history(of holding: TokenHolding, in blocks: ClosedRange<Int64>, cursor: String?) async throws -> HistoryPage {
        let key = try await key(of: holding)
        let words = (cursor ?? "").split(separator: " ")
        let before = words.first.flatMap { Int64($0) }.map {
            SolanaQueries.Entry(id: String(words[words.count - 1]), slot: $0)
        }
        let page = try await queries.history(
            of: key, before: before, limit: Self.signaturesInPage, reaching: blocks.upperBound)
        let found = try await page.entries.filter { blocks.contains($0.slot) }.concurrentMap(width: readingWidth) {
            entry async throws -> HoldingTransfer? in
            let record = try await SolanaRecord(self.queries.transaction(entry))
            guard let id = Base58.usual.decode(entry.id), id.count == 64, record.block.number == entry.slot else {
                throw ChainReader.Failure.unreadable
            }
            return try Self.transfer(of: holding, in: key, by: record, id: id)
        }
        let transfers = found.compactMap { $0 }
        guard !page.isLast, let last = page.entries.last, last.slot >= blocks.lowerBound else {
            return HistoryPage(transfers: transfers, after: blocks.lowerBound - 1)
        }
        // The last slot can have more transactions.
        return HistoryPage(
            transfers: transfers, after: min(last.slot, blocks.upperBound), cursor: "\(last.slot) \(last.id)")
    }

    func transfers(
        of holding: TokenHolding, in transaction: [UInt8], near block: Int64
    ) async throws -> [HoldingTransfer] {
        guard transaction.count == 64, block >= 0 else { return [] }
        let entry = SolanaQueries.Entry(id: Base58.usual.encode(transaction), slot: block)
        guard let response = try await queries.findTransaction(entry) else {
            guard try await queries.firstAvailableSlot() <= block else { throw ReadFailure.pruned }
            return []
        }
        let key = try await key(of: holding)
        return try Self.transfer(of: holding, in: key, by: SolanaRecord(response), id: transaction).map { [$0] } ?? []
    }

    /// nil if the account's balance is unchanged. The other side is all whose balance has moved the other way.
    static func transfer(
        of holding: TokenHolding, in key: String, by record: SolanaRecord, id: [UInt8]
    ) throws -> HoldingTransfer? {
        let changes = record.tokens.filter {
            $0.mint == holding.token.description && $0.change.before != $0.change.after
        }
        guard record.succeeded, let own = changes.first(where: { $0.change.key == key })?.change else { return nil }
        let hasGained = own.after > own.before
        let others = try changes.filter { ($0.change.after > $0.change.before) != hasGained }.map { other -> Address in
            guard let bytes = Base58.usual.decode(other.owner ?? other.change.key), bytes.count == 32 else {
                throw ChainReader.Failure.unreadable
            }
            return holding.chain.address(bytes)
        }
        return HoldingTransfer(
            holding: holding, transaction: id, block: record.block.number, position: 0, time: record.block.time,
            direction: hasGained ? .incoming : .outgoing, counterparties: others,
            amount: max(own.before, own.after).reduced(by: min(own.before, own.after)))
    }

    func trials(of _: [Address], at block: Int64) -> [SourceTrial] {
        let stranger = Base58.usual.encode([UInt8](repeating: 0x5A, count: 32))
        let cure = "Start the node with --enable-rpc-transaction-history, or use a provider that has the history."
        return [
            SourceTrial("getSignaturesForAddress", cure: cure) {
                _ = try await self.queries.history(of: stranger, before: nil, limit: 1, reaching: block)
            },
            SourceTrial("getTransaction", cure: cure) {
                let id = Base58.usual.encode([UInt8](repeating: 0x5A, count: 64))
                _ = try await self.queries.findTransaction(SolanaQueries.Entry(id: id, slot: block))
            },
        ]
    }
}

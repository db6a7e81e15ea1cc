// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Contract
import Intent
import NodeAccess
import TextFormats

/// Finds a period's transactions on Tron: what the keys have signed, and what has moved their tokens.
///
/// A balance can't tell whether a key was used, because a thief can take exactly a deposit, without a fee.
struct TronTransactions: Sendable {
    /// Which blocks to read.
    private struct Search {
        var pages: [ClosedRange<Int64>]
        /// Whether these have every transaction of the keys. If not, the log has to name its own.
        var isComplete = true
    }

    /// A transaction refers to one of the last 65,536 blocks, so it can't be mined later than this after it is signed.
    private static let longestLife: Int64 = 3 * 86_400_000
    /// For more accounts than this, reading the blocks takes far fewer calls than reading each account again.
    private static let mostConfirmed = 100

    let node: TronQueries
    let blocks: TronBlocks
    let scope: ChainScope
    /// The block after which the node has its history.
    let first: Int64

    private var events: TransferEvents {
        TransferEvents(scope: scope) { try await node.logs($0, through: scope.finalized.number) }
    }

    /// A step that fails keeps no other from showing a theft.
    ///
    /// - Returns: the TRX that strangers have sent in the last blocks, unless something in those is unread.
    func add(
        to history: inout ChainHistory, accounts: [String: TronQueries.Account]
    ) async -> Result<[Execution], ChainReader.Failure> {
        var recent = Result<[Execution], ChainReader.Failure>.success([])
        var withoutReceipt: [Execution] = []
        do {
            let current = try await confirmed(accounts, in: history)
            let plan = search(in: &history, accounts: current)
            let entries = try await read(plan.pages, into: &history, recent: &recent)
            withoutReceipt = entries.map(\.execution)
            try await addReceipts(of: entries, to: &history, recent: &recent)
            if !plan.isComplete { try await addLogged(to: &history) }
        } catch {
            history.gaps.stop = history.gaps.stop ?? scope.failure(error)
        }
        do {
            try await addEvents(to: &history)
            try await history.addTimes(node.blockMark, in: scope)
            try await history.addEarlierApprovals(in: scope) { try await execution($0, by: $1, coins: [], tries: 2) }
        } catch {
            history.gaps.stop = history.gaps.stop ?? scope.failure(error)
        }
        // A block alone proves that a key was used.
        let listed = Set(history.executions.map(\.id) + scope.log.transactions.compactMap(\.id))
        history.executions += withoutReceipt.filter { !listed.contains($0.id) }
        return recent
    }

    // MARK: Blocks

    /// The coins of the addresses whose keys may have been used in the period.
    private func usedCoins(in history: ChainHistory, accounts: [String: TronQueries.Account]) -> [Holding] {
        let (opening, last) = (history.opening, history.closing.block)
        let signed = scope.log.transactions.filter { transaction in
            let start = opening.position(of: .coin(of: transaction.payer)).time
            return transaction.time >= start - Permissions.clockSkew && transaction.time <= last.time
        }
        let payers = Set(signed.map(\.payer))
        return scope.addresses.map { Holding.coin(of: $0) }.filter { coin in
            guard let account = accounts[coin.address], !payers.contains(coin.address) else { return true }
            guard let lastUse = account.lastUse, account.exists(after: last) else { return false }
            return lastUse >= opening.position(of: coin).time
        }
    }

    /// An account doesn't say which block it is from, and a node that lags hides the last use of its key. So, like any
    /// other absence, it takes several responses to show that no key was used, and that the blocks can stay unread.
    ///
    /// - Returns: those that can be relied on.
    private func confirmed(
        _ accounts: [String: TronQueries.Account], in history: ChainHistory
    ) async throws -> [String: TronQueries.Account] {
        let unread = history.closing.block.number - TronReading.spread - max(first, history.opening.earliest.number)
        guard scope.until == nil, unread > 0, usedCoins(in: history, accounts: accounts).isEmpty else {
            return accounts
        }
        if accounts.count > Self.mostConfirmed, unread <= TronBlocks.mostInRun { return [:] }
        var current = accounts
        for _ in 1..<TronQueries.tries {
            let addresses = current.keys.sorted()
            let results = try await scope.attempts("accounts", addresses, width: SavedSlices.widthForAddresses) {
                try await node.account(scope.bytes(of: $0))
            }
            for (address, result) in zip(addresses, results) {
                let known = accounts[address]?.lastUse ?? 0
                if case .success(let account) = result, account.lastUse ?? 0 <= known { continue }
                current[address] = nil
            }
        }
        return current
    }

    private func search(in history: inout ChainHistory, accounts: [String: TronQueries.Account]) -> Search {
        let (opening, last) = (history.opening, history.closing.block)
        // An account that a lagging node has told doesn't show these last blocks, so they are always read.
        let recent = max(first, last.number - TronReading.spread)
        var plan = Search(pages: TronQueries.pages(after: recent, through: last.number))
        var coins = usedCoins(in: history, accounts: accounts)
        if let unlogged = scope.savedRuns.coinBlocks(after: first, through: last.number), !coins.isEmpty {
            plan.pages += unlogged.filter { $0 <= recent }.map { $0...$0 }
            plan.isComplete = false
            let place = scope.savedRuns.count(before: .block(last.number))
            coins.removeAll { coin in
                // A run that left a coin's blocks unread has saved no balance for it, and a later one must catch up.
                guard scope.savedRuns.reading(of: coin, from: place) != nil,
                    let since = scope.savedRuns.watchedSince(coin.address)
                else { return false }
                return since <= max(opening.position(of: coin).time, accounts[coin.address]?.createdAt ?? 0)
            }
        }
        guard let oldest = coins.map({ opening.position(of: $0).number }).min() else { return plan }
        let start = max(first, oldest)
        var end = recent
        if end - start > TronBlocks.mostInRun {
            // The oldest come first, so that a theft is reported until someone acknowledges it.
            end = scope.earlier == nil ? start : start + TronBlocks.mostInRun
            plan.isComplete = false
            for coin in coins { history.gaps.lost[coin] = last }
            history.gaps.skipped.formUnion(coins)
        }
        plan.pages += TronQueries.pages(after: start, through: end)
        return plan
    }

    /// - Returns: what the keys have signed.
    private func read(
        _ pages: [ClosedRange<Int64>], into history: inout ChainHistory,
        recent: inout Result<[Execution], ChainReader.Failure>
    ) async throws -> [TronBlocks.Entry] {
        let lastOld = history.closing.block.number - TronReading.spread
        var entries: [String: TronBlocks.Entry] = [:]
        let results = try await scope.attempts("blocks", pages) { try await blocks.entries(in: $0) }
        for (page, result) in zip(pages, results) {
            switch result {
            case .success(let found):
                for entry in found { entries[entry.id] = entry }
            case .failure(let failure):
                for address in scope.addresses { history.gaps.unread[.coin(of: address)] = failure }
                if page.upperBound > lastOld { recent = .failure(failure) }
            }
        }
        // Most deposits of TRX are in blocks that aren't read, so the books derive them all from the balances.
        let deposits = entries.values.filter { $0.signer == nil && $0.block.number > lastOld }
        if case .success = recent { recent = .success(deposits.map(\.execution)) }
        return entries.values.filter { $0.signer != nil }
    }

    // MARK: Receipts

    private func addReceipts(
        of entries: [TronBlocks.Entry], to history: inout ChainHistory,
        recent: inout Result<[Execution], ChainReader.Failure>
    ) async throws {
        let ids = Set(entries.map(\.id))
        var logged: [String: [Flow]] = [:]
        for transaction in scope.log.transactions {
            if let id = transaction.id, ids.contains(id) { logged[id] = transaction.flows }
        }
        let results = try await scope.attempts("receipts", entries) { [logged] entry -> Execution in
            // The log explains only what the enclave could read.
            let coins = logged[entry.id] ?? entry.flows
            guard let found = try await execution(entry.id, by: entry.signer ?? "", coins: coins) else {
                var failure = ChainReader.Failure.lacks("the receipt of \(entry.id)")
                failure.isRefusal = true
                throw failure
            }
            return found
        }
        for (entry, result) in zip(entries, results) {
            switch result {
            case .success(let found): history.executions.append(found)
            case .failure(let failure):
                history.gaps.unread[.coin(of: entry.signer ?? "")] = failure
                if entry.block.number > history.closing.block.number - TronReading.spread { recent = .failure(failure) }
            }
        }
    }

    /// For the blocks that weren't read.
    private func addLogged(to history: inout ChainHistory) async throws {
        let (start, last) = (history.opening.earliest, history.closing.block)
        let known = Set(history.executions.map(\.id))
        let candidates = scope.log.transactions.filter { transaction in
            guard let id = transaction.id, !known.contains(id), scope.addresses.contains(transaction.payer) else {
                return false
            }
            return transaction.time >= start.time - Self.longestLife && transaction.time <= last.time + Self.longestLife
        }
        // Many of these were never mined, and no node that merely lags lacks the others.
        let results = try await scope.attempts("logged transactions", candidates) { transaction in
            try await execution(transaction.id ?? "", by: transaction.payer, coins: transaction.flows, tries: 2)
        }
        for (transaction, result) in zip(candidates, results) {
            switch result {
            case .success(let found):
                if let found, found.block > first, found.block <= last.number { history.executions.append(found) }
            case .failure(let failure): history.gaps.unread[.coin(of: transaction.payer)] = failure
            }
        }
    }

    /// nil without a receipt.
    ///
    /// - Parameter coins: its flows of TRX, which no receipt has. Any others are ignored.
    private func execution(
        _ id: String, by payer: String, coins: [Flow], tries: Int = TronQueries.tries
    ) async throws -> Execution? {
        let key = "receipt \(id)"
        let saved = scope.slices[key]
        var found = try saved?.object()
        if found == nil { found = try await node.receipt(of: id, tries: tries) }
        guard let receipt = found else { return nil }
        let block = try receipt.required("blockNumber").whole()
        // A reorg can change a later one.
        if saved == nil, block <= scope.finalized.number { scope.slices.save(receipt.node, as: key) }
        let succeeded = try TronQueries.hasSucceeded(receipt)
        let tokens = try (receipt["log"]?.list() ?? []).compactMap { try events.flow(in: $0.object()) }
        return try Execution(
            id: id, block: block, time: receipt.required("blockTimeStamp").whole(), succeeded: succeeded, signer: payer,
            fee: receipt["fee"]?.amount() ?? .zero,
            flows: succeeded ? coins.filter { $0.asset == Flow.coin } + tokens : [])
    }

    // MARK: Events

    private func addEvents(to history: inout ChainHistory) async throws {
        let (start, last) = (max(first, history.opening.block.number), history.closing.block.number)
        var merger = EventMerger(exchange(&history.executions, with: []), after: start)
        defer { history.executions = merger.executions }
        try await events.scan(after: start, through: last) { merger.add($0, id: Hex.encode($0.transaction)) }
        try merger.requireAllEvents(in: scope)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Chains
import Contract
import Intent
import Networks
import NodeAccess
import Synchronization
import TextFormats

/// Reads the transactions and balances of the quorum's Solana accounts. One that fails hides nothing about another.
final class SolanaAccounts: Sendable {
    private typealias Entry = SolanaQueries.Entry
    private typealias Step = SolanaLine.Step

    /// What the node lists for one account.
    private struct Listing: Sendable {
        var line: SolanaLine
        var present: Step?
        /// The slot through which ``entries`` is complete.
        var reach: Int64
        /// The newest first; nil if they couldn't be read.
        var entries: [Entry]?
    }

    private static let mostStatuses = 256

    /// By the key of the account that has each.
    private let holdings: [String: Holding]
    private let scope: ChainScope
    private let opening: ChainState
    private let last: BlockMark
    private let calls: SolanaQueries
    private let records = Mutex<[String: SolanaEffect]>([:])

    init(_ holdings: [String: Holding], in scope: ChainScope, period: ChainHistory, calls: SolanaQueries) {
        self.holdings = holdings
        self.scope = scope
        opening = period.opening
        last = period.closing.block
        self.calls = calls
    }

    /// By the key of the account that has each. A mint that the cluster doesn't have has no accounts.
    static func holdings(
        of scope: ChainScope, _ calls: SolanaQueries, gaps: inout Gaps
    ) async throws -> [String: Holding] {
        var holdings = Dictionary(uniqueKeysWithValues: scope.addresses.map { ($0, Holding.coin(of: $0)) })
        let mints = scope.tokens.sorted()
        for (mint, result) in zip(mints, try await accounts(mints, scope, calls)) {
            switch result {
            case .failure(let failure):
                for address in scope.addresses { gaps.unread[Holding(address: address, asset: mint)] = failure }
            case .success(let account):
                guard let program = account.tokenProgram else { continue }
                for address in scope.addresses {
                    let key = try program.associatedAccount(of: scope.bytes(of: address), mint: scope.bytes(of: mint))
                    guard let key else { continue }
                    holdings[scope.chain.address(key).description] = Holding(address: address, asset: mint)
                }
            }
        }
        return holdings
    }

    private static func accounts(
        _ keys: [String], _ scope: ChainScope, _ calls: SolanaQueries
    ) async throws -> [Result<SolanaQueries.Account, ChainReader.Failure>] {
        let size = SolanaQueries.mostAccounts
        let groups = stride(from: 0, to: keys.count, by: size).map { Array(keys[$0...].prefix(size)) }
        let results = try await scope.attempts("balances", groups) {
            try await calls.accounts($0, reaching: scope.finalized.number)
        }
        return zip(groups, results).flatMap { group, result in
            group.indices.map { place in result.map { $0[place] } }
        }
    }

    /// The period's transactions that were read so far.
    var executions: [Execution] {
        let (first, end) = (opening.earliest.number, last.number)
        let all: [Execution] = records.withLock { $0.values.map(\.execution) }
        return all.filter { $0.block > first && $0.block <= end }
    }

    /// One for each account. Throws only if the node as a whole is failing.
    func lines() async throws -> [SolanaLine] {
        var listings = try await listings()
        try await addSteps(to: &listings)
        let ends = try await scope.attempts("closing balances", listings) { try await self.end(of: $0) }
        var lines = listings.map(\.line)
        for (place, result) in ends.enumerated() {
            switch result {
            case .success(let end): lines[place].end = end
            case .failure(let failure): lines[place].failure = lines[place].failure ?? failure
            }
        }
        try await findUnlisted(in: &lines)
        return lines
    }

    private func listings() async throws -> [Listing] {
        let keys = holdings.keys.sorted()
        var listings: [Listing] = []
        for (key, result) in zip(keys, try await Self.accounts(keys, scope, calls)) {
            guard let holding = holdings[key] else { continue }
            var line = SolanaLine(key: key, holding: holding, position: opening.position(of: holding).number)
            if let saved = opening.balances[holding] { line.start = Step(slot: line.position, balance: saved) }
            var listing = Listing(line: line, reach: scope.finalized.number)
            switch result {
            case .failure(let failure): listing.line.failure = failure
            case .success(let account):
                let balance = holding.asset == Flow.coin ? account.lamports : account.tokens
                listing.present = Step(slot: account.slot, balance: balance)
                // Without a saved balance, the present one may be all that is known. This saves a second call then.
                if line.start == nil { listing.reach = account.slot }
            }
            listings.append(listing)
        }
        let histories = try await scope.attempts("histories", listings, width: SavedSlices.widthForAddresses) {
            try await self.calls.history(of: $0.line.key, backTo: $0.line.position, reaching: $0.reach)
        }
        for (place, result) in histories.enumerated() {
            switch result {
            case .success(let entries): listings[place].entries = entries
            case .failure(let failure): listings[place].line.failure = failure
            }
        }
        return listings
    }

    // MARK: Transactions

    /// Those of the period, the oldest first. Without a saved balance, they begin with the one before it.
    private func neededEntries(of listing: Listing) -> [Entry] {
        let line = listing.line
        let needed = (listing.entries ?? []).filter {
            $0.slot <= last.number && ($0.slot > line.position || line.start == nil)
        }
        return Array(needed.reversed())
    }

    private func addSteps(to listings: inout [Listing]) async throws {
        let needed = Set(listings.flatMap { neededEntries(of: $0) }).sorted { ($0.slot, $0.id) < ($1.slot, $1.id) }
        let read = try await scope.attempts("transactions", needed) { try await self.record(of: $0) }
        let results = Dictionary(uniqueKeysWithValues: zip(needed, read))
        for place in listings.indices {
            var line = listings[place].line
            for entry in neededEntries(of: listings[place]) {
                if case .failure(let failure)? = results[entry] { line.failure = line.failure ?? failure }
                guard case .success(let record)? = results[entry], let step = record.step(of: line.key) else {
                    continue
                }
                if entry.slot > line.position { line.steps.append(step) } else { line.start = step }
            }
            listings[place].line = line
        }
    }

    private func record(of entry: Entry) async throws -> SolanaEffect {
        if let known = records.withLock({ $0[entry.id] }) { return known }
        let response = try await scope.slices.response("getTransaction \(entry.id)") {
            try await self.calls.transaction(entry)
        }
        guard let response, let record = try? SolanaEffect(response, id: entry.id, holdings: holdings, scope: scope)
        else {
            var failure = ChainReader.Failure(
                "This release can't read the transaction \(entry.id). Look it up in a block explorer.")
            failure.isRefusal = true
            throw failure
        }
        records.withLock { $0[entry.id] = record }
        return record
    }

    /// nil if the account's failure leaves it unknown.
    private func end(of listing: Listing) async throws -> Step? {
        guard let entries = listing.entries else { return nil }
        let line = listing.line
        if let next = try await firstLaterStep(of: line.key, among: entries) { return next }
        guard let present = listing.present else { return nil }
        let newest = line.steps.last ?? line.start
        if listing.reach >= present.slot || newest?.after == present.before { return present }
        // The backend that listed the history may not have had the transaction that changed the balance.
        let later = try await calls.history(of: line.key, backTo: last.number, reaching: present.slot)
        return try await firstLaterStep(of: line.key, among: later) ?? present
    }

    private func firstLaterStep(of key: String, among entries: [Entry]) async throws -> Step? {
        for entry in entries.reversed() where entry.slot > last.number {
            if let step = try await record(of: entry).step(of: key) { return step }
        }
        return nil
    }

    /// A line doesn't break if the node leaves out a deposit and an equal outflow, or the first transactions of a line
    /// without a start. The status of a logged transaction can show that.
    private func findUnlisted(in lines: inout [SolanaLine]) async throws {
        let places = Dictionary(grouping: lines.indices) { lines[$0].holding.address }
        let listed: Set<String> = records.withLock { Set($0.keys) }
        let earliest = opening.earliest.time - Permissions.clockSkew - SolanaHistory.longestLife
        let latest = last.time + Permissions.clockSkew
        var absent: [(payer: String, id: String)] = []
        for logged in scope.log.transactions where logged.time > earliest && logged.time <= latest {
            guard let id = logged.id, places[logged.payer] != nil, !listed.contains(id) else { continue }
            absent.append((logged.payer, id))
        }
        let size = Self.mostStatuses
        let groups = stride(from: 0, to: absent.count, by: size).map { Array(absent[$0...].prefix(size)) }
        let results = try await scope.attempts("statuses", groups) { group -> [Int64?] in
            try await self.calls.statuses(of: group.map { $0.id }).map { $0?.slot }
        }
        for (group, result) in zip(groups, results) {
            for (index, suspect) in group.enumerated() {
                let own = places[suspect.payer] ?? []
                // Only the payer's own account lists all of its transactions.
                guard let coin = own.first(where: { lines[$0].holding.asset == Flow.coin }) else { continue }
                let cause: ChainReader.Failure
                switch result {
                case .failure(let failure): cause = failure
                case .success(let slots):
                    guard let slot = slots[index], slot > lines[coin].position, slot <= last.number else { continue }
                    cause = ChainReader.Failure.lacks("\(suspect.id) in the history of its address")
                }
                // Its token accounts may lack a deposit, so they keep their place too.
                for place in own where lines[place].failure == nil { lines[place].failure = cause }
            }
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Intent
import Networks
import NodeAccess

/// The blocks around one end of a period that lead from some addresses' saved readings to their next ones. That is one
/// hour, unless a run was missed or an address is new.
struct Margin {
    /// A holding with its nearest saved readings.
    private struct Entry {
        let holding: Holding
        let early: SavedRuns.Reading?
        /// nil if only the node can tell, at its finalized block.
        let late: SavedRuns.Reading?
    }

    /// To date coins, it reads at most so many whole blocks. That is over two hours of Base.
    private static let mostBlocks: Int64 = 4096

    private let boundary: Boundary
    private let entries: [Entry]
    /// That of the period.
    private let period: ChainScope
    /// Of the last saved run before the boundary.
    private let previous: BlockMark?

    /// New addresses have a margin of their own, so that its length costs nothing for the others.
    static func all(around boundary: Boundary, in scope: ChainScope) -> [Margin] {
        let runs = scope.savedRuns
        let place = runs.count(before: boundary)
        var entries = scope.holdings.map {
            Entry(holding: $0, early: runs.reading(of: $0, before: place), late: runs.reading(of: $0, from: place))
        }
        // Tron's reader works a new holding back by itself, and knows when its account was created.
        if case .tron = scope.chain.network.family { entries.removeAll { $0.early == nil } }
        let new = Set(entries.filter { $0.early == nil }.map(\.holding.address))
        let groups = [false, true].map { isNew in entries.filter { new.contains($0.holding.address) == isNew } }
        return groups.filter { !$0.isEmpty }.map {
            Margin(boundary: boundary, entries: $0, period: scope, previous: runs.blocks.last(where: boundary.isAfter))
        }
    }

    private var scope: ChainScope {
        var scope = period
        scope.addresses = Set(entries.map(\.holding.address))
        scope.until = nil
        scope.isContinued = false
        // The period's saved pages of events are for other addresses.
        scope.slices = SavedSlices()
        let starts = entries.compactMap { $0.early?.block ?? previous }
        if let first = starts.min(by: { $0.number < $1.number }) {
            scope.start = .after(period.savedRuns.state(of: scope.holdings, after: first))
        } else if case .time(let time) = boundary {
            scope.start = .time(time)
        }
        let ends = entries.map { $0.late?.block ?? period.finalized }
        scope.finalized = ends.max { $0.number < $1.number } ?? period.finalized
        scope.known = KnownEnds(closing: period.savedRuns.state(of: scope.holdings, after: scope.finalized))
        return scope
    }

    /// Reads the margin as any other period.
    func outcomes(from reader: any HistoryReader) async throws -> [Holding: Cutoff.Outcome] {
        let scope = scope
        var history = try await reader.history(of: scope)
        if let failure = history.gaps.stop { throw failure }
        if let node = reader as? EVMHistory {
            history.executions += try await node.coinsFromOtherWallets(since: history.opening.block, in: scope)
        }
        let listed = outcomes(in: history)
        let undated = entries.filter { entry in
            if case .undated? = listed[entry.holding] { entry.early != nil } else { false }
        }
        guard let source = reader as? any CoinTransferReader,
            let first = undated.compactMap({ $0.early?.block.number }).min(),
            let last = undated.map({ $0.late?.block.number ?? history.closing.block.number }).max(),
            first < last, last - first <= Self.mostBlocks
        else { return listed }
        let addresses = Set(undated.map(\.holding.address))
        // Without these, the coins stay undated, and the statement says so.
        guard let found = try? await source.coinTransfers(to: addresses, in: first + 1...last, of: scope) else {
            return listed
        }
        let known = Set(history.executions.map(\.id))
        history.executions += found.filter { !known.contains($0.id) }
        return listed.merging(outcomes(in: history)) { old, new in new == .unknown ? old : new }
    }

    private func outcomes(in history: ChainHistory) -> [Holding: Cutoff.Outcome] {
        var executions: [String: [Execution]] = [:]
        for execution in history.executions {
            let addresses = ([execution.signer] + execution.flows.flatMap { [$0.from, $0.to] }).compactMap(\.self)
            for address in Set(addresses) { executions[address, default: []].append(execution) }
        }
        let funded = fundedAddresses
        var all: [Holding: Cutoff.Outcome] = [:]
        for entry in entries where !history.gaps.lacksTransactions(of: entry.holding) {
            let (holding, closing) = (entry.holding, history.closing)
            let present = closing.figures(of: holding).map { SavedRuns.Reading(block: closing.block, figures: $0) }
            guard let late = entry.late ?? present else { continue }
            let cutoff = Cutoff(of: holding, at: boundary, late: late, executions: executions[holding.address] ?? [])
            if let early = entry.early {
                all[holding] = cutoff.outcome(since: early)
                continue
            }
            let outcome = cutoff.outcomeOfNewHolding(wasFunded: funded.contains(holding.address))
            // If the hourly runs began later, or never saw the address, its coins can be of any age.
            if case .undated = outcome, previous == nil || entry.late == nil { continue }
            all[holding] = outcome
        }
        return all
    }

    /// The recipients of the coins in transactions that may have been mined before the boundary.
    private var fundedAddresses: Set<String> {
        var latest = Int64.max
        if case .time(let time) = boundary { latest = time + Permissions.clockSkew }
        let flows = period.log.transactions.filter { $0.time <= latest }.flatMap(\.flows)
        return Set(flows.filter { $0.asset == Flow.coin }.compactMap(\.to))
    }
}

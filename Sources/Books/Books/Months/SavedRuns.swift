// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Contract
import Intent
import Networks
import TextFormats

/// The balances and nonces that hourly runs have read. An ordinary node keeps none, so a past period has no other
/// source. See ``KnownEnds``.
struct SavedRuns: Sendable {
    /// A holding after a run that has read it.
    struct Reading: Equatable, Sendable {
        let block: BlockMark
        let figures: Figures
    }

    /// For so long, every run is kept.
    private static let recent = 8 * TimeZone.day
    /// For so long, the runs around the end of a month are kept. That is enough for a yearly audit.
    private static let retention = 550 * TimeZone.day
    /// How far a time zone can be ahead of UTC, and behind it.
    private static let zones: (ahead: Int64, behind: Int64) = (14 * 3_600_000, 12 * 3_600_000)

    private var runs: [SavedRun] = []
    /// The places of the runs that changed each holding.
    private var places: [Holding: [Int]] = [:]
    private var firstWatched: [String: Int64] = [:]

    init() {}

    /// - Parameter all: the oldest first.
    init(runs all: [SavedRun]) {
        runs = all
        for (place, run) in all.enumerated() {
            for holding in run.changes.keys { places[holding, default: []].append(place) }
            firstWatched.merge(run.watchedSince) { min($0, $1) }
        }
    }

    init(_ json: JSONNode?) throws {
        self.init(runs: try (json?.list() ?? []).map { try SavedRun($0.object()) })
    }

    /// nil without runs.
    var json: JSONValue? { runs.isEmpty ? .none : .some(.array(runs.map(\.json))) }

    /// The last block of each run, the oldest first.
    var blocks: [BlockMark] { runs.map(\.block) }

    // MARK: Saving

    /// Adds the end of an hourly run. Solana needs none, because each of its transactions has the balances.
    mutating func add(_ books: ChainBooks) {
        guard let history = books.history else { return }
        switch books.chain.network.family {
        case .evm:
            addStart(of: history)
            // Without its nonce, no one knows which of an address's transactions its coins reflect.
            let read = Self.end(of: history).filter { $0.key.asset != Flow.coin || $0.value.nonce != nil }
            add(SavedRun(block: history.closing.block), with: read)
        case .tron:
            let end = search(in: history, of: books)
            addStart(of: history)
            add(end, with: Self.end(of: history))
        default: break
        }
    }

    /// Adds the opening figures of the holdings that no run has saved, because a month can end before their first run.
    private mutating func addStart(of history: ChainHistory) {
        let opening = history.opening
        var all = runs.isEmpty ? [SavedRun(block: opening.block)] : runs
        guard all[all.count - 1].block == opening.block else { return }
        let new = Self.figures(in: opening) { places[$0] == nil && opening.behind[$0] == nil }
        for (holding, figures) in new { all[all.count - 1].changes.updateValue(figures, forKey: holding) }
        self = SavedRuns(runs: all)
    }

    private static func end(of history: ChainHistory) -> [Holding: Figures] {
        figures(in: history.closing) { history.gaps.unread[$0] == nil }
    }

    private static func figures(in state: ChainState, where isWanted: (Holding) -> Bool) -> [Holding: Figures] {
        var all: [Holding: Figures] = [:]
        for holding in state.balances.keys where isWanted(holding) { all[holding] = state.figures(of: holding) }
        return all
    }

    /// A month has too many blocks to search them again. What one run leaves unread, the next one searches.
    private func search(in history: ChainHistory, of books: ChainBooks) -> SavedRun {
        var run = SavedRun(block: history.closing.block)
        let abandoned = history.gaps.unread.keys.filter { history.opening.behind[$0] != nil } + history.gaps.lost.keys
        if abandoned.contains(where: { $0.asset == Flow.coin }) { run.search = .incomplete }
        for (execution, cause) in zip(history.executions, books.causes) {
            if cause == .unlogged, execution.signer != nil { run.coinBlocks.insert(execution.block) }
        }
        for address in books.wallets.keys where watchedSince(address) == nil {
            run.watchedSince[address] = history.opening.block.time
        }
        return run
    }

    /// - Parameter read: everything that the run has read.
    mutating func add(_ end: SavedRun, with read: [Holding: Figures]) {
        if let last = runs.last, last.block.number >= end.block.number { return }
        var run = end
        for holding in Set(read.keys).union(places.keys) where read[holding] != figures(of: holding, at: runs.count) {
            run.changes.updateValue(read[holding], forKey: holding)
        }
        self = SavedRuns(runs: Self.thinned(runs + [run]))
    }

    /// The hourly runs don't know the statement's time zone, and any of them can be missed. So a run stays if a month
    /// begins, anywhere on earth, between its two neighbors.
    private static func thinned(_ all: [SavedRun]) -> [SavedRun] {
        func month(at time: Int64) -> Substring { Moment(milliseconds: max(0, time)).text.prefix(7) }
        func isNeeded(_ place: Int) -> Bool {
            let age = all[all.count - 1].block.time - all[place].block.time
            guard age > recent else { return true }
            guard age <= retention else { return false }
            guard place > 0 else { return true }
            let (before, after) = (all[place - 1].block.time, all[place + 1].block.time)
            return month(at: before - zones.behind) != month(at: after + zones.ahead)
        }
        var kept: [SavedRun] = []
        var dropped: SavedRun?
        for place in all.indices {
            var run = all[place]
            if let earlier = dropped.take() { run.absorb(earlier) }
            if isNeeded(place) { kept.append(run) } else { dropped = run }
        }
        return kept
    }

    // MARK: Balances

    /// How many runs lie before a boundary. That is also the place of the first one after it.
    func count(before boundary: Boundary) -> Int { runs.count { boundary.isAfter($0.block) } }

    private func figures(of holding: Holding, at place: Int) -> Figures? {
        guard let change = places[holding]?.last(where: { $0 <= place }) else { return nil }
        return runs[change].changes[holding] ?? nil
    }

    private func reading(of holding: Holding, at place: Int) -> Reading? {
        guard runs.indices.contains(place), let figures = figures(of: holding, at: place) else { return nil }
        return Reading(block: runs[place].block, figures: figures)
    }

    /// By the last run before this place that has read the holding.
    func reading(of holding: Holding, before place: Int) -> Reading? {
        let changes = places[holding, default: []].filter { $0 < place }
        for next in (changes + [place]).reversed() {
            if let found = reading(of: holding, at: next - 1) { return found }
        }
        return nil
    }

    /// By the first run from this place on that has read the holding.
    func reading(of holding: Holding, from place: Int) -> Reading? {
        for next in [place] + places[holding, default: []].filter({ $0 > place }) {
            if let found = reading(of: holding, at: next) { return found }
        }
        return nil
    }

    /// What the run that ended with a block has read of some holdings.
    func state(of holdings: [Holding], after block: BlockMark) -> ChainState {
        var state = ChainState(block: block)
        guard let place = runs.firstIndex(where: { $0.block == block }) else { return state }
        for holding in holdings {
            if let figures = figures(of: holding, at: place) { state.set(figures, of: holding) }
        }
        return state
    }

    // MARK: Tron's blocks

    /// The blocks in which the keys have sent unlogged transactions; nil unless the runs have searched the whole range.
    func coinBlocks(after first: Int64, through last: Int64) -> [Int64]? {
        guard let start = runs.lastIndex(where: { $0.block.number <= first }),
            let end = runs.firstIndex(where: { $0.block.number >= last }), start <= end,
            runs[start...end].dropFirst().allSatisfy({ $0.search != .incomplete })
        else { return nil }
        // A run can find a block that the one before it had to leave unread.
        return Set(runs.flatMap(\.coinBlocks)).filter { $0 > first && $0 <= last }.sorted()
    }

    /// When the search for an address began; nil if no run knew it.
    func watchedSince(_ address: String) -> Int64? {
        if let time = firstWatched[address] { return time }
        guard let place = places[Holding(address: address, asset: Flow.coin)]?.first else { return nil }
        return place == 0 ? 0 : runs[place - 1].block.time
    }

    /// The time of the last run that compared only the balances of TRX.
    var endOfRunsWithoutSearch: Int64? { runs.last { $0.search == .byBalance }?.block.time }
}

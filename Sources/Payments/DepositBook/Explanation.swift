// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import Intent

/// The search for the transfers that lead from a holding's book to a balance.
///
/// Its caller fetches what `step` asks for, as slowly as it likes, and passes the result to `HoldingBook.apply`.
package struct Explanation: Sendable {
    /// How much history is read.
    package enum Depth: Sendable {
        /// None for dust, as in the first scan.
        case quick
        case usual
        /// All of the unswept money's, including an accepted remainder's. A failure leaves the book unchanged.
        case full
    }

    /// What it needs next.
    package enum Step: Equatable, Sendable {
        /// The newest page of these blocks, or the page at the cursor.
        case history(through: Int64, after: Int64, cursor: String?)
        /// The times of these blocks.
        case times([Int64])
        case finished
    }

    enum Result: Sendable {
        case explained(BackwardWalk.Start)
        case failed(HoldingStatus.Trouble.Cause)
        /// The balance is older than the book.
        case stale
    }

    /// The first attempt gives up after this many pages without a transfer, and each later one after twice as many.
    private static let firstEmptyPages = 32
    /// A full explanation isn't repeated, so it goes as far as an attempt after this many failures.
    private static let doublingsOfFull = 7

    let book: HoldingBook
    let balance: BlockBalance
    let round: [HoldingTransfer]
    let reading: Reading
    private(set) var result: Result?
    /// Once there is a result: what the book is continued with, oldest first.
    private(set) var transfers: [HoldingTransfer] = []
    /// The transactions among those that are listed as deposits.
    private(set) var listed: Set<[UInt8]> = []
    private(set) var times: [Int64: Int64] = [:]

    private var walk: BackwardWalk
    private var unread: (through: Int64, cursor: String?)
    private var emptyPages = 0
    /// The transactions of the outflows that the node has shown.
    private var shown: Set<[UInt8]> = []

    /// - Parameters:
    ///   - round: the holding's transfers that a round has seen. If they add up, no history is read.
    ///   - sweeps: all of the holding's. The mined ones count even if the node omits them.
    package init(
        of book: HoldingBook, balance: BlockBalance, round: [HoldingTransfer] = [], sweeps: [LoggedSweep],
        terms: BookTerms, depth: Depth = .usual
    ) {
        var noticing = book
        self.round = HoldingTransfer.netted(round).filter { $0.block > book.status.verifiedBlock }
        let seen = self.round.filter { $0.block <= balance.block }
        noticing.notice(seen, now: 0)
        if let noticed = noticing.status.noticed, noticed.lowerBound > balance.block { noticing.status.noticed = nil }
        self.book = book
        self.balance = balance
        reading = Reading(sweeps: sweeps, terms: terms, depth: depth)
        walk = BackwardWalk(from: balance, noticing, kept: reading.trusted(of: book), reading)
        unread = (balance.block, nil)
        guard balance.block >= book.status.verifiedBlock else {
            result = .stale
            return
        }
        walk.include((book.status.outflows + book.status.unlistedOutflows(of: sweeps)).map(transfer))
        include(seen)
        guess(from: seen.map(\.block).min() ?? balance.block + 1)
    }

    package var step: Step {
        guard result != nil else { return .history(through: unread.through, after: floor, cursor: unread.cursor) }
        let undated = transfers.filter { listed.contains($0.transaction) && times[$0.block] == nil }
        return undated.isEmpty ? .finished : .times(Set(undated.map(\.block)).sorted())
    }

    /// Whether it has ended without adding up.
    package var hasFailed: Bool {
        if case .failed = result { true } else { false }
    }

    /// The deposits that it has found and that the journal may have, although they aren't open.
    package var earlierIDs: [DepositID] {
        let open = Set(book.deposits.map(\.transaction))
        return transfers.filter { listed.contains($0.transaction) && !open.contains($0.transaction) }
            .filter { $0.block <= book.status.verifiedBlock }
            .map { DepositID(holding: book.holding, transaction: $0.transaction) }
    }

    /// Continues with the page that `step` asked for.
    package mutating func add(_ page: HistoryPage) {
        guard result == nil else { return }
        include(HoldingTransfer.netted(page.transfers))
        if reading.depth == .full { dropAssumedSweeps(after: page.after) }
        walk.advance(to: page.after)
        unread = (min(unread.through, page.after), page.cursor)
        if page.transfers.isEmpty { emptyPages += 1 }
        if let start = walk.best, start.coversNoticed {
            finish(.explained(start))
        } else if page.after <= floor || emptyPages >= mostEmptyPages {
            finish(.failed(.mismatch))
        }
    }

    /// Ends the search, because no node returns the page that `step` asked for.
    package mutating func endHistory() {
        guard result == nil else { return }
        guard let start = walk.best, start.coversNoticed || !book.status.isReopened else {
            return finish(.failed(.noHistory))
        }
        finish(.explained(start))
    }

    /// - Parameter found: milliseconds since 1970, by block.
    package mutating func add(times found: [Int64: Int64]) {
        times.merge(found) { known, _ in known }
    }

    private var failures: Int { book.status.trouble?.failures ?? 0 }

    private var mostEmptyPages: Int {
        Self.firstEmptyPages << min(max(failures, reading.depth == .full ? Self.doublingsOfFull : 0), 20)
    }

    /// Older blocks don't concern the book's money. Every fourth attempt reads them anyway, in case a node gave a
    /// wrong balance there.
    private var floor: Int64 {
        let trustsOrigin = reading.depth != .full && !book.status.isOutdated(by: reading.terms) && failures % 4 != 3
        return trustsOrigin && !book.status.isReopened ? max(-1, book.status.origin - 1) : -1
    }

    /// Tries to do without history, by assuming that nothing is missing from this block on.
    private mutating func guess(from first: Int64) {
        var guessed = walk
        guessed.advance(to: first - 1)
        guard let start = guessed.best, start.coversNoticed, start.excess == .zero || reading.depth == .quick else {
            // This is still the answer if the node has pruned the history.
            walk.advance(to: balance.block)
            return
        }
        walk = guessed
        finish(.explained(start))
    }

    private mutating func include(_ found: [HoldingTransfer]) {
        for transfer in found where transfer.block <= balance.block {
            if let time = transfer.time { times[transfer.block] = time }
            guard transfer.direction == .outgoing else { continue }
            shown.insert(transfer.transaction)
            // The book may have assumed another of the sweep's transactions.
            let signed = reading.sweep(in: transfer.transaction)?.transactions ?? []
            for other in signed where other != transfer.transaction { walk.exclude(other) }
        }
        walk.include(found)
    }

    /// A sweep with an unknown outcome has moved nothing if the history of its blocks doesn't show it. Only a full
    /// explanation concludes that, because a node with a hole in its history can hide an equal deposit too.
    private mutating func dropAssumedSweeps(after block: Int64) {
        for sweep in reading.sweeps where shown.isDisjoint(with: sweep.transactions) {
            guard case .unknown = sweep.outcome, let assumed = sweep.outflow, assumed.block > block else { continue }
            walk.include([transfer(Outflow(transaction: assumed.transaction, block: assumed.block, amount: .zero))])
        }
    }

    private func transfer(_ outflow: Outflow) -> HoldingTransfer {
        HoldingTransfer(
            holding: book.holding, transaction: outflow.transaction, block: outflow.block, position: 0, time: nil,
            direction: .outgoing, counterparties: [], amount: outflow.amount)
    }

    private mutating func finish(_ end: Result) {
        let (status, open) = (book.status, Set(book.deposits.map(\.transaction)))
        let minimum = reading.terms.minimum
        func isNeeded(_ transfer: HoldingTransfer) -> Bool {
            if walk.isUnbookedOutflow(transfer) { return true }
            if case .explained(let start) = end { return transfer.block > start.block }
            // An operator may accept the difference, which then must not swallow the deposits that are known.
            guard transfer.direction == .incoming, !open.contains(transfer.transaction) else { return false }
            return transfer.block > (transfer.amount < minimum ? status.verifiedBlock : status.origin)
        }
        result = end
        transfers = (Array(walk.walked.values) + walk.unwalked.values).filter(isNeeded).sorted { $0.place < $1.place }
        let incoming = transfers.filter { $0.direction == .incoming }
        let room = HoldingBook.mostListedDust - book.deposits.count { $0.state == .tooSmall }
        let newDust = incoming.filter { $0.amount < minimum && $0.block > status.verifiedBlock }.prefix(max(0, room))
        let deposits = incoming.filter { $0.amount >= minimum || open.contains($0.transaction) }
        listed = Set((deposits + newDust).map(\.transaction))
    }
}

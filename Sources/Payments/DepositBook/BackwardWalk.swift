// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent

/// Undoes a holding's transfers, newest first, and looks for a block at which the running balance is what the book has.
///
/// All of the holding's own sweeps are among the transfers, so whatever the node omits makes the running balance too
/// high. The excess over the book is therefore at least the sum of all unknown deposits.
struct BackwardWalk: Sendable {
    /// A block from which the book can be continued.
    struct Start: Sendable {
        let block: Int64
        /// Money at that block which the book doesn't have. It is too little to hide a deposit.
        let excess: Amount
        /// Whether it is before all transfers that rounds have seen.
        let coversNoticed: Bool
    }

    /// Money that the book has from one block.
    private struct Entry: Sendable {
        let block: Int64
        let amount: Amount
        /// nil for unlisted dust.
        let deposit: BookedDeposit?
    }

    /// The transfers that have been undone, by their transactions.
    private(set) var walked: [[UInt8]: HoldingTransfer] = [:]
    private(set) var unwalked: [[UInt8]: HoldingTransfer] = [:]
    /// The one with the least excess, and of those the newest.
    private(set) var best: Start?

    private let status: HoldingStatus
    private let minimum: Amount
    private let ignoresBook: Bool
    private let hasOpenSweep: Bool
    /// The running balance is that at the end of this block.
    private var block: Int64
    /// nil once no earlier block can be a start.
    private var running: Amount?
    /// Up to `block`, oldest first.
    private var entries: [Entry]
    private var booked: Amount
    /// The sum of the outflows up to `block` that the book lacks.
    private var unbooked = Amount.zero
    /// Whether the book was verified without one of those.
    private var hasLateOutflow = false
    private var largestDust = Amount.zero
    /// The least of the book's deposits that the node doesn't show.
    private var smallestInvented: Amount?

    init(from balance: BlockBalance, _ book: HoldingBook, kept: MoneyQueue, _ reading: Reading) {
        status = book.status
        minimum = reading.terms.minimum
        ignoresBook = reading.depth == .full
        hasOpenSweep = reading.sweeps.contains(where: \.isOpen)
        block = balance.block
        running = balance.amount
        entries = kept.deposits.map { Entry(block: $0.block, amount: $0.dustBefore + $0.unswept, deposit: $0) }
        if kept.dust != .zero { entries.append(Entry(block: status.verifiedBlock, amount: kept.dust, deposit: nil)) }
        booked = kept.total
    }

    /// A transfer replaces an earlier report of its transaction.
    mutating func include(_ transfers: [HoldingTransfer]) {
        for transfer in transfers where transfer.block <= block && walked[transfer.transaction] == nil {
            let isNew = unwalked[transfer.transaction]?.amount != transfer.amount
            exclude(transfer.transaction)
            unwalked[transfer.transaction] = transfer
            guard isUnbookedOutflow(transfer) else { continue }
            unbooked = unbooked + transfer.amount
            // Each start so far has counted money that this outflow had taken.
            if isNew { best = nil }
            if transfer.block <= status.verifiedBlock { hasLateOutflow = true }
        }
    }

    mutating func exclude(_ transaction: [UInt8]) {
        guard let transfer = unwalked.removeValue(forKey: transaction), isUnbookedOutflow(transfer) else { return }
        unbooked = unbooked.reduced(by: transfer.amount)
    }

    func isUnbookedOutflow(_ transfer: HoldingTransfer) -> Bool {
        transfer.direction == .outgoing && !status.hasBooked(transfer.transaction, in: transfer.block)
    }

    /// Undoes all blocks after this one.
    mutating func advance(to last: Int64) {
        considerStart()
        let transfers = Dictionary(grouping: unwalked.values.filter { $0.block > last }, by: \.block)
        let marks = entries.map(\.block) + (status.noticed.map { [$0.lowerBound] } ?? [])
        for number in Set(transfers.keys).union(marks).filter({ $0 > last && $0 <= block }).sorted(by: >) {
            undo(transfers[number] ?? [])
            while let entry = entries.last, entry.block >= number {
                entries.removeLast()
                booked = booked.reduced(by: entry.amount)
                if let deposit = entry.deposit, walked[deposit.transaction] == nil { miss(deposit) }
            }
            block = number - 1
            considerStart()
        }
        block = min(block, last)
    }

    private mutating func undo(_ transfers: [HoldingTransfer]) {
        var brought = Amount.zero
        for transfer in transfers {
            exclude(transfer.transaction)
            walked[transfer.transaction] = transfer
            guard transfer.direction == .incoming else {
                running = running.map { $0 + transfer.amount }
                continue
            }
            brought = brought + transfer.amount
            if transfer.amount < minimum { largestDust = max(largestDust, transfer.amount) }
        }
        // Otherwise money has left without a transfer.
        running = running.flatMap { $0 >= brought ? $0.reduced(by: brought) : nil }
    }

    /// If the chain adds up without one of the book's deposits, someone has written that into the journal. It can be
    /// deleted as long as the backend has said nothing about it.
    private mutating func miss(_ deposit: BookedDeposit) {
        guard deposit.state != .tooSmall else { return }
        if deposit.state != .received || hasOpenSweep { running = nil }
        smallestInvented = min(deposit.amount, smallestInvented ?? deposit.amount)
    }

    /// The excess may be only a part of a deposit, whose rest looks like dust, or is hidden by an omitted sweep.
    private func isDust(_ excess: Amount) -> Bool {
        excess + largestDust < minimum && !hasOpenSweep && !hasLateOutflow
    }

    private mutating func considerStart() {
        let known = booked.reduced(by: unbooked)
        guard let running, running >= known else { return }
        let excess = running.reduced(by: known)
        guard excess == .zero || isDust(excess) else { return }
        if let smallestInvented, smallestInvented <= excess { return }
        if ignoresBook {
            guard entries.isEmpty else { return }
        } else {
            // An older deposit may be the accepted difference itself, and would then stand in for a new one.
            guard block >= status.acceptedAt else { return }
        }
        let covers = status.noticed.map { block < $0.lowerBound } ?? true
        if let best, best.coversNoticed == covers, best.excess <= excess { return }
        best = Start(block: block, excess: excess, coversNoticed: covers)
    }
}

/// What an explanation is given besides the book.
struct Reading: Sendable {
    let sweeps: [LoggedSweep]
    let terms: BookTerms
    let depth: Explanation.Depth

    /// The book's money that an explanation may rely on.
    func trusted(of book: HoldingBook) -> MoneyQueue {
        var queue = MoneyQueue(book)
        if depth == .full || book.status.isOutdated(by: terms) { queue.forgetUnlistedDust() }
        if depth == .full { queue.remainder = .zero }
        return queue
    }

    func sweep(in transaction: [UInt8]) -> LoggedSweep? { sweeps.first { $0.transactions.contains(transaction) } }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import Intent

/// What the journal must store besides the book's status.
package struct BookChanges: Equatable, Sendable {
    /// Deposits that are new, or have changed.
    package internal(set) var deposits: [DepositChange] = []
    /// Deposits that the chain doesn't have.
    package internal(set) var removed: [DepositID] = []
}

extension HoldingBook {
    /// Books a finished explanation, or records that the holding waits for one.
    ///
    /// The book may have had credits and holds since the explanation began, which it keeps.
    ///
    /// - Parameter stored: the journal's deposits for the explanation's `earlierIDs`.
    package mutating func apply(_ explanation: Explanation, stored: [BookedDeposit], now: Int64) -> BookChanges {
        notice(explanation.round, now: now)
        let began = explanation.book.status
        let result = explanation.step == .finished ? explanation.result : nil
        let isOptional = explanation.reading.depth == .full
        guard began.verified == status.verified, began.outflows == status.outflows else {
            if !isOptional { requestCheck(now: now) }
            return BookChanges()
        }
        switch result {
        case .explained(let start):
            return book(explanation, from: start, stored: stored, now: now)
        case .failed(let cause) where !isOptional:
            return fail(explanation, cause, stored: stored, now: now)
        case nil where !isOptional:
            status.trouble = status.trouble ?? HoldingStatus.Trouble(balance: explanation.balance, since: now)
            requestCheck(now: now)
        case .failed, .stale, nil: break
        }
        return BookChanges()
    }

    private mutating func book(
        _ explanation: Explanation, from start: BackwardWalk.Start, stored: [BookedDeposit], now: Int64
    ) -> BookChanges {
        var queue = explanation.reading.trusted(of: self)
        queue.deposits.removeAll { $0.block > start.block }
        if status.verifiedBlock > start.block { queue.dust = .zero }
        let earlier = explanation.transfers.prefix { $0.block <= start.block }
        replay(earlier, of: explanation, stored: stored, on: &queue)
        if queue.total == .zero { status.origin = start.block }
        replay(explanation.transfers.dropFirst(earlier.count), of: explanation, stored: stored, on: &queue)
        // The excess may have come at any time. If the book dated it too early, a later walk could count it twice.
        queue.dust = queue.dust + explanation.balance.amount.reduced(by: queue.total)
        if start.block < status.acceptedAt { status.acceptedAt = -1 }
        return adopt(queue, after: explanation, stored: stored, now: now)
    }

    private mutating func fail(
        _ explanation: Explanation, _ cause: HoldingStatus.Trouble.Cause, stored: [BookedDeposit], now: Int64
    ) -> BookChanges {
        let balance = explanation.balance
        let booked = Set(stored.map(\.transaction))
        var queue = explanation.reading.trusted(of: self)
        replay(
            explanation.transfers.filter { !booked.contains($0.transaction) }, of: explanation, stored: [], on: &queue)
        let total = queue.total
        let difference = max(total, balance.amount).reduced(by: min(total, balance.amount))
        var trouble = status.trouble ?? HoldingStatus.Trouble(balance: balance, since: now)
        let isSame = trouble.difference == difference && trouble.isShortfall == (total > balance.amount)
        // An open sweep may still explain the difference.
        if trouble.isAccepted, isSame, !explanation.reading.sweeps.contains(where: \.isOpen) {
            queue.settle(at: balance.amount)
            status.origin = balance.block
            status.acceptedAt = balance.block
            return adopt(queue, after: explanation, stored: [], now: now)
        }
        trouble.isAccepted = trouble.isAccepted && isSame
        trouble.cause = cause
        trouble.balance = balance
        trouble.difference = difference
        trouble.isShortfall = total > balance.amount
        trouble.failures += 1
        status.trouble = trouble
        let hasNews = status.noticed.map { $0.upperBound > balance.block } ?? false
        status.dueAt = now + (hasNews || trouble.isAccepted ? 0 : Self.pause(after: trouble.failures))
        return BookChanges()
    }

    /// The first repeats come with the next rounds, and later ones at least hourly.
    private static func pause(after failures: Int) -> Int64 {
        failures <= 3 ? 0 : min(BalanceCycle.minute << min(failures - 4, 6), BalanceCycle.hour)
    }

    private func replay(
        _ transfers: some Sequence<HoldingTransfer>, of explanation: Explanation, stored: [BookedDeposit],
        on queue: inout MoneyQueue
    ) {
        let known = byID(stored)
        let terms = explanation.reading.terms
        for transfer in transfers {
            let transaction = transfer.transaction
            if transfer.direction == .outgoing {
                let paymentID = explanation.reading.sweep(in: transaction)?.paymentID
                queue.take(transfer.amount, by: BookedDeposit.Sweep(transaction: transaction, paymentID: paymentID))
            } else if explanation.listed.contains(transaction), let time = explanation.times[transfer.block] {
                let id = DepositID(holding: holding, transaction: transaction)
                let first = terms.firstState(of: transfer.amount, at: time)
                queue.append(
                    BookedDeposit(
                        id: id, transaction: transaction, block: transfer.block, time: time,
                        senders: transfer.counterparties, amount: transfer.amount, state: known[id]?.state ?? first,
                        unswept: transfer.amount, dustBefore: .zero, sweep: known[id]?.sweep))
            } else {
                queue.dust = queue.dust + transfer.amount
            }
        }
    }

    /// - Parameter queue: it adds up to the explanation's balance.
    private mutating func adopt(
        _ queue: MoneyQueue, after explanation: Explanation, stored: [BookedDeposit], now: Int64
    ) -> BookChanges {
        let known = byID(stored)
        let terms = explanation.reading.terms
        // One that came and went before the signer watched is nothing that the backend could hold.
        let settled = queue.deposits.filter { known[$0.id] != nil || $0.hasMoney || $0.time >= terms.since }
            .map { $0.settled(by: terms) }
        var changes = BookChanges()
        for deposit in settled where deposit != known[deposit.id] {
            changes.deposits.append(DepositChange(deposit, previous: known[deposit.id]?.state))
        }
        let found = Set(settled.map(\.id))
        changes.removed = deposits.map(\.id).filter { !found.contains($0) }
        deposits = settled.filter(\.isOpen).sorted { $0.place < $1.place }
        status.dust = queue.dust
        status.remainder = queue.remainder
        status.minimum = terms.minimum
        verify(explanation, now: now)
        return changes
    }

    private mutating func verify(_ explanation: Explanation, now: Int64) {
        let balance = explanation.balance
        status.verified = balance
        status.trouble = nil
        if balance.amount == .zero { status.origin = balance.block }
        let listed = Set(status.outflows.map(\.transaction))
        let new = explanation.transfers.filter { $0.direction == .outgoing && !listed.contains($0.transaction) }
            .map { Outflow(transaction: $0.transaction, block: $0.block, amount: $0.amount) }
        let outflows = (status.outflows + new).sorted { $0.block < $1.block }
        if let dropped = outflows.dropLast(Self.mostOutflows).last { status.origin = max(status.origin, dropped.block) }
        status.outflows = outflows.filter { $0.block > status.origin }
        status.noticed = status.noticed.flatMap { blocks in
            blocks.upperBound > balance.block ? max(blocks.lowerBound, balance.block + 1)...blocks.upperBound : nil
        }
        status.dueAt = status.noticed != nil || lacks(explanation.reading.sweeps) ? now : nil
    }

    private func byID(_ stored: [BookedDeposit]) -> [DepositID: BookedDeposit] {
        Dictionary((deposits + stored).map { ($0.id, $0) }) { first, _ in first }
    }
}

extension BookTerms {
    fileprivate func firstState(of amount: Amount, at time: Int64) -> BookedDeposit.State {
        if amount < minimum { return .tooSmall }
        return time < since ? .held : .received
    }
}

extension BookedDeposit {
    /// An outflow never stands for a credit: an uncredited deposit whose money has left is still offered.
    fileprivate func settled(by terms: BookTerms) -> BookedDeposit {
        var deposit = self
        if hasMoney { deposit.sweep = nil }
        switch state {
        case .credited, .swept: deposit.state = hasMoney ? .credited : .swept
        case .tooSmall where hasMoney: deposit.state = terms.firstState(of: amount, at: time)
        case .tooSmall, .received, .held: break
        }
        return deposit
    }
}

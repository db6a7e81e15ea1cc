// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import Intent

/// A deposit as its holding's book has it.
package struct BookedDeposit: Equatable, Sendable {
    /// What a backend sees.
    package enum State: String, CaseIterable, Sendable {
        case received, held, credited, swept
        case tooSmall = "too_small"
    }

    /// What a backend or an operator asks for.
    package enum Request: Sendable {
        case credit, hold, release
    }

    /// The outflow that took the last of a deposit.
    package struct Sweep: Equatable, Sendable {
        /// The bytes of its ID.
        package let transaction: [UInt8]
        /// nil unless the audit log has it as a sweep of credited deposits.
        package let paymentID: String?

        package init(transaction: [UInt8], paymentID: String?) {
            self.transaction = transaction
            self.paymentID = paymentID
        }
    }

    package let id: DepositID
    /// The bytes of its ID.
    package let transaction: [UInt8]
    package let block: Int64
    /// Of the block, in milliseconds since 1970.
    package let time: Int64
    package let senders: [Address]
    package let amount: Amount
    /// Only a credited deposit becomes `swept`. Any other keeps its state if its money leaves.
    package internal(set) var state: State
    /// The part of the amount that is still on the address.
    package internal(set) var unswept: Amount
    /// Unswept dust that arrived just before this deposit, and isn't listed as deposits.
    package internal(set) var dustBefore: Amount
    /// The outflow that took the last of its money; nil while any is left.
    package internal(set) var sweep: Sweep?

    package init(
        id: DepositID, transaction: [UInt8], block: Int64, time: Int64, senders: [Address], amount: Amount,
        state: State, unswept: Amount, dustBefore: Amount, sweep: Sweep?
    ) {
        self.id = id
        self.transaction = transaction
        self.block = block
        self.time = time
        self.senders = senders
        self.amount = amount
        self.state = state
        self.unswept = unswept
        self.dustBefore = dustBefore
        self.sweep = sweep
    }

    /// Whether its holding's book is loaded with it.
    ///
    /// An uncredited deposit holds the later money even if its own seems to have left. After a lost journal, the book
    /// can't tell that a sweep had skipped it as an accepted remainder. But a hold ends once people have moved its
    /// money, because no credit will follow.
    package var isOpen: Bool { hasMoney || state == .received || state == .held && sweep?.paymentID != nil }

    var hasMoney: Bool { unswept != .zero }

    /// The deposit after a request, which is harmless to repeat; nil if its state conflicts with the request.
    ///
    /// Neither a credited deposit nor dust can be held, because a sweep may already be moving it.
    package func after(_ request: Request) -> BookedDeposit? {
        var changed = self
        switch (request, state) {
        case (.credit, _): changed.state = hasMoney ? .credited : .swept
        case (.hold, .received), (.hold, .held): changed.state = .held
        case (.release, .held), (.release, .received): changed.state = .received
        case (.hold, _), (.release, _): return nil
        }
        return changed
    }

    /// Whether the chain's transfers of its transaction show exactly this deposit. Their time must be known.
    package func isConfirmed(by transfers: [HoldingTransfer], to holding: TokenHolding) -> Bool {
        guard id == DepositID(holding: holding, transaction: transaction) else { return false }
        return HoldingTransfer.netted(transfers).contains { found in
            found.holding == holding && found.transaction == transaction && found.direction == .incoming
                && found.amount == amount && found.block == block && found.time == time
                && Set(found.counterparties) == Set(senders)
        }
    }
}

/// A deposit that is new or has changed, for the journal to store.
package struct DepositChange: Equatable, Sendable {
    package let deposit: BookedDeposit
    /// nil for a new deposit.
    package let previous: BookedDeposit.State?

    package init(_ deposit: BookedDeposit, previous: BookedDeposit.State?) {
        self.deposit = deposit
        self.previous = previous
    }

    /// Whether it gets the event `deposit.received`.
    package var isReceived: Bool { deposit.state == .received && previous != .received }
    /// Whether it gets the event `deposit.swept`.
    package var isSwept: Bool { deposit.state == .swept && previous != .swept }
}

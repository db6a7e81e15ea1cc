// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import Intent

/// What is on one address in one token, as of its last verified balance.
///
/// The deposits, the dust and the remainder always add up to that balance. Only an ``Explanation`` changes it.
package struct HoldingBook: Equatable, Sendable {
    /// More unswept dust is kept as an amount, so a flood can't make the book large.
    static let mostListedDust = 100
    static let mostOutflows = 32

    package let holding: TokenHolding
    /// The verified balance, and any trouble since.
    package internal(set) var status: HoldingStatus
    /// The open ones, in the order in which outflows take them.
    package internal(set) var deposits: [BookedDeposit]

    /// - Parameter deposits: in any order.
    package init(holding: TokenHolding, status: HoldingStatus = HoldingStatus(), deposits: [BookedDeposit] = []) {
        self.holding = holding
        self.status = status
        self.deposits = deposits.filter(\.isOpen).sorted { $0.place < $1.place }
    }

    /// Whether a balance needs no explanation. One that is older than the book says nothing.
    package func agrees(with balance: BlockBalance, sweeps: [LoggedSweep], terms: BookTerms) -> Bool {
        let isSettled = status.trouble == nil && status.dueAt == nil && !status.isOutdated(by: terms)
        let isEqual = balance.block < status.verifiedBlock || balance.amount == status.verifiedAmount
        return isSettled && isEqual && addsUp && !lacks(sweeps)
    }

    /// Whether a sweep has taken money that the book still has. If the node also omits an equal deposit, nothing else
    /// shows that.
    package func lacks(_ sweeps: [LoggedSweep]) -> Bool {
        status.verifiedAmount != .zero && status.unlistedOutflows(of: sweeps).contains { $0.block > status.origin }
    }

    /// Remembers transfers that can't be explained yet. An explanation must then reach back to them.
    package mutating func notice(_ transfers: [HoldingTransfer], now: Int64) {
        let blocks = transfers.filter { $0.amount != .zero && $0.block > status.verifiedBlock }.map(\.block)
        guard let first = blocks.min(), let last = blocks.max() else { return }
        status.noticed = min(first, status.noticed?.lowerBound ?? first)...max(last, status.noticed?.upperBound ?? last)
        requestCheck(now: now)
    }

    /// Makes an explanation due.
    package mutating func requestCheck(now: Int64) {
        status.dueAt = min(now, status.dueAt ?? now)
    }

    /// Accepts the trouble's difference. The next explanation books it, unless it finds another one, or none.
    ///
    /// - Returns: false unless an explanation has failed.
    package mutating func acceptRemainder(now: Int64) -> Bool {
        guard let trouble = status.trouble, trouble.cause != .reading else { return false }
        status.trouble?.isAccepted = true
        requestCheck(now: now)
        return true
    }

    /// False only if someone has changed the journal.
    private var addsUp: Bool { MoneyQueue(self).total == status.verifiedAmount }
}

// MARK: - Sweeps

/// What a sweep may move now, or why it may move nothing.
package enum Sweepable: Equatable, Sendable {
    /// More than zero.
    case amount(Amount)
    case nothing
    /// The oldest deposit holds all later money.
    case uncredited(DepositID)
    case unexplained
    /// An earlier sweep is open, or isn't booked yet.
    case awaitingSweep

    /// Zero in all other cases.
    package var amount: Amount {
        if case .amount(let amount) = self { amount } else { .zero }
    }
}

extension HoldingBook {
    /// The oldest money, up to the first deposit that is neither credited nor dust.
    ///
    /// - Parameter terms: nil in a signer that doesn't watch.
    package func sweepable(sweeps: [LoggedSweep], terms: BookTerms?) -> Sweepable {
        guard status.trouble == nil, addsUp else { return .unexplained }
        if let terms, status.isOutdated(by: terms) { return .unexplained }
        guard !sweeps.contains(where: \.isOpen), !lacks(sweeps) else { return .awaitingSweep }
        let amount = sweepableParts.reduce(Amount.zero, +)
        if amount != .zero { return .amount(amount) }
        return deposits.first.map { .uncredited($0.id) } ?? .nothing
    }

    /// What the sweepable amount consists of, oldest first, for a sweep that must be smaller. None is zero.
    package var sweepableParts: [Amount] {
        let free = deposits.prefix { $0.state == .credited || $0.state == .tooSmall }
        let dust = free.count == deposits.count ? status.dust : deposits[free.count].dustBefore
        return free.map { $0.dustBefore + $0.unswept } + (dust == .zero ? [] : [dust])
    }
}

/// The order of a holding's transfers. Within a block it doesn't depend on the node, so every journal agrees on which
/// deposits a sweep has taken.
struct Place: Comparable {
    let block: Int64
    let isOutgoing: Bool
    let transaction: [UInt8]

    static func < (one: Place, other: Place) -> Bool {
        if one.block != other.block { return one.block < other.block }
        if one.isOutgoing != other.isOutgoing { return other.isOutgoing }
        return one.transaction.lexicographicallyPrecedes(other.transaction)
    }
}

extension BookedDeposit {
    var place: Place { Place(block: block, isOutgoing: false, transaction: transaction) }
}

extension HoldingTransfer {
    var place: Place { Place(block: block, isOutgoing: direction == .outgoing, transaction: transaction) }
}

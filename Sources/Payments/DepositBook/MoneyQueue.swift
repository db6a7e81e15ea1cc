// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent

/// A holding's money in the order in which outflows take it: the deposits, later dust, and last the remainder.
struct MoneyQueue {
    /// Also those that an outflow has emptied.
    var deposits: [BookedDeposit]
    var dust: Amount
    var remainder: Amount
    /// All deposits before this one are empty.
    private var firstOpen = 0

    init(_ book: HoldingBook) {
        deposits = book.deposits
        dust = book.status.dust
        remainder = book.status.remainder
    }

    var total: Amount { deposits.reduce(dust + remainder) { $0 + $1.dustBefore + $1.unswept } }

    mutating func forgetUnlistedDust() {
        dust = .zero
        for index in deposits.indices { deposits[index].dustBefore = .zero }
    }

    mutating func append(_ deposit: BookedDeposit) {
        deposits.append(deposit)
        deposits[deposits.count - 1].dustBefore = dust
        dust = .zero
    }

    /// Takes as much of the amount as there is.
    ///
    /// - Parameter sweep: nil if the money left without a transaction.
    mutating func take(_ amount: Amount, by sweep: BookedDeposit.Sweep?) {
        var left = amount
        // A sweep that is booked again keeps its deposits, even if an older one has been found since.
        for index in deposits.indices[firstOpen...]
        where sweep != nil && deposits[index].sweep?.transaction == sweep?.transaction {
            Self.cancel(&left, &deposits[index].dustBefore)
            Self.cancel(&left, &deposits[index].unswept)
        }
        while left != .zero, firstOpen < deposits.count {
            let hadMoney = deposits[firstOpen].hasMoney
            Self.cancel(&left, &deposits[firstOpen].dustBefore)
            Self.cancel(&left, &deposits[firstOpen].unswept)
            guard !deposits[firstOpen].hasMoney else { return }
            if hadMoney { deposits[firstOpen].sweep = sweep }
            firstOpen += 1
        }
        Self.cancel(&left, &dust)
        Self.cancel(&left, &remainder)
    }

    /// Makes the total equal to the balance, through the remainder if possible.
    ///
    /// All dust joins the remainder, because it may be the part of a deposit that the node shows.
    mutating func settle(at balance: Amount) {
        var shortfall = total.reduced(by: balance)
        remainder = remainder + balance.reduced(by: total)
        Self.cancel(&shortfall, &remainder)
        take(shortfall, by: nil)
        forgetUnlistedDust()
        for index in deposits.indices where deposits[index].state == .tooSmall { deposits[index].unswept = .zero }
        remainder = remainder + balance.reduced(by: total)
    }

    /// Reduces both by the smaller one.
    private static func cancel(_ one: inout Amount, _ other: inout Amount) {
        let smaller = min(one, other)
        one = one.reduced(by: smaller)
        other = other.reduced(by: smaller)
    }
}

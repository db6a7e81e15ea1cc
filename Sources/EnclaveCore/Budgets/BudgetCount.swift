// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Rules

/// What one budget has spent, in about 50 slots.
struct BudgetCount: Sendable {
    /// Amounts that return together.
    struct Slot: Sendable {
        let returnsAt: Uptime
        var amount: WholeUnits
    }

    /// The earliest first.
    private(set) var slots: [Slot] = []
    /// The sum of the slots.
    private(set) var spent = WholeUnits.zero

    /// Gives back what was spent more than a window ago.
    mutating func expire(at now: Uptime) {
        while let first = slots.first, first.returnsAt <= now {
            spent = spent.reduced(by: first.amount)
            slots.removeFirst()
        }
    }

    /// Counts an amount that is signed now. It returns after its window, and at most one slot later.
    ///
    /// - Returns: when it returns.
    mutating func spend(_ charge: Charge, at now: Uptime) -> Uptime {
        var returnsAt = now + charge.budget.longestSpan
        if let last = slots.last, last.returnsAt > now + charge.budget.windowSpan { returnsAt = last.returnsAt }
        add(charge.amount, returningAt: returnsAt)
        return returnsAt
    }

    mutating func add(_ amount: WholeUnits, returningAt time: Uptime) {
        guard !amount.isZero else { return }
        let slot = Slot(returnsAt: time, amount: amount)
        switch slots.lastIndex(where: { $0.returnsAt <= time }) {
        case let same? where slots[same].returnsAt == time: slots[same].amount = slots[same].amount + amount
        case let earlier?: slots.insert(slot, at: earlier + 1)
        case nil: slots.insert(slot, at: 0)
        }
        spent = spent + amount
    }

    /// Takes back an amount that was not signed after all, unless it has returned.
    mutating func remove(_ amount: WholeUnits, returningAt time: Uptime) {
        guard let place = slots.lastIndex(where: { $0.returnsAt == time }) else { return }
        slots[place].amount = slots[place].amount.reduced(by: amount)
        spent = spent.reduced(by: amount)
        if slots[place].amount.isZero { slots.remove(at: place) }
    }

    /// When enough has returned for an amount to fit; nil if it never fits.
    func time(toFit amount: WholeUnits, within limit: WholeUnits) -> Uptime? {
        var rest = spent
        for slot in slots {
            rest = rest.reduced(by: slot.amount)
            if rest + amount <= limit { return slot.returnsAt }
        }
        return nil
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Rules

/// What one budget has spent, in about 50 slots. All times are milliseconds of a clock that cannot be set.
struct BudgetCount: Sendable {
    /// Amounts that return together.
    struct Slot: Sendable {
        let returnsAt: Int64
        var amount: WholeUnits
    }

    /// The earliest first.
    private(set) var slots: [Slot] = []
    /// The sum of the slots.
    private(set) var spent = WholeUnits.zero

    /// Gives back what was spent more than a window ago.
    mutating func expire(at now: Int64) {
        while let first = slots.first, first.returnsAt <= now {
            spent = spent.reduced(by: first.amount)
            slots.removeFirst()
        }
    }

    /// What has not returned by now.
    mutating func spent(at now: Int64) -> WholeUnits {
        expire(at: now)
        return spent
    }

    /// Counts an amount that is signed now. It returns after its window, and at most one slot later.
    ///
    /// - Returns: when it returns.
    mutating func spend(_ amount: WholeUnits, of budget: Budget.Identity, at now: Int64) -> Int64 {
        let open = slots.last.flatMap { $0.returnsAt > now + budget.window ? $0.returnsAt : nil }
        let returnsAt = open ?? now + budget.window + budget.slot
        add(amount, returningAt: returnsAt)
        return returnsAt
    }

    mutating func add(_ amount: WholeUnits, returningAt time: Int64) {
        guard !amount.isZero else { return }
        let place = slots.lastIndex { $0.returnsAt <= time }
        if let place, slots[place].returnsAt == time {
            slots[place].amount = slots[place].amount + amount
        } else {
            slots.insert(Slot(returnsAt: time, amount: amount), at: place.map { $0 + 1 } ?? 0)
        }
        spent = spent + amount
    }

    /// Takes back an amount that was not signed after all, unless it has returned.
    mutating func remove(_ amount: WholeUnits, returningAt time: Int64) {
        guard let place = slots.lastIndex(where: { $0.returnsAt == time }) else { return }
        slots[place].amount = slots[place].amount.reduced(by: amount)
        spent = spent.reduced(by: amount)
        if slots[place].amount.isZero { slots.remove(at: place) }
    }

    /// When enough has returned for an amount to fit; nil if it never fits.
    func time(toFit amount: WholeUnits, within limit: WholeUnits) -> Int64? {
        var rest = spent
        for slot in slots {
            rest = rest.reduced(by: slot.amount)
            if rest + amount <= limit { return slot.returnsAt }
        }
        return nil
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Protocol
import Rules

/// A budget has too little left.
struct OverBudget: Error {
    let budget: ShortBudget
    /// With its symbol.
    let needed: String
}

/// What all budgets have spent. All times are milliseconds of a clock that cannot be set.
struct Ledger: Sendable {
    /// What an operation, with all its replacements, has taken of one budget.
    struct Counted: Sendable {
        let budget: Budget.Identity
        /// The most that one of them costs.
        var amount: WholeUnits
        /// When the first of it returns. From then on, the operation counts again.
        let returnsAt: Int64
        /// Of the last reservation that relies on it.
        var serial: UInt64
    }

    /// Amounts that are counted, for a signature that is being made.
    struct Reservation: Sendable {
        let operation: [UInt8]
        let serial: UInt64
        /// Each with the time at which it returns.
        let charges: [Charge]
        /// What the operation had taken before.
        fileprivate let before: [Counted]
    }

    /// An array would hash each of its bytes alone, which shows in the cost of a signature.
    private struct Operation: Hashable {
        let bytes: [UInt8]

        func hash(into hasher: inout Hasher) {
            unsafe bytes.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        }
    }

    /// Of ``Counted``, in each of two generations. An operation that is forgotten counts again.
    static let generationSize = 8192

    private(set) var counts: [Budget.Identity: BudgetCount] = [:]
    private var young: [Operation: [Counted]] = [:]
    private var old: [Operation: [Counted]] = [:]
    private var youngSize = 0
    private var serial: UInt64 = 0

    /// Counts what an operation adds to each budget: to all of them, or if one is short, to none.
    ///
    /// - Parameter operation: equal for operations of which only one can be executed.
    mutating func reserve(
        _ costs: [(budget: Budget, amount: WholeUnits)], for operation: [UInt8], at now: Int64
    ) throws(OverBudget) -> Reservation {
        let before = counted(operation, at: now)
        try requireRoom(for: costs, beyond: before, at: now)
        serial += 1
        var (after, charges) = (before, [Charge]())
        for (budget, cost) in costs where !cost.isZero {
            let identity = budget.identity
            let place = after.firstIndex { $0.budget == identity }
            let added = cost.reduced(by: place.map { after[$0].amount } ?? .zero)
            guard !added.isZero else { continue }
            let returnsAt = counts[identity, default: BudgetCount()].spend(added, of: identity, at: now)
            charges.append(Charge(added, to: identity, time: returnsAt))
            if let place {
                after[place].amount = cost
            } else {
                after.append(Counted(budget: identity, amount: cost, returnsAt: returnsAt, serial: serial))
            }
        }
        for place in after.indices { after[place].serial = serial }
        remember(after, of: operation)
        return Reservation(operation: operation, serial: serial, charges: charges, before: before)
    }

    /// The same check, without counting anything.
    mutating func requireRoom(
        for costs: [(budget: Budget, amount: WholeUnits)], operation: [UInt8], at now: Int64
    ) throws(OverBudget) {
        try requireRoom(for: costs, beyond: counted(operation, at: now), at: now)
    }

    /// Of several short budgets, it names the one with the longest wait.
    private mutating func requireRoom(
        for costs: [(budget: Budget, amount: WholeUnits)], beyond counted: [Counted], at now: Int64
    ) throws(OverBudget) {
        var shortages: [OverBudget] = []
        for (budget, cost) in costs {
            let added = cost.reduced(by: counted.first { $0.budget == budget.identity }?.amount ?? .zero)
            let spent = counts[budget.identity]?.spent(at: now) ?? .zero
            guard !added.isZero, spent + added > budget.limit else { continue }
            let count = count(of: budget.identity, at: now)
            let short = ShortBudget(
                name: budget.name, left: budget.identity.text(budget.limit.reduced(by: count.spent)),
                wait: count.time(toFit: added, within: budget.limit).map { $0 - now })
            shortages.append(OverBudget(budget: short, needed: budget.identity.text(added)))
        }
        if let longest = shortages.max(by: { $0.budget.wait ?? .max < $1.budget.wait ?? .max }) { throw longest }
    }

    /// Takes back a reservation whose signature was not made. If a replacement has relied on it since, it stays.
    mutating func release(_ reservation: Reservation) {
        guard young[Operation(bytes: reservation.operation)]?.first?.serial == reservation.serial else { return }
        for charge in reservation.charges {
            counts[charge.budget]?.remove(charge.amount, returningAt: charge.time ?? 0)
        }
        young[Operation(bytes: reservation.operation)] = reservation.before
    }

    mutating func count(of budget: Budget.Identity, at now: Int64) -> BudgetCount {
        counts[budget]?.expire(at: now)
        return counts[budget] ?? BudgetCount()
    }

    /// Counts what another run has signed, or may have.
    mutating func add(_ amount: WholeUnits, to budget: Budget.Identity, returningAt time: Int64) {
        counts[budget, default: BudgetCount()].add(amount, returningAt: time)
    }

    /// Drops the counts that have nothing left to return. Those of a budget that newer rules lack stay until then.
    mutating func tidy(at now: Int64) {
        for budget in counts.keys where count(of: budget, at: now).slots.isEmpty { counts[budget] = nil }
    }

    // MARK: Operations that are counted

    private func counted(_ operation: [UInt8], at now: Int64) -> [Counted] {
        let key = Operation(bytes: operation)
        return (young[key] ?? old[key] ?? []).filter { $0.returnsAt > now }
    }

    mutating func remember(_ counted: [Counted], of operation: [UInt8]) {
        guard !counted.isEmpty else { return }
        if youngSize >= Self.generationSize { (old, young, youngSize) = (young, [:], 0) }
        youngSize += counted.count - (young.updateValue(counted, forKey: Operation(bytes: operation))?.count ?? 0)
    }

    /// How many entries it keeps for operations.
    var rememberedCount: Int { [young, old].flatMap(\.values).map(\.count).reduce(0, +) }

    /// The newest entries.
    func newest(_ count: Int, at now: Int64) -> [(operation: [UInt8], counted: Counted)] {
        let all = young.merging(old) { newer, _ in newer }.flatMap { operation, counted in
            counted.filter { $0.returnsAt > now }.map { (operation: operation.bytes, counted: $0) }
        }
        return all.sorted { $0.counted.serial < $1.counted.serial }.suffix(count)
    }
}

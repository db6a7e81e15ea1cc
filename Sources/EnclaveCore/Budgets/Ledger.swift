// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Protocol
package import Rules
package import Wallets

/// A budget has too little left.
struct OverBudget: Error {
    let budget: ShortBudget
    /// With its symbol.
    let needed: String
}

/// What all budgets have spent. All times are milliseconds of a clock that cannot be set.
package struct Ledger: Sendable {
    /// Whether the audit log tells an amount.
    enum Logging: Equatable, Sendable {
        /// This run has made its entry. No later entry reaches the log without that one.
        case done
        /// This call will make its entry, unless it fails.
        case pending(call: UInt64)
        /// Another run has made its entry, which may never have reached a disk.
        case byOtherRun
    }

    /// What an operation, with all its replacements, has taken of one budget.
    struct Counted: Sendable {
        let budget: Budget.Identity
        /// The most that one of them costs.
        var amount: WholeUnits
        /// When the first of it returns. From then on, the operation counts again.
        let returnsAt: Int64
        /// Of the last reservation that relies on it.
        var serial: UInt64
        var logging: Logging
    }

    /// Amounts that are counted, for a signature that is being made.
    package struct Reservation: Sendable {
        package let operation: InlineDigest
        let serial: UInt64
        /// Each with the time at which it returns.
        package let charges: [Charge]
        /// What its entry in the audit log must say. That is more than the charges if it relies on an amount whose own
        /// entry may never reach the log.
        let logged: [Charge]
        fileprivate let call: UInt64?
        /// What the operation had taken before.
        fileprivate let before: [Counted]
    }

    /// Of ``Counted``, in each of two generations. An operation that is forgotten counts again.
    static let generationSize = 8192

    private(set) var counts: [Budget.Identity: BudgetCount] = [:]
    private var young = CountedOperations()
    private var old = CountedOperations()
    private var serial: UInt64 = 0

    /// Counts what an operation adds to each budget: to all of them, or if one is short, to none.
    ///
    /// - Parameters:
    ///   - operation: equal for operations of which only one can be executed.
    ///   - call: the number of the call, whose entries are made together; nil if it makes none.
    mutating func reserve(
        _ costs: [(budget: Budget, amount: WholeUnits)], for operation: [UInt8], in call: UInt64? = nil, at now: Int64
    ) throws(OverBudget) -> Reservation {
        let name = CountedOperations.Name(operation)
        let before = counted(name, at: now)
        try requireRoom(for: costs, beyond: before, at: now)
        serial += 1
        var (after, charges, logged) = (before, [Charge](), [Charge]())
        let logging = call.map(Logging.pending) ?? .done
        for (budget, cost) in costs where !cost.isZero {
            let identity = budget.identity
            let place = after.firstIndex { $0.budget == identity }
            let added = cost.reduced(by: place.map { after[$0].amount } ?? .zero)
            var unlogged = added
            if let place, after[place].logging != .done, after[place].logging != logging {
                unlogged = added + after[place].amount
            }
            guard !unlogged.isZero else { continue }
            logged.append(Charge(unlogged, to: identity))
            if let place { after[place].logging = logging }
            guard !added.isZero else { continue }
            let returnsAt = counts[identity, default: BudgetCount()].spend(added, of: identity, at: now)
            charges.append(Charge(added, to: identity, time: returnsAt))
            if let place {
                after[place].amount = cost
            } else {
                after.append(
                    Counted(budget: identity, amount: cost, returnsAt: returnsAt, serial: serial, logging: logging))
            }
        }
        for place in after.indices { after[place].serial = serial }
        remember(after, of: name)
        return Reservation(
            operation: name, serial: serial, charges: charges, logged: logged, call: call, before: before)
    }

    /// Takes note that the entry of a reservation is made.
    mutating func noteEntry(of reservation: Reservation) {
        guard let call = reservation.call else { return }
        if !young.noteEntry(of: reservation.operation, in: call) { old.noteEntry(of: reservation.operation, in: call) }
    }

    /// The same check, without counting anything.
    mutating func requireRoom(
        for costs: [(budget: Budget, amount: WholeUnits)], operation: [UInt8], at now: Int64
    ) throws(OverBudget) {
        try requireRoom(for: costs, beyond: counted(CountedOperations.Name(operation), at: now), at: now)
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
        guard young.counted(reservation.operation)?.first?.serial == reservation.serial else { return }
        for charge in reservation.charges {
            counts[charge.budget]?.remove(charge.amount, returningAt: charge.time ?? 0)
        }
        young.set(reservation.before, of: reservation.operation)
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

    func counted(_ operation: CountedOperations.Name, at now: Int64) -> [Counted] {
        (young.counted(operation) ?? old.counted(operation) ?? []).filter { $0.returnsAt > now }
    }

    mutating func remember(_ counted: [Counted], of operation: CountedOperations.Name) {
        guard !counted.isEmpty else { return }
        if young.size >= Self.generationSize { old = exchange(&young, with: CountedOperations()) }
        young.set(counted, of: operation)
    }

    /// How many entries it keeps for operations.
    var rememberedCount: Int { young.size + old.size }

    /// The names of the newest operations, the oldest first.
    func newest(_ count: Int, at now: Int64) -> [CountedOperations.Name] {
        let all = Set(young.names).union(old.names).compactMap { name in
            counted(name, at: now).first.map { (name: name, serial: $0.serial) }
        }
        return all.sorted { $0.serial < $1.serial }.suffix(count).map(\.name)
    }
}

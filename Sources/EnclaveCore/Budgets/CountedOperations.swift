// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Rules
import Wallets

/// A charge in this run's counts.
struct CountedCharge: Sendable {
    var charge: Charge
    let returnsAt: Uptime
}

/// What one request asks of one budget.
struct Claim: Sendable {
    let budget: Budget
    /// What its operation has taken already.
    let taken: WholeUnits
    /// What it costs beyond that; zero for a repeat.
    let added: WholeUnits
}

/// What an operation, with all its replacements, has taken of its budgets.
struct CountedOperation: Sendable {
    /// For each budget, the most that one of them costs, and when the first of that returns. From then on, the
    /// operation counts again.
    var charges: [CountedCharge] = []
    /// The serial of the last reservation that relies on it; 0 if another run made that.
    var lastReservation: UInt64 = 0
    var unlogged = UnloggedAmounts()

    /// One claim for each budget that the request costs anything.
    func claims(for costs: [(budget: Budget, amount: WholeUnits)]) -> [Claim] {
        costs.filter { !$0.amount.isZero }.map { budget, cost in
            let taken = amountTaken(of: budget.identity)
            return Claim(budget: budget, taken: taken, added: cost.reduced(by: taken))
        }
    }

    private func amountTaken(of budget: Budget.Identity) -> WholeUnits {
        guard let counted = charges.first(where: { $0.charge.budget == budget }) else { return .zero }
        return counted.charge.amount
    }

    mutating func add(_ added: Charge, returningAt time: Uptime) {
        if let place = charges.firstIndex(where: { $0.charge.budget == added.budget }) {
            charges[place].charge = Charge(charges[place].charge.amount + added.amount, to: added.budget)
        } else {
            charges.append(CountedCharge(charge: added, returnsAt: time))
        }
    }
}

/// The latest operations, in two generations. When the young one is full, the old one is forgotten. That is safe,
/// because an operation that is forgotten counts again.
struct CountedOperations: Sendable {
    /// In charges.
    static let generationSize = 8192

    private var young: [InlineDigest: CountedOperation] = [:]
    private var old: [InlineDigest: CountedOperation] = [:]
    private var chargesOfYoung = 0

    /// How many charges it keeps.
    var size: Int { [young, old].joined().reduce(0) { $0 + $1.value.charges.count } }

    /// Without the charges that have returned by now. An unknown operation has none.
    func counted(_ name: InlineDigest, at now: Uptime) -> CountedOperation {
        guard var operation = young[name] ?? old[name] else { return CountedOperation() }
        operation.charges.removeAll { $0.returnsAt <= now }
        return operation
    }

    /// nil if the operation is not young, so that its reservation is never taken back.
    func lastReservation(of name: InlineDigest) -> UInt64? { young[name]?.lastReservation }

    mutating func remember(_ operation: CountedOperation, as name: InlineDigest) {
        guard !operation.charges.isEmpty else { return }
        if chargesOfYoung >= Self.generationSize {
            old = young
            young = [:]
            chargesOfYoung = 0
        }
        replace(name, with: operation)
    }

    /// Changes the young generation only. A repeated operation takes no more room, so it pushes no others out.
    mutating func replace(_ name: InlineDigest, with operation: CountedOperation) {
        if let former = young[name] { chargesOfYoung -= former.charges.count }
        young[name] = operation.charges.isEmpty ? nil : operation
        chargesOfYoung += operation.charges.count
    }

    mutating func noteEntry(of name: InlineDigest, in call: UInt64) {
        if young[name] != nil {
            young[name]?.unlogged.noteEntry(of: call)
        } else {
            old[name]?.unlogged.noteEntry(of: call)
        }
    }

    /// The names of the newest operations that still count, the oldest first.
    func newest(_ count: Int, at now: Uptime) -> [InlineDigest] {
        let all = Set(young.keys).union(old.keys).compactMap { name in
            let operation = counted(name, at: now)
            return operation.charges.isEmpty ? nil : (name: name, serial: operation.lastReservation)
        }
        return all.sorted { $0.serial < $1.serial }.suffix(count).map(\.name)
    }
}

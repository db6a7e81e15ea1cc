// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Protocol
import Rules

/// What budgets have counted for a signature that is being made.
struct HeldReservation: Sendable {
    let amounts: Ledger.Reservation
    let custody: LockedCustody
    /// Changes with each grant that the run takes, whose counts are other ones.
    let ticket: [UInt8]

    /// For a signature that was not made after all.
    func release(_ clocks: () -> Clocks) { withOwnGrant(clocks) { $0?.ledger.release(amounts) } }

    /// For a signature whose entry is made.
    func noteEntry(_ clocks: () -> Clocks) { withOwnGrant(clocks) { $0?.ledger.noteEntry(of: amounts) } }

    /// Does nothing if the run has taken another grant since.
    private func withOwnGrant(_ clocks: () -> Clocks, _ change: (inout Grant?) -> Void) {
        custody.with(clocks) { custody, _ in
            if custody.ticket == ticket { change(&custody.grant) }
        }
    }
}

/// Why the budgets of a rule do not pay.
enum Shortage {
    case overBudget(OverBudget, rule: String)
    case noGrant(NoGrant, rule: String)

    /// For a request that a later rule leaves to approvers.
    var cause: WaitingCause {
        switch self {
        case .overBudget(let over, let rule):
            var cause = WaitingCause(.overBudget, rule: rule, over.sentence)
            cause.budget = over.budget.name
            cause.left = over.budget.left
            return cause
        case .noGrant(_, let rule):
            return WaitingCause(
                .noGrant, rule: rule,
                "The rule \"\(rule)\" has budgets, but the enclave doesn't hold a grant to spend them.")
        }
    }
}

extension RuledOperation {
    enum BudgetsAnswer {
        /// With the reservation, if one was asked for.
        case enough(HeldReservation?)
        case short(Shortage)
    }

    /// Checks the rule's budgets and counts the operation, in one step under one lock.
    ///
    /// - Parameter reserving: false only checks.
    func askBudgets(of match: SigningRules.Match, reserving: Bool) throws -> BudgetsAnswer {
        guard let intent = match.use.intent, let custody else { throw EnclaveError(.internalFailure) }
        let key = intent.replacementKey ?? hash
        let costs = match.rule.budgets.map { (budget: $0, amount: $0.cost(of: intent)) }
        do {
            let reservation: HeldReservation? = try custody.with(enclave.clocks) { held, now in
                guard reserving else {
                    try held.withLedger(underVersion: rules.version, now) {
                        try $0.requireRoom(for: costs, operation: key, at: now.uptime)
                    }
                    return nil
                }
                let amounts = try held.withLedger(underVersion: rules.version, now) {
                    try $0.reserve(costs, for: key, in: pipeline.callNumber, at: now.uptime)
                }
                do {
                    try enclave.store?.cover(amounts, of: match.rule.budgets, in: held.grant, now)
                } catch {
                    held.grant?.ledger.release(amounts)
                    throw error
                }
                return HeldReservation(amounts: amounts, custody: custody, ticket: held.ticket)
            }
            return .enough(reservation)
        } catch let over as OverBudget {
            return .short(.overBudget(over, rule: match.rule.name))
        } catch let missing as NoGrant {
            return .short(.noGrant(missing, rule: match.rule.name))
        }
    }
}

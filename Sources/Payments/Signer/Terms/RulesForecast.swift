// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import PaymentEngine
import Rules
import SignerAPI
import TextFormats

/// Tells what the rules would say of payments that are made one after the other. It only informs: the enclave decides.
struct RulesForecast {
    /// What would happen to one payment.
    struct Outcome {
        /// nil if it would be signed at once.
        let reason: Reason?
        var explanation: String?
        /// The first budget that has too little left, also if a later rule permits the payment.
        var shortBudget: ShortBudget?
        /// Whether nothing but its fee keeps a rule from permitting it.
        var isFeeTooHigh = false
        /// Whether each rule for it has a budget whose whole limit is too small.
        var exceedsLimit = false
        /// Whether it must wait for room in a budget, once it's approved.
        var waitsForBudget = false
        /// What it takes of the budgets, once it's approved.
        var costs: [(budget: Budget, cost: WholeUnits)] = []
        /// Whether it asks people only because no enclave holds the grant.
        var lacksGrant = false

        /// For the signer's API; nil if it would be signed at once.
        var word: String? { isFeeTooHigh ? SignerError.Cause.feeTooHigh.rawValue : reason?.rawValue }
    }

    struct ShortBudget {
        let name: String
        let symbol: String
        var countsOnlyFees = false
        /// Whether the payment alone is more than the limit, so that waiting doesn't help.
        var isTooSmall = false
        /// In milliseconds.
        var fullIn: Int64?
    }

    private let rules: SigningRules
    /// By the names of the budgets; empty if no run holds their grant.
    private let atStart: [String: WholeUnits]
    private let statuses: [RunStatus.Budget]
    /// What the payments so far would take of each budget.
    private var taken: [String: WholeUnits] = [:]
    /// The same with the payments that it has too little for.
    private var wanted: [String: WholeUnits] = [:]
    /// What approved payments would take once there is room.
    private var deferred: [String: WholeUnits] = [:]

    /// - Parameter holder: the run with the grant.
    init(_ rules: SigningRules, holder: RunStatus?) {
        self.rules = rules
        var left: [String: WholeUnits] = [:]
        statuses = holder?.budgets ?? []
        for budget in statuses { left[budget.name] = Self.units(in: budget.left) }
        atStart = left
    }

    /// For a payment that is approved at once, if it needs approvals.
    ///
    /// - Parameter feeMargin: coins that count against the budgets beside the fee.
    mutating func add(_ use: WalletUse, by caller: String, feeMargin: Amount = .zero) -> Outcome {
        approve(ruling(on: use, by: caller, requiringApprovals: false, feeMargin: feeMargin))
    }

    /// For a payment of the signer, which waits out a passing condition unless it's held. A request that waits for
    /// people takes nothing of a budget until ``approve(_:)``.
    mutating func submit(_ use: WalletUse, by caller: String, after review: Review) -> Outcome {
        var outcome = ruling(on: use, by: caller, requiringApprovals: review.requiresApprovals, feeMargin: .zero)
        let rule = rules.match(use, by: caller)?.rule
        let asksPeople = outcome.reason == .approvalRequired
        if review.requiresApprovals, rule != nil {
            let cause = Self.cause(ofHold: review)
            if asksPeople || outcome.reason == .notPermitted {
                outcome.explanation = [cause, outcome.explanation].compactMap(\.self).joined(separator: " ")
            }
            return outcome
        }
        let way = asksPeople ? " To ask approvers instead, add --hold." : ""
        if asksPeople, outcome.lacksGrant {
            return Outcome(reason: .noGrant, explanation: "No enclave holds the budget grant.\(way)")
        }
        guard rule == nil || asksPeople && outcome.shortBudget == nil,
            let (nearest, failure) = rules.nearest(to: use, by: caller, before: rule?.name),
            PassingCondition(reason: Reason.notPermitted.rawValue, condition: failure.condition) == .highFee
        else { return outcome }
        let cause = rules.refusal(of: use, closest: nearest, failure, noun: "payment")
        return Outcome(
            reason: .notPermitted, explanation: "\(cause) It waits for fees to drop.\(way)", isFeeTooHigh: true)
    }

    private static func cause(ofHold review: Review) -> String {
        if review.doubt != nil { return "There is a doubt about its recipient." }
        if review.earlierTerms != nil { return "It's a correction." }
        if review.isHeldBySender { return "You hold it for approval." }
        if review.wasRejectedAlone { return "This ID was rejected before." }
        guard let rejection = review.sentAfter else { return "This ID has waited for approval before." }
        return "\(ForeignText.quoted(rejection.name)) rejected this list, so it's marked as sent again."
    }

    /// Counts a payment that people have approved. Any other outcome stays as it is.
    mutating func approve(_ outcome: Outcome) -> Outcome {
        var outcome = outcome
        if let short = outcome.costs.first(where: { shortage(of: $0.budget, for: $0.cost) != nil }) {
            for (budget, cost) in outcome.costs { deferred[budget.name] = deferred[budget.name, default: .zero] + cost }
            let wait = "It then waits for room in the budget \(ForeignText.quoted(short.budget.name))."
            outcome.explanation = [outcome.explanation, wait].compactMap(\.self).joined(separator: " ")
            outcome.waitsForBudget = true
        } else {
            take(outcome.costs)
        }
        return outcome
    }

    private mutating func take(_ costs: [(budget: Budget, cost: WholeUnits)]) {
        for (budget, cost) in costs { taken[budget.name] = taken[budget.name, default: .zero] + cost }
    }

    /// The first rule that matches decides. If its budgets are short, its fallbacks do.
    private mutating func ruling(
        on use: WalletUse, by caller: String, requiringApprovals: Bool, feeMargin: Amount
    ) -> Outcome {
        guard let first = rules.match(use, by: caller) else { return refusal(of: use, by: caller) }
        if !requiringApprovals || first.rule.approvals > 0 {
            for (budget, cost) in Self.costs(of: first, plus: feeMargin) {
                wanted[budget.name] = wanted[budget.name, default: .zero] + cost
            }
        }
        var shortage: Outcome?
        var ceiling: ShortBudget?
        var exceedsLimit = true
        for match in rules.fallbacks(from: first, use, by: caller, requiringApprovals: requiringApprovals) {
            let costs = Self.costs(of: match, plus: feeMargin)
            if let found = costs.compactMap({ self.shortage(of: $0.budget, for: $0.cost) }).first {
                shortage = shortage ?? found
                if match.rule.approvals > 0 { ceiling = found.shortBudget }
                if costs.allSatisfy({ $0.cost <= $0.budget.limit }) { exceedsLimit = false }
                continue
            }
            guard match.rule.approvals == 0 else {
                var outcome = Self.approvals(under: match.rule, after: shortage)
                outcome.costs = costs
                outcome.lacksGrant = shortage?.reason == .noGrant
                return outcome
            }
            take(costs)
            return Outcome(reason: nil, explanation: nil, shortBudget: shortage?.shortBudget)
        }
        guard let shortage else {
            return Outcome(reason: .notPermitted, explanation: "No rule with approvals applies to it.")
        }
        var outcome = Self.refusal(after: shortage, ceiling: ceiling)
        if exceedsLimit, outcome.reason == .overBudget, let budget = ceiling ?? shortage.shortBudget {
            outcome.exceedsLimit = true
            outcome.explanation = "This is more than the whole budget \(ForeignText.quoted(budget.name))."
        }
        return outcome
    }

    /// Before any payment; nil if no run holds the budget's grant.
    func left(of budget: Budget) -> WholeUnits? { atStart[budget.name] }

    /// What the payments so far need of each budget.
    var budgets: [CheckedBudget] {
        rules.budgets.compactMap { budget in
            let approved = deferred[budget.name].map { $0 + taken[budget.name, default: .zero] }
            guard let needed = [wanted[budget.name], taken[budget.name], approved].compactMap(\.self).max() else {
                return nil
            }
            let exceedsLimit = needed > budget.limit
            let status = exceedsLimit ? nil : statuses.first { $0.name == budget.name }
            return CheckedBudget { checked in
                checked.title = budget.name
                checked.limit = budget.plainWords
                checked.left = atStart[budget.name].map { budget.identity.text($0) }
                checked.needed = budget.identity.text(needed)
                checked.retryAfter = status.flatMap { Self.wait(for: needed, in: $0) }
                checked.exceedsLimit = exceedsLimit
            }
        }
    }

    /// The most milliseconds until a budget has an amount; nil if it has it now. A status tells only the first and the
    /// last return.
    static func wait(for needed: WholeUnits, in status: RunStatus.Budget) -> Int64? {
        guard let left = units(in: status.left), left < needed else { return nil }
        return left + (units(in: status.returning) ?? .zero) < needed ? status.fullIn : status.returnsIn
    }

    private static func units(in amount: String?) -> WholeUnits? {
        amount.flatMap { WholeUnits(String($0.prefix { $0 != " " })) }
    }

    private static func costs(of match: SigningRules.Match, plus coins: Amount) -> [(budget: Budget, cost: WholeUnits)]
    {
        guard let intent = match.use.intent else { return [] }
        return match.rule.budgets.map { budget in
            let coin = budget.entries(for: .coin, on: intent.network, chainID: intent.chainID).first
            let margin = coin.map { WholeUnits(coins, decimals: $0.decimals) } ?? .zero
            return (budget: budget, cost: budget.cost(of: intent) + margin)
        }.filter { !$0.cost.isZero }
    }

    private func shortage(of budget: Budget, for cost: WholeUnits) -> Outcome? {
        let name = ForeignText.quoted(budget.name)
        guard let left = atStart[budget.name] else {
            return Outcome(reason: .noGrant, explanation: "No enclave holds the grant for the budget \(name).")
        }
        guard taken[budget.name, default: .zero] + cost > left else { return nil }
        let short = ShortBudget(
            name: budget.name, symbol: budget.identity.symbol, countsOnlyFees: budget.countsOnlyFees,
            isTooSmall: cost > budget.limit, fullIn: statuses.first { $0.name == budget.name }?.fullIn)
        return Outcome(
            reason: .overBudget, explanation: "The budget \(name) doesn't have enough left.", shortBudget: short)
    }

    /// - Parameter ceiling: the budget that stops a rule with approvals.
    private static func refusal(after shortage: Outcome, ceiling: ShortBudget?) -> Outcome {
        guard let ceiling, let first = shortage.shortBudget, ceiling.name != first.name else { return shortage }
        let name = ForeignText.quoted(ceiling.name)
        let explanation = "This is more than approvers can allow. The budget \(name) doesn't have enough left."
        return Outcome(reason: shortage.reason, explanation: explanation, shortBudget: first)
    }

    private static func approvals(under rule: Rule, after shortage: Outcome?) -> Outcome {
        let count = ApprovalText.words(forApprovals: rule.approvals)
        let sentences = [shortage?.explanation, "The rule \(ForeignText.quoted(rule.name)) requires \(count)."]
        return Outcome(
            reason: .approvalRequired, explanation: sentences.compactMap(\.self).joined(separator: " "),
            shortBudget: shortage?.shortBudget)
    }

    private func refusal(of use: WalletUse, by caller: String) -> Outcome {
        guard let (rule, failure) = rules.nearest(to: use.declaringRecipient, by: caller) else {
            return Outcome(reason: .notPermitted, explanation: "The signer's caller has no rule for this chain.")
        }
        var cause = rules.refusal(of: use, closest: rule, failure, noun: "payment")
        if failure.name == .receivers, rule.receivers.ownWallets != nil, use.ownRecipient == nil {
            cause += " To move money between a deposit wallet and your other wallets, use renclave sweep."
        }
        return Outcome(reason: .notPermitted, explanation: cause)
    }
}

extension WalletUse {
    /// The same use, with its recipient declared as a wallet that no rule lists. The rules decide alike, but don't
    /// advise `to_wallet`, which a row can't have.
    fileprivate var declaringRecipient: WalletUse {
        guard ownRecipient == nil, let intent, let paid = intent.transfers.first(where: { !$0.isFee }) else {
            return self
        }
        var use = self
        use.ownRecipient = OwnRecipient(origin: nil, walletID: [], address: paid.receiver.address, paidBy: intent)
        return use
    }
}

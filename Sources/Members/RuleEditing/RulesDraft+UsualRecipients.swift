// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
import RuleAnalysis
import Rules
import Session

extension RulesDraft {
    /// The allowlist of a new limit whose terms name no recipients. It's empty if they do, or if anyone is to be paid.
    ///
    /// It comes only from rules for the same chain, because a Safe or an exchange's address may exist on only one, and
    /// only from rules that require no more approvals.
    ///
    /// - Parameter paying: the rules under which the caller already pays this asset from this wallet.
    mutating func recipients(
        toInheritBy daily: DailyRules, of caller: String, approvals: Int, preferring paying: [Int]
    ) throws(CommandFailure) -> [String] {
        guard daily.allowlist.isEmpty, !daily.terms.paysAnyone else { return [] }
        let rules = before.rules
        let listing = rules.indices.filter { rules[$0].paysOthers && rules[$0].receivers.payees != nil }
        guard !listing.isEmpty else {
            try requireNoRemovedAllowlist(before: daily)
            return []
        }
        let usable = listing.filter { rules[$0].isFor(daily.chainWord) && rules[$0].approvals <= approvals }
        let nearestFirst = [usable.filter(paying.contains), usable.filter { rules[$0].callers.names.contains(caller) }]
        let models = nearestFirst.first { !$0.isEmpty } ?? usable
        guard let model = models.first else {
            throw Self.unknownRecipients(
                "Your rules have an allowlist, but none that this limit can use on \(daily.chainName).")
        }
        guard models.allSatisfy({ rules[$0].receivers.payees == rules[model].receivers.payees }) else {
            throw Self.unknownRecipients("The rules \(names(of: models)) have different allowlists.")
        }
        remarks.append("Note: The new limit has the allowlist of \(names(of: [model])).")
        return list("to", of: model)
    }

    /// An allowlist goes with its rule. The rule leaves at most its budgets.
    private func requireNoRemovedAllowlist(before daily: DailyRules) throws(CommandFailure) {
        guard !before.rules.contains(where: \.paysOthers) || !daily.continuedBudgets.isEmpty else { return }
        throw Self.unknownRecipients("This limit may replace a removed rule that had an allowlist.")
    }

    private static func unknownRecipients(_ cause: String) -> CommandFailure {
        .failed(
            "\(cause) Nothing was written.",
            hint: "Pass --to NAME or --to NAME=ADDRESS for each recipient. To let it pay anyone, pass --anyone.")
    }
}

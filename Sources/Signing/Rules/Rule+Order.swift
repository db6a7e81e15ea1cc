// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// When a later rule may decide in the place of an earlier one. The enclave's search and the tool's analysis both ask
// here.
extension Rule {
    /// What the search for a fallback does at a rule that matches.
    package enum FallbackStep: Sendable {
        case decides
        case isSkipped
        /// Approvals without budgets are never skipped, so that no later rule signs what they guard.
        case endsSearch
    }

    /// - Parameter short: the earlier rules that match, and whose budgets have too little left.
    package func step(after short: some Sequence<Rule>) -> FallbackStep {
        if short.allSatisfy(canFollow) { return .decides }
        return kind.reliesOnApprovers ? .endsSearch : .isSkipped
    }

    /// Passkeys must not get past budgets that stand beside approvals.
    private func canFollow(_ short: Rule) -> Bool {
        guard short.approvals > 0 else { return approvals > 0 || !budgets.isEmpty }
        guard !budgets.isEmpty else { return needsApprovalByKey }
        // With the same budgets, it could sign only if an amount returned between two looks.
        return !Set(budgets.map(\.identity)).isSuperset(of: short.budgets.map(\.identity))
    }

    /// Whether getting a signature under this rule is no easier than under an earlier one.
    package func demandsAsMuch(as earlier: Rule) -> Bool {
        guard earlier.budgets.isEmpty || !budgets.isEmpty || canFollow(earlier) else { return false }
        guard earlier.approvals > 0 else { return true }
        guard approvals >= earlier.approvals, approvalsByKey >= earlier.approvalsByKey else { return false }
        guard approvalsOutsideLists >= earlier.approvalsOutsideLists else { return false }
        return approvalTerms.areWithin(earlier.approvalTerms) || hasStrongerApprovers(than: earlier)
    }

    /// Other people are a way around those whom a rule lists, except in these cases.
    private func hasStrongerApprovers(than earlier: Rule) -> Bool {
        // Such a rule takes over anyway, as soon as a request exceeds the budgets.
        if !earlier.budgets.isEmpty, !earlier.needsApprovalByKey, needsApprovalByKey { return true }
        guard !approvalTerms.namesOutsider else { return false }
        // Such a person may be there as a check on the members, unless a budget already limits their part.
        guard !earlier.approvalTerms.requiresOutsider || !earlier.budgets.isEmpty else { return false }
        return earlier.approvalTerms.namesOutsider || approvals > earlier.approvals
    }

    private var approvalsByKey: Int { approvals - approvalTerms.mostPasskeys }
    private var approvalsOutsideLists: Int { approvalTerms.acceptsPasskeyLists ? approvalsByKey : approvals }
}

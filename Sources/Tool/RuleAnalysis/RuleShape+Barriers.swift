// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import Rules

/// Two rules of a document. The enclave refuses a request that matches the weaker one, if it fails the earlier,
/// stricter one only by a safeguard or a side effect. No rule after the weaker one is then tried.
struct Barrier {
    let stricter: RuleShape
    let weaker: RuleShape
    let placeOfWeaker: Int

    /// Each pair for which there may be such a request.
    static func all(among rules: [RuleShape]) -> [Barrier] {
        rules.enumerated().flatMap { place, weaker in
            rules[..<place].filter { $0.mayBar(weaker) }
                .map { Barrier(stricter: $0, weaker: weaker, placeOfWeaker: place) }
        }
    }

    /// Whether a rule of the next version decides none of the requests that this barrier refused.
    ///
    /// - Parameter earlier: the rules before it in that version.
    func stillHolds(against rule: RuleShape, behind earlier: ArraySlice<RuleShape>) -> Bool {
        guard weaker.meets(rule), stricter.mayFailUnshown(onRequestFor: rule) else { return true }
        if earlier.contains(where: { $0.covers(stricter) && !rule.rule.demandsAsMuch(as: $0.rule) }) { return true }
        // Such a rule matches first. If it is no longer barred, its own change is marked.
        return earlier.contains { $0.covers(weaker) && $0.followsShortBudgets(like: weaker) }
    }
}

extension RuleShape {
    /// Whether it can keep a later rule from deciding a request that it does not match itself. If in doubt, it can.
    func mayBar(_ later: RuleShape) -> Bool {
        !later.rule.demandsAsMuch(as: rule) && mayFailUnshown(onRequestFor: later)
    }

    /// Whether a request that another rule matches can fail this one by a safeguard or a side effect.
    fileprivate func mayFailUnshown(onRequestFor other: RuleShape) -> Bool {
        if other.permitsMoreThanIsRead { return meetsWhateverIsCalled(other) }
        guard meets(other) else { return false }
        let failsByAccessList = other.features.contains(.largeAccessLists) && !features.contains(.largeAccessLists)
        let hasBlockhashes = kind.network?.family.corePrograms != nil
        let failsByExpiry = hasBlockhashes && rule.canWait.refusesExpiring && !other.rule.canWait.refusesExpiring
        let failsByZeroOfToken = !kind.budgets.isEmpty && other.mayMoveTokens && !budgets.isSubset(of: other.budgets)
        let failsByFee = !kind.budgets.isEmpty && subjects.contains(.deploy) && other.subjects.contains(.deploy)
        return failsByAccessList || failsByExpiry || failsByZeroOfToken || failsByFee
    }

    /// Whether the search for a fallback reaches it wherever it reaches the other rule.
    fileprivate func followsShortBudgets(like other: RuleShape) -> Bool {
        budgets == other.budgets && kind.approvals == other.kind.approvals
            && rule.needsApprovalByKey == other.rule.needsApprovalByKey
    }

    private var mayMoveTokens: Bool { kind.transactions.canMoveTokens || kind.allowsTypedData }

    /// Whether it permits a change of control, a Safe's batch, or anything unread.
    private var permitsMoreThanIsRead: Bool {
        if kind.handOver != nil || kind.permitsUnread || rule.features.permitsBatches { return true }
        return programs?.isEmpty != true || kind.allowsTypedData && !kind.typedData.hasLimits
    }
}

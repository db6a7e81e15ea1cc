// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// Decides whether verified approvals are enough to load a document of rules.
struct ApprovalTally {
    let document: RulesMark
    let threshold: Int
    let lastActive: RulesMark
    /// By a freeze in the released form that is still open.
    let voidedVersion: UInt64?

    /// - Returns: the approvals that count, one for each member.
    /// - Throws: `not_enough_approvals` only if nothing else is wrong. A gateway relies on that to verify one approval.
    func counted(_ approvals: [RulesApproval]) throws(RequestError) -> [RulesApproval] {
        let current = approvals.filter { !$0.isOutdated(for: document, lastActive: lastActive) }
        let agreeing = current.addingUp(toward: threshold)
        guard agreeing.count >= threshold else {
            guard current.count == approvals.count else {
                throw RequestError(
                    .olderRules,
                    message: "This proposal is outdated: version \(lastActive.version) of the rules was loaded after "
                        + "a member approved it.",
                    hint: "fetch the current rules with renclave rules get, then make the change again")
            }
            throw RequestError(
                .notEnoughApprovals, "approvals",
                "contains approvals from only \(agreeing.count) of the \(threshold) required members",
                hint: "ask each member to run renclave rules approve")
        }
        guard let voidedVersion else { return agreeing }
        let lifting = current.filter { $0.lifts(freezeOf: voidedVersion) }.addingUp(toward: threshold)
        guard lifting.count >= threshold else {
            throw RequestError(
                .frozen, message: "Not enough members approved these rules after version \(voidedVersion) was frozen.",
                hint: "to lift the freeze, ask the members to approve the proposal again")
        }
        return lifting
    }
}

extension ApprovalTally {
    init(document: RulesMark, threshold: Int, in holdings: Holdings) {
        self.init(
            document: document, threshold: threshold, lastActive: holdings.lastActive,
            voidedVersion: holdings.freezes.openVoidedVersion)
    }
}

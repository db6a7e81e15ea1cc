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
                        + "a member approved it.", hint: "make the change again, starting from renclave rules get")
            }
            throw RequestError(
                .notEnoughApprovals, "approvals", "has \(agreeing.count) of the \(threshold) members who must approve",
                hint: "each member runs renclave rules approve")
        }
        guard let voidedVersion else { return agreeing }
        let lifting = current.filter { $0.lifts(freezeOf: voidedVersion) }.addingUp(toward: threshold)
        guard lifting.count >= threshold else {
            throw RequestError(
                .frozen, message: "Too few of the approvals name the freeze of version \(voidedVersion).",
                hint: "to end the freeze, members approve the proposal again")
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

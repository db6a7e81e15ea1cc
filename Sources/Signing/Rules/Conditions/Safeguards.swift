// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
package import Networks

/// A built-in condition, which the screen of a rule does not show.
protocol Safeguard: Condition {}

extension Safeguard {
    func lines(in names: RuleNames) -> [RuleLine] { [] }
}

/// Handing over an account passes every limit, so a rule must allow it by name.
struct Delegations: Safeguard {
    static let name = ConditionName.delegations

    let kind: RuleKind

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, let delegation = intent.delegations.first else { return nil }
        if kind.handOver != nil { return nil }
        if intent.kind == .typedData, kind.typedData == .anyContent { return nil }
        let isWholeBatch = intent.batch != nil && delegation.target != intent.payer
        let way =
            isWholeBatch
            ? #". This is a batch; a rule with "also":["batches"] checks each of its calls separately"# : ""
        let subject = delegation.instruction?.place ?? "This request"
        return """
            \(TheRule.opening) doesn't permit a change of control. \(subject) \(delegation.words), which requires \
            "delegate" in "allows"\(way)
            """
    }
}

/// Limits mean nothing for something that does more than the enclave can read.
package struct Understood: Safeguard {
    static let name = ConditionName.understood

    /// What must be read to match.
    package let kinds: Set<SigningKind>

    init(_ rule: WrittenRule) {
        var kinds: Set<SigningKind> = rule.kind.permitsUnread ? [] : [.transaction]
        if rule.kind.typedData.hasLimits || rule.kind.isForSafe && rule.has(.arguments) { kinds.insert(.typedData) }
        self.kinds = kinds
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent else { return nil }
        for unread in intent.unread where kinds.contains(intent.kind) {
            if case .everything = unread.reach {
                let way =
                    intent.kind == .transaction
                    ? #". Members can approve it under a rule that has "unread" in "allows""# : ""
                return """
                    The limits of \(TheRule.inline) can't be enforced, because the enclave can't read all of this \
                    request: \(unread.why)\(way)
                    """
            }
        }
        return nil
    }
}

/// Members are not asked for a transaction that expires before they can answer.
///
/// There are three exceptions: a flexible approval leaves the blockhash open, the first nonce account is created
/// without a nonce, and a rule for all that is unread is the members' last resort.
package struct CanWait: Safeguard {
    static let name = ConditionName.canWait

    package let refusesExpiring: Bool

    init(_ kind: RuleKind, programs: Programs) {
        let isLastResort = kind.permitsUnread || programs.permitted == nil
        refusesExpiring = kind.approvals > 0 && !isLastResort
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard refusesExpiring, let intent = use.intent, case .transaction(_, .aboutAMinute, _) = intent.subject else {
            return nil
        }
        guard use.flexible == nil, !intent.features.contains(.accounts) else { return nil }
        return """
            \(TheRule.opening) requires approvals, but this transaction's blockhash expires in about a minute. Use a \
            durable nonce or "flexible"
            """
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// A condition that every rule has, and no field can lift.
protocol Safeguard: ContentCondition {
    init(in scope: RuleScope)
}

extension Safeguard {
    static var field: String? { nil }

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need { .useless }

    init(_ node: JSONNode?, in scope: RuleScope) {
        self.init(in: scope)
    }

    /// Members cannot choose it, so they are not asked.
    package var statements: [Statement] { [] }
}

/// Handing over an account passes every limit, so a rule must allow it by name.
package struct Delegations: Safeguard {
    package static let name = "delegate"

    private let scope: RuleScope

    init(in scope: RuleScope) {
        self.scope = scope
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, let delegation = intent.delegations.first else { return nil }
        guard !scope.kinds.contains(.delegate), intent.kind != .typedData || !scope.permitsAnyTypedData else {
            return nil
        }
        return "\(delegation.instruction?.place ?? "This") \(delegation.words), which needs delegate in \"allows\""
    }
}

/// Limits mean nothing for something that does more than the enclave can read.
package struct Understood: Safeguard {
    package static let name = "its limits"

    private let scope: RuleScope

    init(in scope: RuleScope) {
        self.scope = scope
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent else { return nil }
        let judgesTypedData = scope.judgesEffectsOfTypedData || scope.isForSafe && scope.has(Arguments.self)
        guard intent.kind == .transaction ? !scope.permitsUnread : intent.kind == .typedData && judgesTypedData else {
            return nil
        }
        for unread in intent.unread {
            if case .everything = unread.reach {
                let way = intent.kind == .transaction ? ". Members can approve it under unread in \"allows\"" : ""
                return "They cannot hold for what the enclave cannot read: \(unread.why)\(way)"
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
    package static let name = "approvals"

    private let scope: RuleScope

    init(in scope: RuleScope) {
        self.scope = scope
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard scope.approvals > 0, let intent = use.intent, case .transaction(_, .aboutAMinute, _) = intent.subject
        else {
            return nil
        }
        guard use.flexible == nil, !intent.features.contains(.accounts), !scope.permitsAnyProgram, !scope.permitsUnread
        else { return nil }
        return "Approvals need a durable nonce or \"flexible\", because a blockhash ends after about a minute"
    }
}

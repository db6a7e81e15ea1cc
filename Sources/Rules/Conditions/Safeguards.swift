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

    static func need(for kind: OperationKind, in scope: RuleScope) -> Need { .useless }

    init(_ node: JSONNode?, in scope: RuleScope) {
        self.init(in: scope)
    }

    /// Members cannot choose it, so they are not asked.
    package var statements: [Statement] { [] }
}

/// A permit can give away everything, and the enclave does not see to whom or how much. So a rule with limits matches
/// no typed data.
package struct UnlimitedTypedData: Safeguard {
    package static let name = "its limits cannot be applied to typed data"
    private let hasLimits: Bool

    init(in scope: RuleScope) {
        hasLimits = scope.hasLimits
    }

    package func holds(for use: WalletUse, by caller: String) -> Bool { use.intent?.kind != .typedData || !hasLimits }
}

/// Limits mean nothing for a transaction that does more than the enclave can read.
package struct Understood: Safeguard {
    package static let name = "it cannot read the call data, an instruction or a lookup table"

    init(in scope: RuleScope) {}

    package func holds(for use: WalletUse, by caller: String) -> Bool {
        guard let intent = use.transaction else { return true }
        return intent.isUnderstood
    }
}

/// Members are not asked for a transaction that expires before they can answer.
package struct CanWait: Safeguard {
    package static let name = "approvals need a durable nonce"
    private let needsApprovals: Bool

    init(in scope: RuleScope) {
        needsApprovals = scope.approvals > 0
    }

    package func holds(for use: WalletUse, by caller: String) -> Bool {
        guard needsApprovals, case .transaction(_, let lifetime) = use.intent?.subject else { return true }
        return lifetime == .untilUsed
    }
}

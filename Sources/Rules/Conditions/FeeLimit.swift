// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The most that one transaction may cost.
package struct FeeLimit: ContentCondition {
    package static let name = "max_fee"
    /// nil for any amount.
    package let limit: Amount?
    private let scope: RuleScope

    static func need(for kind: OperationKind, in scope: RuleScope) -> Need {
        kind == .sign(.transaction) ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        limit = try node?.limit()
        self.scope = scope
    }

    package func holds(for use: WalletUse, by caller: String) -> Bool {
        guard let limit, let fee = use.intent?.fee else { return true }
        return fee.amount <= limit
    }

    package var statements: [Statement] {
        scope.allowsTransactions ? [("fee", scope.coins(upTo: limit))] : []
    }
}

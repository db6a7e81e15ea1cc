// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The most coins that one transaction moves, without its fee. A rule for tokens moves none, unless it says so.
package struct CoinLimit: ContentCondition {
    package static let name = "max_value"
    /// nil for any amount.
    package let limit: Amount?
    private let scope: RuleScope

    static func need(for kind: OperationKind, in scope: RuleScope) -> Need {
        kind == .sign(.transaction) ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        limit = try node?.limit() ?? (scope.isForTokens ? .zero : nil)
        self.scope = scope
    }

    package func holds(for use: WalletUse, by caller: String) -> Bool {
        guard let limit, let intent = use.transaction else { return true }
        return intent.coins <= limit
    }

    package var statements: [Statement] {
        scope.allowsTransactions ? [("value", scope.coins(upTo: limit))] : []
    }
}

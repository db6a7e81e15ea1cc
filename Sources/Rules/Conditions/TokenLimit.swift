// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The most tokens that one transaction moves or releases, in their smallest units.
package struct TokenLimit: ContentCondition {
    package static let name = "max_amount"
    /// nil for any amount.
    package let limit: Amount?
    private let scope: RuleScope

    static func need(for kind: OperationKind, in scope: RuleScope) -> Need {
        kind == .sign(.transaction) && scope.isForTokens ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        limit = try node?.limit()
        self.scope = scope
    }

    package func holds(for use: WalletUse, by caller: String) -> Bool {
        guard let limit, let intent = use.transaction else { return true }
        return intent.tokens <= limit
    }

    package var statements: [Statement] {
        guard scope.allowsTransactions, scope.movesTokens else { return [] }
        return [("tokens", limit.map { "at most \($0) of the smallest unit" } ?? "ANY amount")]
    }
}

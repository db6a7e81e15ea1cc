// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The most coins that one signature moves, without its fee.
package struct CoinLimit: ContentCondition {
    package static let name = "max_value"

    /// nil for any amount.
    package let limit: Quantity?
    private let scope: RuleScope

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need {
        subject.isTransaction || subject == .sign(.typedData) && scope.isForSafe ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        limit = try node.map { try Quantity(coins: $0, in: scope) } ?? (Self.movesNoCoins(scope) ? .units(.zero) : nil)
        self.scope = scope
    }

    /// Without `max_value`, a rule for tokens moves no coins. Nor does one for calls or deployments without approvals.
    private static func movesNoCoins(_ scope: RuleScope) -> Bool {
        if scope.isForTokens || scope.has(TokenLimit.self) { return true }
        if scope.isForSafe, !scope.budgets.isEmpty, !scope.hasBudgetForCoins { return true }
        return scope.approvals == 0 && (scope.method != nil || scope.kinds.contains(.deploy))
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let limit, let intent = use.intent, [.transaction, .typedData].contains(intent.kind) else { return nil }
        guard intent.kind == .transaction || scope.judgesEffectsOfTypedData && intent.coins != .zero else { return nil }
        return limit.objection(toCoins: intent.coins, of: intent, "This pays")
    }

    package var statements: [Statement] {
        scope.allowsTransactions || scope.isForSafe && scope.judgesEffectsOfTypedData
            ? [("value", scope.coins(upTo: limit))] : []
    }
}

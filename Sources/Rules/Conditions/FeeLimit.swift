// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The most that one transaction may cost.
package struct FeeLimit: ContentCondition {
    package static let name = "max_fee"

    /// nil for any amount.
    package let limit: Quantity?
    private let scope: RuleScope

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need {
        subject.isTransaction ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        limit = try node.map { try Quantity(coins: $0, in: scope) }
        self.scope = scope
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let limit, let intent = use.intent, let fee = intent.fee else { return nil }
        return limit.objection(toCoins: fee.amount, of: intent, "The fee can be")
    }

    package var statements: [Statement] { scope.allowsTransactions ? [("fee", scope.coins(upTo: limit))] : [] }
}

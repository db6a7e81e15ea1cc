// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

/// The most that one transaction may cost.
package struct FeeLimit: ContentCondition {
    static let name = ConditionName.feeLimit

    package let limit: Limit
    private let kind: RuleKind

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        subject.isTransaction ? .optional : .useless
    }

    init(_ rule: WrittenRule) throws {
        limit = try rule[Self.name].map { Limit(try Quantity(coins: $0, in: rule.names)) } ?? .unlimited
        kind = rule.kind
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, let fee = intent.fee else { return nil }
        return limit.objection(toCoins: fee.amount, of: intent, "The fee can be")
    }

    func statements(in names: RuleNames) -> [Statement] {
        kind.allowsTransactions ? [("fee", kind.text(ofCoins: limit))] : []
    }
}

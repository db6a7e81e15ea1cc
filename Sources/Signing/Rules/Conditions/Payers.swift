// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The accounts that transactions spend from, on a chain where a key can sign for other accounts than its own.
package struct Payers: ContentCondition, ShownCondition {
    static let name = ConditionName.payers

    /// nil for the key's own account, and no other.
    package let accounts: Set<Address>?

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        subject == .sign(.transaction) && rule.family?.hasControlledAccounts == true ? .optional : .useless
    }

    init(_ rule: WrittenRule) throws {
        accounts = try rule[Self.name]?.set(rule.names.address)
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let accounts else {
            guard let other = use.controlledAccount else { return nil }
            return """
                \(TheRule.opening) only covers the key's own account. This request spends from \(other), which a rule \
                must list explicitly
                """
        }
        guard let intent = use.intent, intent.kind == .transaction else { return nil }
        guard let payer = intent.payer else {
            return "\(TheRule.opening) only permits listed source accounts, but this request doesn't specify one"
        }
        return accounts.contains(payer)
            ? nil : "This source account isn't on the allowlist of \(TheRule.inline). This request spends from \(payer)"
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        guard let accounts else { return [] }
        return [RuleLine(.from, accounts.map { names.text($0) }.listed)]
    }
}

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
            return "It is for the key's own account, and this spends from \(other), which a rule must name in \"from\""
        }
        guard let intent = use.intent, intent.kind == .transaction else { return nil }
        guard let payer = intent.payer else { return "This names no account" }
        return accounts.contains(payer) ? nil : "This spends from \(payer), which the rule does not name"
    }

    func statements(in names: RuleNames) -> [Statement] {
        guard let accounts else { return [] }
        return [("from", accounts.map { names.text($0) }.listed)]
    }
}

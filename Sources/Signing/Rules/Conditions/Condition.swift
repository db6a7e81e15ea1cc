// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

/// The conditions that every rule has, by what a refusal calls them. That is usually their field.
///
/// The analysis compares two rules in a `switch` over these, so a new one does not compile without its comparison.
package enum ConditionName: String, CaseIterable, Sendable {
    case callers, allows, chain, recipients, domain, contract, descriptor, method, programs, arguments, budgets
    case wallets = "seed_types or wallets"
    case chainIDs = "chain_ids"
    case primaryType = "primary_type"
    case features = "also"
    case channels
    case memos = "memo"
    case payers = "from"
    case receivers = "to"
    case coinLimit = "max_value"
    case tokenLimit = "max_amount"
    case feeLimit = "max_fee"
    case lifetimeLimit = "max_lifetime"
    case delegations = "delegate"
    case understood = "its limits"
    case canWait = "approvals"

    /// Whether it says what is called or who is paid. Under `"also":["cancel"]`, only these do not judge a
    /// cancellation.
    var namesTarget: Bool {
        switch self {
        case .payers: false
        case .contract, .method, .arguments, .receivers: true
        case .lifetimeLimit, .channels: false
        case .callers, .wallets, .allows, .chain, .chainIDs, .recipients, .primaryType, .domain, .descriptor, .programs,
            .features, .memos, .coinLimit, .tokenLimit, .feeLimit, .budgets, .delegations, .understood, .canWait:
            false
        }
    }
}

/// One thing that must hold for a rule to match. Each one reads its field, judges, and describes itself.
///
/// It is resolved when the rule is read, and then knows nothing of fields.
protocol Condition: Sendable {
    static var name: ConditionName { get }

    /// Why it does not hold, without a final full stop; nil if it holds. Its first sentence contains ``TheRule``.
    func objection(to use: WalletUse, by caller: String) -> Wording?

    /// Whether a request is outside a list or a limit that the rule's screen shows. Only then may it go on to a later
    /// rule that requires less. See ``Rule/isMeant(for:by:)``.
    func excludes(_ use: WalletUse, by caller: String) -> Bool

    /// What members see of it.
    func lines(in names: RuleNames) -> [RuleLine]
}

extension Condition {
    /// Unless its type says otherwise, failing a condition is no way past a rule.
    func excludes(_ use: WalletUse, by caller: String) -> Bool { false }
}

/// A condition that fails only by what the rule's screen shows, such as a list of callers.
protocol ShownCondition: Condition {}

extension ShownCondition {
    func excludes(_ use: WalletUse, by caller: String) -> Bool { objection(to: use, by: caller) != nil }
}

/// A condition whose field fits only some rules.
protocol ContentCondition: Condition {
    /// Whether a rule with this subject may, or must, have the field.
    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need
}

/// Whether a field belongs in a rule. One that would silently hold is refused.
enum Need {
    case required, optional, useless
}

// MARK: What several conditions show alike

extension Intent {
    /// Ends an objection to a transfer that does not name its token; empty for all others.
    func advice(for transfer: Transfer) -> String {
        guard case .token(contract: nil, _) = transfer.money.asset, let better = network.family.transferThatNamesToken
        else { return "" }
        return ". Use \(better), because only that identifies the token, and therefore the account's owner"
    }
}

extension Sequence<String> {
    /// Sorted, with commas.
    var listed: String { sorted().joined(separator: ", ") }
}

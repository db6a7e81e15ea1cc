// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent

/// Stands for the rule in the first sentence of an objection, because a condition doesn't know its rule's name.
enum TheRule: String, CustomStringConvertible, Sendable {
    case opening = "The rule"
    case inline = "the rule"

    var description: String { rawValue }
}

extension SigningRules {
    /// Why a rule doesn't permit an operation. The first sentence names the rule, and its limit or list.
    package func explanation(of failure: Rule.Failure, in rule: Rule, for use: WalletUse) -> String {
        let cause = text(failure.cause.naming(rule), to: use)
        let pointer = failure.name.fieldWords.map { "See the rule's \($0)" }
        let sentences: [String?] = [cause, pointer, failure.advice]
        return sentences.compactMap(\.self).joined(separator: ". ") + "."
    }
}

extension ConditionName {
    /// Where a rule sets the condition; nil if the objection says so itself.
    fileprivate var fieldWords: String? {
        switch self {
        case .delegations, .understood: nil
        case .wallets: #""wallets" and "seed_types" fields"#
        case .callers, .allows, .chain, .chainIDs, .recipients, .primaryType, .domain, .contract, .descriptor, .method,
            .programs, .arguments, .features, .channels, .memos, .payers, .receivers, .coinLimit, .tokenLimit,
            .feeLimit, .lifetimeLimit, .budgets, .canWait:
            "\"\(rawValue)\" field"
        }
    }
}

extension Wording {
    /// The same words, with the rule's name after ``TheRule``.
    fileprivate func naming(_ rule: Rule) -> Wording {
        var named = Wording.StringInterpolation(literalCapacity: 0, interpolationCount: pieces.count)
        for piece in pieces {
            switch piece {
            case .value(let value):
                named.appendLiteral(value.description)
                if value is TheRule { named.appendLiteral(" \"\(rule.name)\"") }
            case .money(let money): named.appendInterpolation(money)
            case .address(let address): named.appendInterpolation(address)
            }
        }
        return Wording(stringInterpolation: named)
    }
}

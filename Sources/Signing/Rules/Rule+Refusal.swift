// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import Networks

/// Stands for the rule in the first sentence of an objection, because a condition doesn't know its rule's name.
enum TheRule: String, CustomStringConvertible, Sendable {
    case opening = "The rule"
    case inline = "the rule"

    var description: String { rawValue }
}

extension SigningRules {
    /// Why no rule permits an operation, given the rule that comes closest.
    ///
    /// - Parameter noun: what the reader calls the operation, such as "request".
    package func refusal(of use: WalletUse, closest rule: Rule, _ failure: Rule.Failure, noun: String) -> String {
        guard let transfer = unlistedTransfer(in: use, closest: rule, failure) else {
            return "\(explanation(of: failure, in: rule, for: use)) No other rule permits this \(noun)."
        }
        return "No rule covers this \(transfer). To permit it, members must add or extend a rule for that token."
    }

    /// Why an operation reaches a rule with approvals, given the earlier rule that comes closest.
    package func reasonForApprovals(of use: WalletUse, closest rule: Rule, _ failure: Rule.Failure) -> String {
        guard let transfer = unlistedTransfer(in: use, closest: rule, failure) else {
            return explanation(of: failure, in: rule, for: use)
        }
        return "This \(transfer) needs approval, because no earlier rule covers it."
    }

    /// The words for a token transfer whose closest rule is only for the native coin; nil in all other cases.
    ///
    /// Naming the coin's rule would suggest editing it. The token may still have rules for other wallets or typed data.
    private func unlistedTransfer(in use: WalletUse, closest rule: Rule, _ failure: Rule.Failure) -> String? {
        guard failure.name == .method, failure.advice == nil, !rule.kind.transactions.isCall,
            let intent = use.intent, intent.kind == .transaction, intent.delegations.isEmpty,
            let call = intent.calls.first, call.method == TokenMethod.transfer.rawValue
        else { return nil }
        return text("transfer of the token \(call.contract)", to: use)
    }

    /// Why a rule doesn't permit an operation. The first sentence names the rule, and its limit or list.
    package func explanation(of failure: Rule.Failure, in rule: Rule, for use: WalletUse) -> String {
        let cause = text(failure.cause.naming(rule), to: use)
        let pointer = failure.name.fieldWords.map { "\(RulePhrase.fieldPointer) \($0)" }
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

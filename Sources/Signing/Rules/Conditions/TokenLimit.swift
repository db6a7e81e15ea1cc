// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

/// The most tokens that one signature moves or releases. A symbol also says which token that may be.
package struct TokenLimit: ContentCondition, ShownCondition {
    static let name = ConditionName.tokenLimit

    package let limit: Limit
    private let kind: RuleKind

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        if subject == .sign(.typedData) { return need(forTypedDataIn: rule) }
        guard subject == .sign(.transaction) else { return .useless }
        return rule.kind.transactions.isForTokens || rule.has(.arguments) ? .optional : .useless
    }

    private static func need(forTypedDataIn rule: WrittenRule) -> Need {
        guard rule.kind.isForSafe, let method = rule.method, !rule.has(.arguments) else { return .optional }
        guard method.isPayment else { return .useless }
        return rule.kind.approvals == 0 && rule.kind.budgets.isEmpty ? .required : .optional
    }

    /// - Parameters:
    ///   - written: the field, which other conditions need too.
    ///   - contract: the rule's `contract`.
    init(_ written: Quantity?, in rule: WrittenRule, contract: Address?) throws {
        kind = rule.kind
        guard let written, let node = rule[Self.name] else {
            limit = Self.implied(by: rule)
            return
        }
        limit = Limit(written)
        try requireMovable(written, node, contract: contract)
    }

    /// A limit of coins would mean little if the same typed data could move any tokens instead.
    private static func implied(by rule: WrittenRule) -> Limit {
        let limitsOnlyCoins = rule.has(.coinLimit) && !rule.kind.transactions.isCall && rule.kind.budgets.isEmpty
        return rule.kind.allowsTypedData && limitsOnlyCoins ? .nothing : .unlimited
    }

    private func requireMovable(_ limit: Quantity, _ node: JSONNode, contract: Address?) throws {
        guard limit.entries.allSatisfy({ $0.asset.contract != nil }) else {
            throw node.refusal(
                .badRules, "limits tokens, but specifies the chain's coin", hint: #"use "max_value" to limit coins"#)
        }
        let isContractTheToken = kind.isContractTheToken(of: .sign(kind.allowsTypedData ? .typedData : .transaction))
        guard case .named(let entries) = limit else {
            guard !kind.allowsTransactions, !isContractTheToken, kind.typedData != .safeCalls else { return }
            throw node.refusal(.badRules, "must include a symbol, because this typed data can refer to any token")
        }
        guard isContractTheToken, let contract else { return }
        guard entries.contains(where: { $0.asset.contract == contract }) else {
            throw node.refusal(
                .badRules, #"specifies a different token than "contract", so the rule could never move it"#)
        }
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let limit = limit.quantity, let intent = use.intent else { return nil }
        let tokens = intent.transfers.filter { $0.money.asset != .coin }
        // The symbol may be all that keeps a rule for calls to its chains, and it must not cancel on others.
        guard !tokens.isEmpty || kind.transactions.isCall && intent.isCancellation else { return nil }
        guard let most = limit.amount(on: intent.chainID) else {
            return "The \(limit.words) limit of \(TheRule.inline) only covers other chains"
        }
        guard let first = tokens.first else { return nil }
        if let other = tokens.first(where: { !isFor($0.money.asset, limit, in: intent) }) {
            let place = other.place.map { " in \($0)" } ?? ""
            return """
                The limit of \(TheRule.inline) doesn't cover this token. This request moves \
                \(other.money)\(place)\(intent.advice(for: other))
                """
        }
        guard intent.tokens > most else { return nil }
        let moved = Money(intent.tokens, first.money.asset)
        return limit.excess(of: "The amount", over: Money(most, first.money.asset), "This request moves \(moved)")
    }

    /// Without a symbol, the limit is for the token that `contract`, `spends` or a Safe's `to` names.
    private func isFor(_ token: Asset, _ limit: Quantity, in intent: Intent) -> Bool {
        if case .named(let entries) = limit {
            return entries.contains { $0.asset.matches(token, chainID: intent.chainID) }
        }
        guard let message = intent.typedMessage else { return true }
        return kind.typedData == .safeCalls || token.contract == message.contract
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        guard let limit = limit.quantity else {
            let byTypedData = kind.typedData.hasLimits && kind.typedData != .safeCalls
            let byTransactions = kind.allowsTransactions && kind.isContractTheToken(of: .sign(.transaction))
            return byTypedData || byTransactions ? [RuleLine(.tokens, kind.withoutLimit)] : []
        }
        return [RuleLine(.tokens, "at most \(limit.text)\(limit.entries.isEmpty ? " of the smallest unit" : "")")]
    }
}

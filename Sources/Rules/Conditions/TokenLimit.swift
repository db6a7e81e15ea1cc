// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The most tokens that one signature moves or releases. A symbol also says which token that may be.
package struct TokenLimit: ContentCondition {
    package static let name = "max_amount"

    /// nil for any amount.
    package let limit: Quantity?
    private let scope: RuleScope

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need {
        if subject == .sign(.typedData) { return need(forTypedDataIn: scope) }
        guard subject == .sign(.transaction) else { return .useless }
        return scope.isForTokens || scope.has(Arguments.self) ? .optional : .useless
    }

    private static func need(forTypedDataIn scope: RuleScope) -> Need {
        guard scope.isForSafe, let method = scope.method else { return .optional }
        if scope.has(Arguments.self) { return .optional }
        guard method.isOfToken else { return .useless }
        return scope.approvals == 0 && scope.budgets.isEmpty ? .required : .optional
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        self.scope = scope
        guard let node else {
            // A limit of coins would mean little if the same typed data could move any tokens instead.
            let limitsOnlyCoins =
                scope.allowsTypedData && scope.has(CoinLimit.self) && scope.method == nil && scope.budgets.isEmpty
            limit = limitsOnlyCoins ? .units(.zero) : nil
            return
        }
        let limit = try Quantity(node, in: scope)
        try Self.requireMovable(limit, node, scope)
        self.limit = limit
    }

    private static func requireMovable(_ limit: Quantity, _ node: JSONNode, _ scope: RuleScope) throws {
        guard limit.entries.allSatisfy({ $0.asset.contract != nil }) else {
            throw node.refusal(.badRules, "names the chain's coin, but limits tokens", hint: "coins have \"max_value\"")
        }
        let isContractTheToken = scope.primaryType.map(TypedMessage.typesOfTokens.contains) ?? scope.isForTokens
        guard case .named(let entries) = limit else {
            guard !scope.allowsTransactions, !isContractTheToken, !scope.toNamesContracts else { return }
            throw node.refusal(.badRules, "must have a symbol, because this typed data can name any token")
        }
        guard isContractTheToken, let contract = try scope.contract() else { return }
        guard entries.contains(where: { $0.asset.contract == contract }) else {
            throw node.refusal(.badRules, "names another token than \"contract\", so the rule cannot move it")
        }
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let limit, let intent = use.intent else { return nil }
        let tokens = intent.transfers.filter { $0.money.asset != .coin }
        guard let first = tokens.first else { return nil }
        guard let most = limit.amount(on: intent.chainID) else {
            return "Its limit of \(limit.text) is for other chains"
        }
        if let other = tokens.first(where: { !isFor($0.money.asset, limit, in: intent) }) {
            let place = other.place.map { " in \($0)" } ?? ""
            return "It does not permit the token of \(other.money)\(place)\(scope.advice(for: other))"
        }
        guard intent.tokens > most else { return nil }
        return "This moves \(Money(intent.tokens, first.money.asset)); the limit is \(Money(most, first.money.asset))"
    }

    /// Without a symbol, the limit is for the token that `contract`, `spends` or a Safe's `to` names.
    private func isFor(_ token: Asset, _ limit: Quantity, in intent: Intent) -> Bool {
        if case .named(let entries) = limit {
            return entries.contains { $0.asset.matches(token, chainID: intent.chainID) }
        }
        guard let message = intent.typedMessage else { return true }
        return scope.toNamesContracts || token.contract == message.contract
    }

    package var statements: [Statement] {
        let isForTypedData = scope.allowsTypedData && scope.judgesEffectsOfTypedData && !scope.toNamesContracts
        let isForTransactions = scope.allowsTransactions && scope.movesTokens && scope.method?.isOfToken != false
        guard isForTypedData || isForTransactions || scope.has(Self.self) else { return [] }
        guard let limit else { return [("tokens", scope.withoutLimit)] }
        return [("tokens", "at most \(limit.text)\(limit.entries.isEmpty ? " of the smallest unit" : "")")]
    }
}

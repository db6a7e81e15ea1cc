// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The budgets that count what the rule signs. The enclave counts; this only makes sure that nothing escapes the count.
package struct Budgets: ContentCondition {
    package static let name = "budgets"

    private let scope: RuleScope

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need { .optional }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        self.scope = scope
        guard let node, let network = scope.network else { return }
        for chain in try scope.chainsWithBudgets(node) {
            let place = chain.map { " on the chain \($0)" } ?? ""
            if let asset = try scope.payable(on: chain).first(where: {
                !scope.budgets.cover($0, on: network, chainID: chain)
            }) {
                let what =
                    asset == .coin ? "the coin" : asset.contract.map { "the token \(scope.text($0))" } ?? "any token"
                throw node.refusal(
                    .badRules, "has no budget for \(what)\(place), which the rule can pay",
                    hint: "add one, or narrow the rule with \"chain_ids\", \"contract\" or \"max_value\"")
            }
            guard
                !scope.allowsTransactions || scope.has(FeeLimit.self)
                    || scope.budgets.cover(.coin, on: network, chainID: chain)
            else {
                throw node.refusal(.badRules, "has no budget for the fee\(place), so the rule needs \"max_fee\"")
            }
        }
        try requireSpendsForTokens(node)
    }

    /// Refuses budgets that could count nothing, or not everything.
    static func requireCountable(_ object: JSONBody, _ scope: RuleScope) throws {
        guard let node = object[name] else { return }
        guard scope.approvals == 0 else {
            throw node.refusal(
                .badRules, "cannot stand beside \"approvals\", because approved operations count against no budget",
                hint: "put a rule with approvals after this one")
        }
        let counted: Set<OperationKind> = [.sign(.transaction), .sign(.typedData), .deploy]
        let unread =
            scope.kinds.subtracting(counted).map(\.word) + (scope.method == .any ? ["any call data"] : [])
            + (scope.has(Programs.self) ? ["programs"] : [])
        guard unread.isEmpty else {
            throw node.refusal(
                .badRules, "cannot count what the enclave does not read: \(unread.listed)",
                hint: "give that a rule of its own")
        }
    }

    /// Without `spends`, a budget for a token would seem to limit a method, and count nothing.
    private func requireSpendsForTokens(_ node: JSONNode) throws {
        guard scope.method?.isOfToken == false else { return }
        let spent = Set(try scope.condition(Arguments.self).bounds.flatMap(\.spends))
        for budget in scope.budgets where budget.assets.allSatisfy({ $0.contract != nil && !spent.contains($0) }) {
            throw node.refusal(
                .badRules,
                "names \"\(budget.name)\", but no argument \"spends\" \(budget.identity.symbol), "
                    + "so it would count nothing"
            )
        }
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard !scope.budgets.isEmpty, let intent = use.intent else { return nil }
        return uncounted(in: intent).first.map { "None of its budgets counts \($0)" }
    }

    /// What an intent costs beyond the budgets of a rule that has some.
    func uncounted(in intent: Intent) -> [Money] {
        var costs = intent.spending
        if let fee = intent.fee, !scope.has(FeeLimit.self) { costs.append(Money(fee.amount, .coin)) }
        return costs.filter { cost in
            // Zero of a token can be worth much: ERC-721 has the selectors of ERC-20, with an id for the amount.
            let isNothing = cost.asset == .coin && cost.amount == .zero
            return !isNothing && !scope.budgets.cover(cost.asset, on: intent.network, chainID: intent.chainID)
        }
    }

    package var statements: [Statement] { scope.budgets.map { ("budget", "\"\($0.name)\": \($0.words)") } }
}

// MARK: What a rule can pay

extension RuleScope {
    /// The chains on which the rule can match; `[nil]` if they have no ids, or if its typed data names none.
    fileprivate func chainsWithBudgets(_ node: JSONNode) throws -> [ChainID?] {
        guard hasManyCoins else { return [nil] }
        if let domain = try condition(Domain.self).fields { return [domain["chainId"]?.asAmount.map(ChainID.number)] }
        var chains = chainIDs
        var limits = try [condition(FeeLimit.self).limit, condition(CoinLimit.self).limit]
        if isForTokens { limits.append(try tokenLimit()) }
        for case .named(let entries) in limits.compactMap(\.self) where !allowsTypedData {
            let named = Set(entries.compactMap(\.asset.chainID))
            chains = chains?.intersection(named) ?? named
        }
        guard let chains else {
            throw node.refusal(.badRules, "cannot count on every chain, so the rule needs \"chain_ids\"")
        }
        return chains.sorted()
    }

    /// The assets that the rule names or leaves open. Where typed data can name any token, the budgets name it.
    fileprivate func payable(on chain: ChainID?) throws -> [Asset] {
        var assets: [Asset] = []
        if allowsTransactions || isForSafe {
            let limit = try condition(CoinLimit.self).limit
            if limit == nil || limit?.amount(on: chain) ?? .zero != .zero { assets.append(.coin) }
        }
        let named = try (tokenLimit()?.entries.map(\.asset) ?? []) + condition(Arguments.self).bounds.flatMap(\.spends)
        assets += named.filter { $0.isOn(chain) }.map(\.asset)
        let isContractTheToken =
            allowsTransactions && movesTokens && method?.isOfToken != false
            || primaryType.map(TypedMessage.typesOfTokens.contains) == true
        guard isContractTheToken, named.isEmpty else { return assets }
        let contract = try contract() ?? condition(Domain.self).fields?["verifyingContract"]?.asAddress
        return assets + [.token(contract: contract, decimals: nil)]
    }
}

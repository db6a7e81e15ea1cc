// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

/// The budgets that count what the rule signs. The enclave counts; this only makes sure that nothing escapes the count.
struct Budgets: ContentCondition {
    static let name = ConditionName.budgets

    private let budgets: [Budget]
    /// Without `max_fee`, a budget must count the fee.
    private let hasNoFeeLimit: Bool
    /// The chains on which its other transactions can match, by `chain_ids` and the symbols in its limits.
    private let chains: Set<ChainID?>

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need { .optional }

    init(_ rule: WrittenRule, reach: Reach) throws {
        budgets = rule.kind.budgets
        hasNoFeeLimit = reach.fee == .unlimited
        self.chains = Set(reach.chains ?? [])
        guard let node = rule[Self.name], let network = rule.kind.network else { return }
        guard let chains = reach.chains else {
            throw node.refusal(.badRules, #"can't track spending on every chain, so the rule needs "chain_ids""#)
        }
        for chain in chains {
            let place = chain.map { " on chain \($0)" } ?? ""
            if let asset = reach.payable(on: chain).first(where: { !budgets.cover($0, on: network, chainID: chain) }) {
                let token = asset.contract.map { "the token \(rule.names.text($0))" } ?? "any token"
                throw node.refusal(
                    .badRules,
                    "has no budget for \(asset == .coin ? "the coin" : token)\(place), which the rule can pay",
                    hint: "add one, or narrow the rule with \"chain_ids\", \"contract\" or \"max_value\"")
            }
            if rule.kind.allowsTransactions, hasNoFeeLimit, !budgets.cover(.coin, on: network, chainID: chain) {
                throw node.refusal(.badRules, "has no budget that covers fees\(place), so the rule needs \"max_fee\"")
            }
        }
        if case .method = rule.kind.transactions { try requireTokens(among: Set(reach.spent), node) }
    }

    /// Refuses budgets that could count nothing, or not everything.
    static func requireCountable(_ rule: WrittenRule) throws {
        guard let node = rule[name] else { return }
        let counted: Set<OperationKind> = [.sign(.transaction), .sign(.typedData), .deploy]
        let unread =
            rule.kind.allowed.subtracting(counted).map(\.word) + (rule.method == .anyCall ? ["any call data"] : [])
            + (rule.has(.programs) ? ["programs"] : [])
        guard unread.isEmpty else {
            throw node.refusal(
                .badRules, "can't track operations that the enclave doesn't read: \(unread.listed)",
                hint: "move those operations to a separate rule")
        }
    }

    /// Without `spends`, a budget for a token would seem to limit a method, and count nothing.
    private func requireTokens(among spent: Set<Names.KnownAsset>, _ node: JSONNode) throws {
        for budget in budgets where budget.assets.allSatisfy({ $0.contract != nil && !spent.contains($0) }) {
            throw node.refusal(
                .badRules,
                "includes \"\(budget.name)\", but no argument \"spends\" \(budget.identity.symbol), so that "
                    + "budget would never be used"
            )
        }
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard !budgets.isEmpty, let intent = use.intent else { return nil }
        return uncounted(in: intent, withFee: mustCountFee(of: intent)).first.map {
            "None of the budgets of \(TheRule.inline) covers \($0)"
        }
    }

    /// The screen shows the assets of the budgets. It does not show that the rule also refuses zero of another token,
    /// and a deployment on another chain.
    func excludes(_ use: WalletUse, by caller: String) -> Bool {
        guard !budgets.isEmpty, let intent = use.intent else { return false }
        return uncounted(in: intent, withFee: hasNoFeeLimit).contains { $0.amount != .zero }
    }

    /// The costs that none of the budgets counts.
    private func uncounted(in intent: Intent, withFee: Bool) -> [Money] {
        var costs = intent.spending
        if withFee, let fee = intent.fee { costs.append(Money(fee.amount, .coin)) }
        return costs.filter { cost in
            // Zero of a token can be worth much: ERC-721 has the selectors of ERC-20, with an id for the amount.
            let isNothing = cost.asset == .coin && cost.amount == .zero
            return !isNothing && !budgets.cover(cost.asset, on: intent.network, chainID: intent.chainID)
        }
    }

    /// A budget for the coin seems to limit all fees, but no token's symbol keeps a deployment on the rule's chains.
    private func mustCountFee(of intent: Intent) -> Bool {
        if hasNoFeeLimit { return true }
        guard intent.deploys, !chains.contains(intent.chainID) else { return false }
        return budgets.cover(.coin, on: intent.network, chainID: nil)
    }

    func lines(in names: RuleNames) -> [RuleLine] { budgets.map { RuleLine(.budget, "\"\($0.name)\": \($0.words)") } }
}

extension Budgets {
    /// Where and what the other conditions let a rule pay.
    struct Reach {
        let kind: RuleKind
        let chainIDs: Set<ChainID>?
        let domain: Domain
        let contract: Address?
        let coins: Limit
        let tokens: Limit
        let fee: Limit
        /// What its arguments spend.
        let spent: [Names.KnownAsset]

        /// The chains on which the rule can match: `[nil]` if they have no ids, or if its typed data names none, and
        /// nil if it can match on all.
        fileprivate var chains: [ChainID?]? {
            guard kind.network?.family.hasManyCoins == true else { return [nil] }
            if domain.fields != nil { return [domain.chainID] }
            guard !kind.allowsTypedData else { return chainIDs?.sorted() }
            // A transaction matches only on the chains of each symbol in its limits.
            var chains = chainIDs
            for limit in [fee, coins] + (kind.transactions.isForTokens ? [tokens] : []) where !limit.entries.isEmpty {
                let named = Set(limit.entries.compactMap(\.asset.chainID))
                chains = chains?.intersection(named) ?? named
            }
            return chains?.sorted()
        }

        /// The assets that the rule names or leaves open. Where typed data can name any token, the budgets name it.
        fileprivate func payable(on chain: ChainID?) -> [Asset] {
            let paysCoins = (kind.allowsTransactions || kind.isForSafe) && coins.ceiling(on: chain) != .zero
            let coin: [Asset] = paysCoins ? [.coin] : []
            let named = tokens.entries.map(\.asset) + spent
            guard named.isEmpty else { return coin + named.filter { $0.isOn(chain) }.map(\.asset) }
            guard kind.subjects.contains(where: kind.isContractTheToken) else { return coin }
            return coin + [.token(contract: contract ?? domain.verifyingContract, decimals: nil)]
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

/// The most coins that one signature moves, without its fee.
package struct CoinLimit: ContentCondition {
    static let name = ConditionName.coinLimit

    package let limit: Limit
    private let kind: RuleKind

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        subject.isTransaction || subject == .sign(.typedData) && rule.kind.isForSafe ? .optional : .useless
    }

    init(_ rule: WrittenRule) throws {
        limit = try rule[Self.name].map { Limit(try Quantity(coins: $0, in: rule.names)) } ?? Self.implied(by: rule)
        kind = rule.kind
    }

    /// The limit of a rule without the field.
    private static func implied(by rule: WrittenRule) -> Limit {
        let kind = rule.kind
        if rule.has(.tokenLimit) { return .nothing }
        let countsCoins = kind.budgets.flatMap(\.assets).contains {
            $0.contract == nil && $0.network == kind.network?.name
        }
        if kind.isForSafe, !kind.budgets.isEmpty, !countsCoins { return .nothing }
        let onlyIfApproved: Limit = kind.reliesOnApprovers ? .unlimited : .nothing
        switch kind.transactions {
        case .tokens, .tokenMethod: return .nothing
        case .method, .anyCall: return onlyIfApproved
        case .coins, .coinsAndTokens: return kind.allowed.contains(.deploy) ? onlyIfApproved : .unlimited
        }
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard limit != .unlimited, let intent = use.intent else { return nil }
        let isJudged =
            intent.kind == .transaction
            || intent.kind == .typedData && kind.typedData.hasLimits && intent.coins != .zero
        guard isJudged else { return nil }
        return limit.objection(toCoins: intent.coins, of: intent, subject: "The amount", verb: "This request pays")
    }

    /// Whether the rule is not for coins on a chain. Its screen says so with or without `max_value`.
    func isZero(on chainID: ChainID?) -> Bool { limit.quantity?.amount(on: chainID) == .zero }

    /// Dust must not take a payment of tokens, or a call, past the rule for it.
    func excludes(_ use: WalletUse, by caller: String) -> Bool {
        !isZero(on: use.intent?.chainID) && objection(to: use, by: caller) != nil
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        kind.allowsTransactions || kind.typedData.judgesCallOfSafe ? [RuleLine(.value, kind.text(ofCoins: limit))] : []
    }
}

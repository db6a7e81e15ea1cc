// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

/// The most that one transaction may cost.
package struct FeeLimit: ContentCondition, ShownCondition {
    static let name = ConditionName.feeLimit

    /// In the chain's coin.
    package let limit: Limit
    /// Set if the field names a token. The fee must then be in that token, and needs no entry in `to`.
    package let inToken: Quantity?
    private let kind: RuleKind

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        subject.isTransaction ? .optional : .useless
    }

    init(_ rule: WrittenRule) throws {
        kind = rule.kind
        inToken = Self.inToken(of: rule)
        guard inToken == nil else {
            limit = .nothing
            return
        }
        limit = try rule[Self.name].map { Limit(try Quantity(coins: $0, in: rule.names)) } ?? .unlimited
    }

    /// The field, if it is a valid amount of a token that can pay fees. Other conditions need it too.
    static func inToken(of rule: WrittenRule) -> Quantity? {
        guard rule.family?.hasFeesInTokens == true, let node = rule[name],
            case .named(let entries)? = try? Quantity(node, in: rule.names),
            entries.allSatisfy({ $0.asset.contract != nil })
        else { return nil }
        return .named(entries)
    }

    /// Such a fee is a payment of its token, so the rule must be able to move that.
    func requireMovable(in rule: WrittenRule, contract: Address?, maxAmount: Quantity?) throws {
        guard let inToken, let node = rule[Self.name] else { return }
        let isMovable = inToken.entries.contains { fee in
            if let contract, contract != fee.asset.contract { return false }
            guard case .named(let limited)? = maxAmount else { return true }
            return limited.contains { $0.asset == fee.asset }
        }
        guard isMovable, kind.transactions.canMoveTokens else {
            throw node.refusal(
                .badRules, "specifies a token that the rule cannot move",
                hint: """
                    a fee paid in a token counts as a payment of that token; specify the token in "max_amount" or \
                    "contract"
                    """)
        }
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, let fee = intent.fee else { return nil }
        return limit.objection(toCoins: fee.amount, of: intent, subject: "The fee", verb: "The fee could reach")
            ?? objection(toTokensOf: intent)
    }

    private func objection(toTokensOf intent: Intent) -> Wording? {
        guard let inToken else { return nil }
        var sum = Amount.zero
        for fee in intent.transfers where fee.isFee {
            guard
                let most = inToken.entries.first(where: { $0.asset.matches(fee.money.asset, chainID: intent.chainID) })
            else {
                return """
                    The fee must be paid within the \(inToken.words) limit of \(TheRule.inline). This request pays it \
                    in another token: \(fee.money)
                    """
            }
            sum = sum + fee.money.amount
            if sum > most.amount {
                return """
                    The fee exceeds the \(inToken.words) limit of \(TheRule.inline). This request's fee is \
                    \(Money(sum, fee.money.asset))
                    """
            }
        }
        return nil
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        if let inToken { return [RuleLine(.fee, "at most \(inToken.text), counted toward the token amount")] }
        return kind.allowsTransactions ? [RuleLine(.fee, kind.text(ofCoins: limit))] : []
    }
}

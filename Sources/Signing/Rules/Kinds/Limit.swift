// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import Networks

/// How much of an asset one signature may move, whether or not the rule has a field for it.
package enum Limit: Hashable, Sendable {
    case nothing
    case upTo(Quantity)
    /// Budgets or approvers may still bound it.
    case unlimited

    /// A limit that is written down.
    package init(_ quantity: Quantity) {
        self = quantity == .units(.zero) ? .nothing : .upTo(quantity)
    }

    /// nil if it is unlimited.
    package var quantity: Quantity? {
        switch self {
        case .nothing: .units(.zero)
        case .upTo(let quantity): quantity
        case .unlimited: nil
        }
    }

    /// The assets that its symbol names; empty without one.
    package var entries: [Quantity.Entry] { quantity?.entries ?? [] }

    /// The most on a chain, in the smallest unit; nil if it is unlimited. A symbol permits nothing on other chains.
    package func ceiling(on chainID: ChainID?) -> Amount? { quantity.map { $0.amount(on: chainID) ?? .zero } }

    /// Why an amount of coins is above this limit.
    ///
    /// - Parameters:
    ///   - subject: such as "The amount".
    ///   - verb: such as "This request pays".
    func objection(toCoins coins: Amount, of intent: Intent, subject: String, verb: String) -> Wording? {
        guard let quantity else { return nil }
        guard let most = quantity.amount(on: intent.chainID) else {
            return """
                The \(quantity.words) limit of \(TheRule.inline) is for a different chain. It doesn't permit any \
                amount on this request's chain
                """
        }
        if coins <= most { return nil }
        return quantity.excess(of: subject, over: Money(most, .coin), "\(verb) \(Money(coins, .coin))")
    }
}

extension Quantity {
    /// Says that something exceeds this limit. Without a symbol, the limit is too long for the first sentence.
    func excess(of subject: String, over most: Money, _ detail: Wording) -> Wording {
        switch self {
        case .named: return "\(subject) exceeds the \(words) limit of \(TheRule.inline). \(detail)"
        case .units: return "\(subject) exceeds the limit of \(TheRule.inline). \(detail), but the limit is \(most)"
        }
    }
}

extension RuleKind {
    /// What members see in place of a limit.
    var withoutLimit: String { budgets.isEmpty ? "ANY amount" : "up to what's left in its budgets" }

    /// A limit of coins, for members.
    func text(ofCoins limit: Limit) -> String {
        guard let quantity = limit.quantity, let network else { return withoutLimit }
        guard case .units(let amount) = quantity else { return "\(RulePhrase.atMost) \(quantity.text)" }
        let text = "\(RulePhrase.atMost) \(amount.text(decimals: network.coin.decimals)) \(network.coin.symbol)"
        return network.family.hasManyCoins ? "\(text), or the chain's coin" : text
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import Networks
import Rules

extension RuleShape {
    /// The budgets of a part that count a stake.
    func budgets(counting stake: Exposure.Stake) -> [Budget] {
        guard let network = kind.network, let asset = stake.asset else { return [] }
        return kind.budgets.filter { !$0.entries(for: asset, on: network, chainID: chainID).isEmpty }
    }

    /// The lowest of their limits for payments, in the smallest unit; nil without a budget.
    func limit(of stake: Exposure.Stake) -> Amount? {
        lowestLimit(of: stake, among: kind.budgets.filter { !$0.countsOnlyFees })
    }

    private func lowestLimit(of stake: Exposure.Stake, among budgets: [Budget]) -> Amount? {
        guard let network = kind.network, let asset = stake.asset else { return nil }
        return budgets.flatMap { budget in
            budget.entries(for: asset, on: network, chainID: chainID).map { budget.limit.amount(decimals: $0.decimals) }
        }.min()
    }

    /// A part whose limits are no higher than its budgets, and that matches all that those have room for. If typed data
    /// can name any token, there is one for each token.
    var withinBudgets: [RuleShape] {
        guard !kind.budgets.isEmpty else { return [self] }
        var part = self
        if let most = limit(of: .coin) {
            // Either of the two can take the whole budget.
            let room = most.reduced(by: lowestFee)
            part.coinLimit = Limit(.units(min(coins ?? room, room)))
            let forFees = lowestLimit(of: .coin, among: kind.budgets) ?? most
            if subject.isTransaction { part.feeLimit = Limit(.units(min(fee ?? forFees, forFees))) }
        }
        let named = stakes.compactMap { $0.0.asset }.filter { $0 != .coin }
        guard !named.isEmpty, tokens != .zero else { return [part] }
        let tokens = kind.budgets.flatMap(\.assets).filter { entry in
            entry.contract != nil && entry.network == kind.network?.name
                && entry.isOn(chainID)
                && named.contains { $0.contract == nil || $0.contract == entry.contract }
        }
        guard !tokens.isEmpty else {
            part.tokenLimit = .nothing
            return [part]
        }
        return tokens.map { entry in
            var single = part
            let most = limit(of: .token(entry.contract)) ?? .zero
            single.tokenLimit = .upTo(.named([Quantity.Entry(min(self.tokens ?? most, most), of: entry)]))
            return single
        }
    }

    /// The two ends of sharing a budget between payment and fee. An earlier rule with approvals may take one away.
    var sharesOfCoins: [RuleShape] {
        guard let most = limit(of: .coin), subject.isTransaction, let coins, let fee, coins + fee > most else {
            return [self]
        }
        var (paying, burning) = (self, self)
        paying.feeLimit = Limit(.units(most.reduced(by: coins)))
        burning.coinLimit = Limit(.units(most.reduced(by: fee)))
        return [paying, burning]
    }
}

extension Exposure.Stake {
    /// nil unless it is a coin or a token.
    package var asset: Asset? {
        switch self {
        case .coin: .coin
        case .token(let contract): .token(contract: contract, decimals: nil)
        case .everything, .uncounted: nil
        }
    }
}

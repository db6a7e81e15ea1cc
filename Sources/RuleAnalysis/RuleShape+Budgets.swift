// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import Networks
import Rules

extension RuleShape {
    /// The budgets of a part that count a stake.
    func budgets(counting stake: Exposure.Stake) -> [Budget] {
        guard let network = scope.network, let asset = stake.asset else { return [] }
        return scope.budgets.filter { !$0.entries(for: asset, on: network, chainID: chainID).isEmpty }
    }

    /// The lowest of their limits, in the smallest unit; nil without a budget.
    private func limit(of stake: Exposure.Stake) -> Amount? {
        guard let network = scope.network, let asset = stake.asset else { return nil }
        return scope.budgets.flatMap { budget in
            budget.entries(for: asset, on: network, chainID: chainID).map { budget.limit.amount(decimals: $0.decimals) }
        }.min()
    }

    /// A part whose limits are no higher than its budgets. If typed data can name any token, there is one for each
    /// token.
    var withinBudgets: [RuleShape] {
        guard !scope.budgets.isEmpty else { return [self] }
        var part = self
        if let most = limit(of: .coin) {
            let isTransaction = subject != .sign(.typedData)
            let lowestFee = isTransaction ? scope.network?.lowestFee ?? .zero : .zero
            let paid = min(coins ?? most, most.reduced(by: lowestFee))
            part.coinLimit = .units(paid)
            if isTransaction { part.feeLimit = .units(min(fee ?? most, most.reduced(by: paid))) }
        }
        let named = stakes.compactMap { $0.0.asset }.filter { $0 != .coin }
        guard !named.isEmpty, tokens != .zero else { return [part] }
        let tokens = scope.budgets.flatMap(\.assets).filter { entry in
            entry.contract != nil && entry.network == scope.network?.name
                && entry.isOn(chainID)
                && named.contains { $0.contract == nil || $0.contract == entry.contract }
        }
        guard !tokens.isEmpty else {
            part.tokenLimit = .units(.zero)
            return [part]
        }
        return tokens.map { entry in
            var single = part
            let most = limit(of: .token(entry.contract)) ?? .zero
            single.tokenLimit = .named([Quantity.Entry(min(self.tokens ?? most, most), of: entry)])
            return single
        }
    }
}

extension Exposure.Stake {
    /// nil for everything.
    package var asset: Asset? {
        switch self {
        case .coin: .coin
        case .token(let contract): .token(contract: contract, decimals: nil)
        case .everything: nil
        }
    }
}

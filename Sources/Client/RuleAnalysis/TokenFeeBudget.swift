// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import Networks
package import Rules

/// A budget that counts the fees of a token's payments on an EVM chain.
package struct TokenFeeBudget: Sendable {
    package let budget: Budget
    package let chainID: Amount
    /// Of the token.
    package let symbol: String
    package let contract: Address
    /// Whether it also counts payments of the coin, such as the top-ups of sweeps.
    package let countsCoinPayments: Bool

    /// Such as `Base`.
    package var chainName: String { ChainID.number(chainID).knownName(on: .ethereum) ?? "chain \(chainID)" }

    /// How many payments it covers in a day, at most; nil if they cost nothing.
    ///
    /// - Parameter fee: the highest fee of one, in wei.
    package func paymentsPerDay(atFee fee: Amount) -> Int? {
        let limit = budget.limit.amount(decimals: Network.ethereum.coin.decimals)
        guard fee != .zero, let coins = Double(limit.description), let each = Double(fee.description) else {
            return nil
        }
        let windowsPerDay = 86_400_000 / Double(budget.identity.window)
        return Int(min((coins / each).rounded(.down) * windowsPerDay, 1e15))
    }
}

extension SigningRules {
    /// Each budget once for each token and chain, in the order of the assets.
    package var tokenFeeBudgets: [TokenFeeBudget] {
        let onEVM = rules.filter { $0.kind.network == .ethereum }
        var found: [TokenFeeBudget] = []
        for token in names.assets(on: .ethereum) {
            guard let contract = token.contract, case .number(let number)? = token.chainID else { continue }
            let onChain = onEVM.filter { $0.chainIDs.identifiers?.contains(.number(number)) ?? true }
            let paying = onChain.filter { $0.kind.transactions.isForTokens && $0.contract.address == contract }
            let ofToken = Set(paying.flatMap(\.budgets).map(\.name))
            let ofCoin = Set(onChain.filter { $0.kind.transactions == .coins }.flatMap(\.budgets).map(\.name))
            for budget in budgets where ofToken.contains(budget.name) {
                guard [budget].cover(.coin, on: .ethereum, chainID: token.chainID) else { continue }
                found.append(
                    TokenFeeBudget(
                        budget: budget, chainID: number, symbol: token.symbol, contract: contract,
                        countsCoinPayments: ofCoin.contains(budget.name) && !budget.countsOnlyFees))
            }
        }
        return found
    }
}

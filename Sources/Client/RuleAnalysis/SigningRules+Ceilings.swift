// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import Networks
package import Rules

/// Whose payments a limit is for.
package struct LimitScope {
    fileprivate let caller: String
    fileprivate let wallets: WalletSet
    fileprivate let chain: ChainWord
    fileprivate let token: Address?

    /// - Parameters:
    ///   - wallet: nil for all derived wallets of `seedType`.
    ///   - token: nil for the coin.
    package init(caller: String, wallet: Names.KnownWallet?, seedType: String, chain: ChainWord, token: Address?) {
        self.caller = caller
        self.chain = chain
        self.token = token
        switch wallet?.source {
        case nil: wallets = WalletSet(seedTypes: [Array(seedType.utf8)])
        case .sealed(_, let identifier): wallets = WalletSet(identifiers: [identifier])
        case .derived(let origin): wallets = WalletSet(origins: [origin])
        }
    }

    /// If in doubt, the asset is at stake.
    fileprivate func isAtStake(in exposure: Exposure) -> Bool {
        if let network = exposure.network, !chain.agrees(with: ChainWord(network, chainID: exposure.chainID)) {
            return false
        }
        if case .method = exposure.uncounted, exposure.budgets.isEmpty { return true }
        switch exposure.stake {
        case .everything: return true
        case .uncounted: return false
        case .token(let contract): return token != nil && (contract == nil || contract == token)
        // Each token's ceiling has its own small budget for fees.
        case .coin: return token == nil && (!exposure.isOnlyFee || exposure.budgets.isEmpty)
        }
    }
}

extension SigningRules {
    /// The rules with both approvals and budgets, past which no other rule lets approvers go without a budget.
    package var ceilings: [Rule] {
        let unlimited = rules.filter(\.kind.reliesOnApprovers).map(RuleShape.init)
        return rules.filter { rule in
            rule.approvals > 0 && !rule.budgets.isEmpty && !unlimited.contains(where: RuleShape(rule).overlaps)
        }
    }

    /// One warning for each earlier ceiling whose rule remains, but no longer limits approvers.
    package func warnings(ofCeilingsLostSince old: SigningRules) -> [String] {
        let unbounded = Set(rules.filter { $0.approvals > 0 }.map(\.name)).subtracting(ceilings.map(\.name))
        return old.ceilings.map(\.name).filter(unbounded.contains).map {
            "Warning: These rules let approvers EXCEED THE CEILING of \(ForeignText.quoted($0))."
        }
    }

    /// The ceilings on these wallets and this chain, for any caller and asset.
    package func ceilings(around scope: LimitScope) -> [Rule] {
        ceilings.filter { $0.isFor(scope.chain) && WalletSet($0.wallets).meets(scope.wallets) }
    }

    /// The rules under which approvals would move the asset beyond a new ceiling. Another caller may have a ceiling of
    /// its own, but no rule by which approvers can empty the same wallet.
    package func rules(exceedingCeilingFor scope: LimitScope) -> [Rule] {
        let exceeding = callers.flatMap { caller in
            exposuresWithApprovals(of: caller.name).filter {
                scope.isAtStake(in: $0) && (caller.name == scope.caller || $0.budgets.isEmpty)
            }
        }
        let names = Set(exceeding.map(\.rule))
        return rules.filter { names.contains($0.name) && WalletSet($0.wallets).meets(scope.wallets) }
    }
}

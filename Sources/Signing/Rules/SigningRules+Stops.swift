// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
package import Networks

extension SigningRules {
    /// The rules under which any caller can have transactions of a wallet signed on a chain.
    ///
    /// - Parameter chainID: nil on a network that has only one chain.
    package func payingRules(
        of origin: WalletOrigin?, walletID: [UInt8], hasPassphrase: Bool, on network: Network, chainID: ChainID?
    ) -> [Rule] {
        rules.filter { rule in
            guard rule.kind.network == network, rule.kind.allowed.contains(.sign(.transaction)),
                rule.wallets.contains(origin: origin, walletID: walletID, hasPassphrase: hasPassphrase)
            else { return false }
            guard let listed = rule.chainIDs.identifiers else { return true }
            return listed.contains { $0 == chainID }
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming

/// The payments that a service could have made.
///
/// All of a user's quorums share one journal. A rehearsal on a test chain or with another wallet must neither hold up a
/// new service, nor give it IDs that count as paid.
package struct ServedPayments {
    /// nil stands for a node that doesn't name its chain.
    private let chains: [ChainName?]
    /// nil if a wallet's are unknown.
    private let senders: [String]?

    /// - Parameter addresses: those of each wallet that has a name in the rules.
    package init(under settings: SignerSettings, addresses: [String: [String]]) {
        chains = ServiceRequest.nodes(in: settings).map(ServiceRequest.chain(of:))
        senders = settings.wallets.allSatisfy { addresses[$0] != nil } ? Array(addresses.values.joined()) : nil
    }

    /// Whether such a payment is one of them.
    package func include(on chain: ChainName?, from sender: String) -> Bool {
        let isOnItsChain = chains.contains { $0 == nil || $0 == chain }
        return isOnItsChain && (senders?.contains(sender) ?? true)
    }
}

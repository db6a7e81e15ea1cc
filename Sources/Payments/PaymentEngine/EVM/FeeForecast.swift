// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Intent
package import SignerAPI

// What a token payment would take from a fee budget. Only a token's holder can try a payment, so the node estimates a
// transfer of nothing, and the cost of writing the two balances is added.

extension Gas {
    /// The gas limit of a token payment, which allows for a recipient that holds none. The costs of the writes are
    /// from params/protocol_params.go of geth 1.17.12.
    ///
    /// - Parameters:
    ///   - empty: the estimate for a transfer of no tokens.
    ///   - toOneself: the estimate for paying oneself nothing. Only Amsterdam makes that cheaper than a plain transfer.
    static func limit(ofPaymentLike transfer: EthereumTransaction, empty: Amount, toOneself: Amount) -> Amount {
        // Amsterdam charges each write, and the 64 bytes of a new balance.
        let sinceAmsterdam: UInt64 = 2 * 10_000 + 64 * 1530
        // One balance changes, and one is new. The estimate has 100 for each already.
        let before: UInt64 = 2800 + 19_900
        let needed = empty + Amount(toOneself < ofPlainTransfer ? sinceAmsterdam : before)
        return Estimate(needed, toNewAccount: needed).limit(for: transfer)
    }
}

extension EVMNode {
    /// The highest fee of a payment in this token at today's prices, in wei. The node learns of no wallet.
    package func highestFee(ofPaying token: EthereumAddress, on chainID: Amount) async throws(SignerError) -> Amount {
        let (sender, recipient) = (EthereumAddress(filledWith: 0x5A), EthereumAddress(filledWith: 0x5B))
        guard let payment = try? EVMTransfer(chainID: chainID, paying: .zero, of: token, to: recipient).template,
            let cancellation = try? EVMTransfer(chainID: chainID, paying: .zero, of: nil, to: sender).template
        else { throw SignerError(.nodeRefused, "The fee of a payment can't be estimated on this chain.") }
        let empty = try await estimateGas(of: payment, from: sender)
        let toOneself = try await estimateGas(of: cancellation, from: sender)
        let latest = try await header(of: .latest)
        let price = try await market(at: latest, forType: payment.type).prices(forType: payment.type).most
        return price.times(Gas.limit(ofPaymentLike: payment, empty: empty, toOneself: toOneself).low)
    }
}

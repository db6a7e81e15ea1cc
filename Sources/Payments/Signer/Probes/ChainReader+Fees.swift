// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
package import Intent
import Networks
package import NodeAccess
import PaymentEngine
import SignerAPI

extension ChainReader {
    /// The highest fee of a token payment at today's prices, in wei; nil if these nodes are for another chain.
    ///
    /// - Throws: an error that can quote the node, and so its key.
    package func highestFee(ofPaying token: Address, onEVMChain chainID: Amount) async throws -> Amount? {
        guard network == .ethereum, try await name().evmID == chainID else { return nil }
        let contract = try EthereumAddress(token.bytes)
        return try await patience.retrying { () async throws(SignerError) -> Amount in
            try await nodes.withFailover { node throws(SignerError) in
                try await node.highestFee(ofPaying: contract, on: chainID)
            }
        }
    }
}

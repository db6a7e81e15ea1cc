// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import Intent
import NodeAccess
import PaymentEngine
import SignerAPI

/// The chain for which the signer signs transactions: that of `--chain-id` and of the nodes, or else any.
struct ChainIdentity: Sendable {
    let named: Amount?
    let nodes: Nodes?

    /// nil if there is neither an option nor a node.
    func number() async throws(SignerError) -> Amount? {
        guard let nodes else { return named }
        return try await nodes.chain().evmID
    }

    /// Refuses another chain.
    func require(_ wanted: Amount) async throws {
        guard let number = try await number(), number != wanted else { return }
        throw RequestError(
            .badChainID, field: "transaction.chainId",
            message: "This request is for chain \(wanted), but the signer is on chain \(number).",
            hint: "JSON-RPC only serves the signer's first EVM chain, so start another signer for this chain")
    }

    /// Adds the chain to a transaction without one, and refuses another.
    func completing(_ fields: TransactionFields) async throws -> TransactionFields {
        var fields = fields
        if let given = fields["chainId"] {
            try await require(given.quantity())
        } else if let number = try await number() {
            fields.add("chainId", number)
        }
        return fields
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Synchronization

/// The chain for which the signer signs transactions: that of `--chain-id` and of the node, or else any.
final class ChainIdentity: Sendable {
    let node: Node?
    private let named: Amount?
    /// The node is asked once, so it cannot move the signer to another chain later.
    private let confirmed = Mutex<Amount?>(nil)

    init(named: Amount?, node: Node?) {
        self.named = named
        self.node = node
    }

    /// What the node has said, without asking it.
    var knownNumber: Amount? { confirmed.withLock { $0 } }

    /// nil if there is neither an option nor a node.
    func number() async throws(SignerError) -> Amount? {
        guard let node else { return named }
        if let number = confirmed.withLock({ $0 }) { return number }
        let stated = try await node.number("eth_chainId", bits: 64)
        if let named, stated != named {
            throw SignerError(.failed, .badChainID, "The node is on chain \(stated), but --chain-id says \(named).")
        }
        return confirmed.withLock { number in
            number = number ?? stated
            return number
        }
    }

    /// Refuses another chain.
    func require(_ wanted: Amount) async throws {
        guard let number = try await number(), number != wanted else { return }
        throw RequestError(
            .badChainID, field: "transaction.chainId",
            message: "This is for chain \(wanted), but the signer is on chain \(number).",
            hint: "start one signer for each chain")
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

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent

/// One address on one chain, and how far its nonces are used.
struct Sender: NumberedRecord {
    /// Why the journal may not know all that was paid. Ids are refused until an operator confirms.
    enum Doubt: String, ColumnValue {
        /// The node counts transactions that are not in the journal.
        case ahead
        /// The chain has another first block.
        case reset
    }

    /// Why a new transaction would not be mined. Nothing is sent until the node catches up, or an operator confirms.
    enum Lack: String, ColumnValue {
        /// The node lacks transactions that were final.
        case behind
        /// The node lacks transactions that went to another one, which may have been a copy of the chain.
        case otherNode = "other_node"
    }

    static let table = "senders"

    let number: Int64
    let chainID: String
    let address: EthereumAddress
    /// The hash of the chain's first block; nil if the node does not tell it.
    let genesis: [UInt8]?
    /// The node that its transactions go to.
    var node: String
    /// False once the chain was reset. Its payments stay, and nothing of it is sent again.
    var isCurrent = true
    /// No lower nonce is free.
    var nextNonce: Int64 = 0
    /// Each lower nonce is the journal's, or has raised a doubt.
    var knownCount: Int64 = 0
    /// One more than the highest nonce that was seen mined, and than the highest that was final.
    var minedCount: Int64 = 0
    var finalCount: Int64 = 0
    /// The newest block at the last change.
    var head: Int64 = 0
    var doubt: Doubt?
    var lack: Lack?

    var columns: KeyValuePairs<String, any ColumnValue> {
        [
            "number": number, "chain_id": chainID, "address": address, "genesis": genesis, "is_current": isCurrent,
            "next_nonce": nextNonce, "known_count": knownCount, "mined_count": minedCount, "final_count": finalCount,
            "head": head, "node": node, "doubt": doubt, "lack": lack,
        ]
    }

    func words(for doubt: Doubt) -> String {
        switch doubt {
        case .ahead:
            "\(address) has sent transactions on chain \(chainID) that this journal does not have, so the journal "
                + "cannot know which ids they have paid."
        case .reset: "Chain \(chainID) was reset since \(address) last sent."
        }
    }

    func words(for lack: Lack) -> String {
        switch lack {
        case .behind:
            "The node lacks transactions of \(address) that were final. It lags, or chain \(chainID) was reset."
        case .otherNode:
            "The node lacks transactions of \(address) that went to \(node). If that was a rehearsal, they must not be "
                + "sent here."
        }
    }
}

extension Sender {
    init(_ row: Row) throws {
        try self.init(
            number: row["number"], chainID: row["chain_id"], address: row["address"], genesis: row["genesis"],
            node: row["node"], isCurrent: row["is_current"], nextNonce: row["next_nonce"],
            knownCount: row["known_count"],
            minedCount: row["mined_count"], finalCount: row["final_count"], head: row["head"], doubt: row["doubt"],
            lack: row["lack"])
    }
}

extension Records {
    func sender(_ address: EthereumAddress, on chain: Amount) throws -> Sender? {
        try first("chain_id = ? AND address = ? AND is_current", chain.description, address)
    }

    var hasSenders: Bool {
        get throws { try nextNumber(of: Sender.self) > 1 }
    }

    /// - Parameter chain: nil while the node has not told it.
    func senders(on chain: Amount?, orOfNode origin: String) throws -> [Sender] {
        guard let chain else { return try all("node = ? AND is_current", origin) }
        return try all("chain_id = ? AND is_current", chain.description)
    }

    func addSender(_ address: EthereumAddress, on chainID: String, genesis: [UInt8]?, node: String) throws -> Sender {
        let number = try nextNumber(of: Sender.self)
        let sender = Sender(number: number, chainID: chainID, address: address, genesis: genesis, node: node)
        try save(sender)
        return sender
    }

    /// Begins again on a chain that was reset. Nothing is erased, and what was still open has an unknown outcome.
    func restart(_ old: Sender, genesis: [UInt8]?, node: String) throws -> Sender {
        try change(old) { $0.isCurrent = false }
        for state in PaymentState.open {
            for payment in try all("state = ? AND sender = ?", state, old.number) as [Payment] {
                try change(payment) { $0.enter(.outcomeUnknown, "The chain was reset while this payment was open.") }
            }
        }
        return try addSender(old.address, on: old.chainID, genesis: genesis, node: node)
    }
}

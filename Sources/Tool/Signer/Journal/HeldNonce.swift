// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import TextFormats

/// A nonce with which a transaction may have been sent. It goes to no other payment, unless a client names it.
struct HeldNonce: Record {
    enum Stage: String, ColumnValue {
        /// None of its transactions is known to be mined.
        case pending
        case mined
        /// Mined in a block that the node calls final.
        case final
        /// So deep in the chain that it is no longer watched.
        case settled
    }

    static let table = "nonces"
    static let key = "sender, nonce"

    let sender: Int64
    let nonce: Int64
    var stage = Stage.pending
    /// nil while it is pending, and if it is settled by a transaction that the journal does not have.
    var receipt: Receipt?
    /// When to send it again.
    var resendAt: Moment
    /// When its prices were last chosen.
    var pricedAt: Moment

    var isFinal: Bool { stage == .final || stage == .settled }

    var columns: KeyValuePairs<String, any ColumnValue> {
        [
            "sender": sender, "nonce": nonce, "stage": stage, "mined_hash": receipt?.hash, "block": receipt?.block,
            "block_hash": receipt?.blockHash, "succeeded": receipt?.succeeded, "resend_ms": resendAt,
            "priced_ms": pricedAt,
        ]
    }
}

extension HeldNonce {
    init(_ row: Row) throws {
        let hash: [UInt8]? = try row["mined_hash"]
        let receipt = try hash.map {
            try Receipt(hash: $0, block: row["block"], blockHash: row["block_hash"], succeeded: row["succeeded"])
        }
        try self.init(
            sender: row["sender"], nonce: row["nonce"], stage: row["stage"], receipt: receipt,
            resendAt: row["resend_ms"], pricedAt: row["priced_ms"])
    }
}

/// A signed transaction of a payment.
struct StoredTransaction: NumberedRecord {
    static let table = "transactions"

    let number: Int64
    let sender: Int64
    let nonce: Int64
    let payment: Int64
    let hash: [UInt8]
    let unsigned: EthereumTransaction
    /// For the node, with its blobs; nil once its nonce is settled.
    let raw: [UInt8]?
    /// Whether it is meant to keep the payment from being mined.
    let cancels: Bool

    var columns: KeyValuePairs<String, any ColumnValue> {
        [
            "number": number, "sender": sender, "nonce": nonce, "payment": payment, "hash": hash, "unsigned": unsigned,
            "raw": raw, "cancels": cancels,
        ]
    }
}

extension StoredTransaction {
    init(_ row: Row) throws {
        try self.init(
            number: row["number"], sender: row["sender"], nonce: row["nonce"], payment: row["payment"],
            hash: row["hash"], unsigned: row["unsigned"], raw: row["raw"], cancels: row["cancels"])
    }
}

extension Records {
    /// Bounds the work of one round of watching.
    private static let mostInOneRound: Int64 = 256
    private static let byStage = "nonces_by_stage"

    func held(_ nonce: Int64, of sender: Int64) throws -> HeldNonce? {
        try first("sender = ? AND nonce = ?", sender, nonce)
    }

    /// Changes a row as it is now.
    func change(_ nonce: HeldNonce, _ change: (inout HeldNonce) -> Void) throws {
        guard var present = try held(nonce.nonce, of: nonce.sender) else { return }
        change(&present)
        try save(present)
    }

    func holdsNonces(of sender: Sender, from lowest: Int64) throws -> Bool {
        try first("sender = ? AND nonce >= ?", sender.number, lowest) as HeldNonce? != nil
    }

    func firstFreeNonce(of sender: Sender, from start: Int64) throws -> Int64 {
        var nonce = start
        while try held(nonce, of: sender.number) != nil { nonce += 1 }
        return nonce
    }

    /// The oldest first.
    func transactions(at held: HeldNonce) throws -> [StoredTransaction] {
        try all("sender = ? AND nonce = ? ORDER BY number", held.sender, held.nonce)
    }

    /// On a chain that was reset, the same bytes can be signed again. Then it is the newest.
    func transaction(_ hash: [UInt8]) throws -> StoredTransaction? { try first("hash = ? ORDER BY sender DESC", hash) }

    // MARK: For watching

    func hasUnsettledNonces(_ sender: Sender) throws -> Bool {
        let condition = "stage IN ('pending', 'mined', 'final') AND sender = ?"
        return try first(by: Self.byStage, condition, sender.number) as HeldNonce? != nil
    }

    /// Those of which the chain may have news: they are counted, no longer counted, final or deep.
    func noncesToLookUp(of sender: Sender, on chain: ChainView) throws -> [HeldNonce] {
        let counted: [HeldNonce] = try all(
            by: Self.byStage, "stage = 'pending' AND sender = ? AND nonce < ? ORDER BY nonce LIMIT ?",
            sender.number, chain.count, Self.mostInOneRound)
        let changed: [HeldNonce] = try all(
            by: Self.byStage,
            """
            stage IN ('mined', 'final') AND sender = ?
            AND (nonce >= ? OR block <= ? OR stage = 'mined' AND block <= ?) LIMIT ?
            """, sender.number, chain.count, chain.lastDeepBlock, chain.lastFinalBlock, Self.mostInOneRound)
        return counted + changed
    }

    /// Those that are mined and not settled, the newest first.
    func minedNonces(of sender: Sender, limit: Int64 = .max) throws -> [HeldNonce] {
        try all(
            by: Self.byStage, "stage IN ('mined', 'final') AND sender = ? ORDER BY nonce DESC LIMIT ?", sender.number,
            limit)
    }

    /// The lowest that are due, because they hold up all others, and some of the longest overdue. In their order.
    ///
    /// - Parameter count: of the sender's mined transactions.
    func noncesToResend(of sender: Sender, count: Int64, dueBy time: Moment) throws -> [Int64] {
        let due = "stage = 'pending' AND sender = ? AND nonce >= ? AND resend_ms <= ?"
        let chosen: [HeldNonce] = try ["nonce LIMIT 64", "resend_ms, nonce LIMIT 16"].flatMap {
            try all(by: Self.byStage, "\(due) ORDER BY \($0)", sender.number, count, time) as [HeldNonce]
        }
        return Set(chosen.map(\.nonce)).sorted()
    }

    /// Nothing is sent for a settled nonce, and blobs are large.
    func dropBytes(at held: HeldNonce) throws {
        try database.run(
            "UPDATE transactions SET raw = NULL WHERE sender = ? AND nonce = ?", [held.sender, held.nonce])
    }

    /// Takes back a transaction that the node has certainly refused, and its nonce unless another has it too.
    func withdraw(_ transaction: StoredTransaction) throws {
        try database.run("DELETE FROM transactions WHERE number = ?", [transaction.number])
        try database.run(
            """
            DELETE FROM nonces WHERE sender = ?1 AND nonce = ?2
            AND NOT EXISTS (SELECT 1 FROM transactions WHERE sender = ?1 AND nonce = ?2)
            """, [transaction.sender, transaction.nonce])
    }

    /// For a journal in memory, which has no ids: forgets all that has ended and is older than the newest payments.
    func forgetEnded(keeping count: Int64) throws {
        let first = try nextNumber(of: Payment.self) - count
        let ended = "(sender, nonce) NOT IN (SELECT sender, nonce FROM nonces WHERE stage != 'settled')"
        try database.run("DELETE FROM transactions WHERE payment < ? AND \(ended)", [first])
        try database.run("DELETE FROM payments WHERE number < ? AND \(ended)", [first])
        try database.run(
            """
            DELETE FROM nonces WHERE stage = 'settled' AND (sender, nonce) NOT IN (SELECT sender, nonce FROM payments)
            AND nonce < (SELECT min(next_nonce, known_count) FROM senders WHERE number = sender)
            """)
    }
}

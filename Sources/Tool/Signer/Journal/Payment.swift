// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import TextFormats

/// How far a payment has come. `docs/reference/signer.md` explains each state.
package enum PaymentState: String, CaseIterable, Sendable, ColumnValue {
    case waiting
    case rejected
    case sent
    case stuck
    case mined
    case failed
    case replaced
    case cancelled
    case outcomeUnknown = "outcome_unknown"

    /// Those whose end is still to come.
    static let open: [PaymentState] = [.waiting, .sent, .stuck]

    /// Whether it is signed, and the signer still sends it.
    var isUnderway: Bool { self == .sent || self == .stuck }
}

/// What a client wants to be mined once. It can have several transactions, but all signed ones have the same nonce.
struct Payment: NumberedRecord {
    /// What the next equal request must be told, because it may be a repeat. Only for payments without an id.
    enum Twin: String, ColumnValue {
        /// The hash has not reached its client.
        case untold
        /// The node had dropped the transaction, so its client may think that it is gone.
        case dropped
        /// It was not signed as far as the signer knows, but an unknown transaction has its nonce.
        case unknown
    }

    static let table = "payments"

    let number: Int64
    let identifier: String?
    let sender: Int64
    /// See ``PaymentOrder/effect``.
    let effect: [UInt8]
    let created: Moment
    var note: String?
    /// For people; see ``PaymentOrder/Shown``.
    var receiver: String?
    var name: String?
    var amount: String?
    /// The transaction as the client wrote it, until it is signed.
    var fields: [UInt8]?
    var namesNonce = false
    /// The limit in its flexible approvals; nil if they cover the exact bytes.
    var maxFee: String?
    /// Whether the signer asks again by itself while it waits.
    var goesOn = false
    /// Of the signer that a client last asked for it. nil for a payment from a journal of version 1.
    var caller: String?
    var state = PaymentState.waiting
    /// Why ``asked`` is not signed.
    var reason: String?
    var explanation: String?
    /// The entry of ``asked`` in the inbox.
    var request: String?
    /// The last transaction whose signature was asked for. The gateway may have that signature, whatever it answered.
    /// Once the payment is signed, it can be a bump or a cancellation, which has the same nonce.
    var asked: EthereumTransaction
    /// Of its first signed transaction.
    var firstHash: [UInt8]?
    var twin: Twin?
    /// Whether the node was ever found to lack it. Its twin is warned only once.
    var wasDropped = false
    /// When it began to wait, or was first signed.
    var since: Moment

    var isSigned: Bool { firstHash != nil }

    /// Whether a signer with this caller asks again by itself. Another caller can have wider rules and budgets, so it
    /// would pay what the payment's own caller may not.
    func goesOn(with caller: String) -> Bool { goesOn && (self.caller == nil || self.caller == caller) }

    /// The last one that it was asked with. It holds that nonce only if it is signed.
    var nonce: Int64 { Int64(clamping: asked.nonce.low) }

    /// Changes the state, and forgets what was said of the one before.
    mutating func enter(_ new: PaymentState, _ explanation: String? = nil) {
        state = new
        self.explanation = explanation
        reason = nil
        request = nil
        goesOn = false
    }

    var columns: KeyValuePairs<String, any ColumnValue> {
        [
            "number": number, "id": identifier, "sender": sender, "effect": effect, "created_ms": created, "note": note,
            "receiver": receiver, "name": name, "amount": amount, "fields": fields, "names_nonce": namesNonce,
            "max_fee": maxFee, "goes_on": goesOn, "state": state, "reason": reason, "explanation": explanation,
            "request": request, "asked": asked, "nonce": nonce, "first_hash": firstHash, "twin": twin,
            "was_dropped": wasDropped, "since_ms": since, "caller": caller,
        ]
    }
}

extension Payment {
    init(_ row: Row) throws {
        try self.init(
            number: row["number"], identifier: row["id"], sender: row["sender"], effect: row["effect"],
            created: row["created_ms"], note: row["note"], receiver: row["receiver"], name: row["name"],
            amount: row["amount"], fields: row["fields"], namesNonce: row["names_nonce"], maxFee: row["max_fee"],
            goesOn: row["goes_on"], state: row["state"], reason: row["reason"], explanation: row["explanation"],
            request: row["request"], asked: row["asked"], firstHash: row["first_hash"], twin: row["twin"],
            wasDropped: row["was_dropped"], since: row["since_ms"])
        if row.columns["caller"] != nil { caller = try row["caller"] }
    }
}

extension Records {
    func payment(named identifier: String) throws -> Payment? { try first("id = ?", identifier) }

    /// By its id, or by the hash of one of its transactions.
    func payment(knownAs name: String) throws -> Payment? {
        if let named = try payment(named: name) { return named }
        guard let hash = Hex.decode(name), let transaction = try transaction(hash) else { return nil }
        return try numbered(transaction.payment) as Payment
    }

    /// The newest first.
    func payments(in state: PaymentState?, before: Int64, limit: Int64) throws -> [Payment] {
        guard let state else { return try all("number < ? ORDER BY number DESC LIMIT ?", before, limit) }
        return try all("state = ? AND number < ? ORDER BY number DESC LIMIT ?", state, before, limit)
    }

    /// The payments of a sender that have been in a state since a moment or longer.
    func payments(of sender: Sender, in state: PaymentState, since latest: Moment) throws -> [Payment] {
        try all("state = ? AND sender = ? AND since_ms <= ?", state, sender.number, latest)
    }

    /// Those that go on by themselves, the oldest first.
    func waitingPayments(of sender: Sender) throws -> [Int64] {
        try database.run(
            "SELECT number FROM payments WHERE state = 'waiting' AND goes_on AND sender = ? ORDER BY number",
            [sender.number]
        ).map { try $0["number"] }
    }

    /// - Parameter senders: only theirs count.
    func countOfPayments(in state: PaymentState, of senders: [Sender]) throws -> Int64 {
        try senders.reduce(0) { sum, sender in
            let sql = "SELECT count(*) AS count FROM payments WHERE state = ? AND sender = ?"
            return try sum + (database.run(sql, [state, sender.number]).first?["count"] ?? 0)
        }
    }

    // MARK: Without an id

    /// The oldest first.
    func twins(of effect: [UInt8], from sender: Sender) throws -> [Payment] {
        try all("sender = ? AND effect = ? AND twin IS NOT NULL ORDER BY number", sender.number, effect)
    }

    /// The oldest that is not signed.
    ///
    /// - Parameter nonce: if given, only one that was asked for with it.
    func unsignedPaymentWithoutID(_ effect: [UInt8], from sender: Sender, at nonce: Int64?) throws -> Payment? {
        try first(
            by: "payments_without_id",
            """
            id IS NULL AND sender = ?1 AND effect = ?2 AND state IN ('waiting', 'rejected')
            AND (?3 IS NULL OR nonce = ?3) ORDER BY number
            """, sender.number, effect, nonce)
    }

    /// Of the open ones whose twin would be warned of a drop: the first that the node does not count, and the last.
    func paymentsThatMayBeDropped(_ effect: [UInt8], from sender: Sender, count: Int64) throws -> [Payment] {
        let open = """
            id IS NULL AND sender = ? AND effect = ? AND state IN ('sent', 'stuck')
            AND twin IS NULL AND NOT was_dropped AND NOT names_nonce AND nonce >= ?
            """
        let index = "payments_without_id"
        let oldest: Payment? = try first(by: index, "\(open) ORDER BY nonce", sender.number, effect, count)
        let after = oldest.map { $0.nonce + 1 } ?? 0
        let newest: Payment? = try first(by: index, "\(open) ORDER BY nonce DESC", sender.number, effect, after)
        return [oldest, newest].compactMap(\.self)
    }
}

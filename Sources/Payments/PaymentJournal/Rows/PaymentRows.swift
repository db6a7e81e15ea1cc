// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import PaymentEngine
package import SignerAPI
import TextFormats

/// A payment with its place in the journal.
package struct JournalEntry<Chain: StoredChain>: Sendable {
    /// Counts the payments of all accounts.
    let number: Int64
    let account: Int64
    package let payment: Payment<Chain>
}

extension Records {
    private static let upsert = """
        INSERT INTO payments (id, account, key, effect, created_ms, note, recipient, name, amount, caller, transfer,
            max_fee, phase, continues, is_stuck, problem, reason, explanation, request, since_ms, repeat_mark,
            was_dropped, state, is_open, to_wallet, review, coin, list, needs_screening, refusal_cause, problem_cause)
        VALUES (?, ?, ?, ?, ?, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16, ?17, ?18, ?19, ?20, ?21, ?22,
            ?23, ?24, ?25, ?26, ?27, ?28, ?29, ?30, ?31)
        ON CONFLICT (account, key) DO UPDATE SET note = ?6, recipient = ?7, name = ?8, amount = ?9, caller = ?10,
            transfer = ?11, max_fee = ?12, phase = ?13, continues = ?14, is_stuck = ?15, problem = ?16, reason = ?17,
            explanation = ?18, request = ?19, since_ms = ?20, repeat_mark = ?21, was_dropped = ?22, state = ?23,
            is_open = ?24, to_wallet = ?25, review = ?26, coin = ?27, list = ?28, needs_screening = ?29,
            refusal_cause = ?30, problem_cause = ?31
        RETURNING number
        """

    /// - Throws: ``IDTaken`` if another account, or another signer, has just taken the id of a new payment.
    func save<Chain: StoredChain>(_ payment: Payment<Chain>, of account: Int64) throws {
        let phase = PhaseColumns(payment.phase, followsPrices: payment.followsPrices)
        let summary = payment.summary
        let rows: [Row]
        do {
            rows = try database.run(
                Self.upsert,
                [
                    payment.id, account, payment.key, payment.effect, payment.created, payment.note, summary.recipient,
                    summary.name, summary.amount, payment.caller, payment.transfer, payment.maxFee, phase.name,
                    phase.continues, payment.sending.isStuck, payment.sending.problem, phase.refusal?.reason,
                    phase.refusal?.explanation, phase.refusal?.request, payment.since, payment.repeatMark,
                    payment.wasDropped, payment.state.name, payment.isOpen, summary.toWallet, payment.review,
                    summary.coin, summary.list, payment.needsScreening, phase.refusal?.nodeCause,
                    payment.sending.nodeCause,
                ])
        } catch {
            if case .constraint = error { throw IDTaken() }
            throw error
        }
        guard let number: Int64 = try rows.first?["number"] else {
            throw JournalFault.damaged("a payment has no number")
        }
        try database.run("DELETE FROM attempts WHERE payment = ?", [number])
        for (position, attempt) in payment.attempts.enumerated() {
            try insert(attempt, at: position, of: number, account: account)
        }
    }

    private func insert<Chain: StoredChain>(
        _ attempt: Attempt<Chain>, at position: Int, of payment: Int64, account: Int64
    ) throws {
        var (raw, requested): ([UInt8]?, Moment?) = (nil, nil)
        if case .sent(_, let bytes) = attempt.signature { raw = bytes }
        if case .expires(let time) = attempt.lifetime { requested = time }
        // One transaction must never count for two payments. With a nonce, the engine sees to that.
        if attempt.expires, let id = attempt.id,
            try !database.run("SELECT 1 FROM attempts WHERE hash = ? AND payment != ?", [id, payment]).isEmpty
        {
            throw JournalFault.constraint
        }
        let receipt = attempt.status.receipt
        var result = receipt?.result.rawValue
        if case .unprovable(let reason) = attempt.status { result = reason }
        try database.run(
            "INSERT INTO attempts VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
            [
                payment, Int64(position), account, attempt.slot, attempt.transaction, attempt.isCancellation,
                attempt.id, attempt.isSent, raw, attempt.rank, attempt.status.name, receipt?.transaction,
                receipt?.block, receipt?.blockHash, result, requested, receipt?.details,
            ])
    }

    /// - Parameter condition: all that follows the table's name.
    package func entries<Chain: StoredChain>(
        _ condition: String, _ values: any ColumnValue...
    ) throws -> [JournalEntry<Chain>] {
        try entries(condition, values: values)
    }

    func entries<Chain: StoredChain>(_ condition: String, values: [any ColumnValue]) throws -> [JournalEntry<Chain>] {
        try database.run("SELECT * FROM payments \(condition)", values).map { row in
            let number: Int64 = try row["number"]
            let attempts = try database.run("SELECT * FROM attempts WHERE payment = ? ORDER BY position", [number])
            return JournalEntry(
                number: number, account: try row["account"], payment: try Payment(row, attempts: attempts))
        }
    }

    /// Those that the account's engine still works on.
    package func openPayments<Chain: StoredChain>(of account: Int64) throws -> [Payment<Chain>] {
        try entries("INDEXED BY open_payments WHERE account = ? AND is_open", account).map(\.payment)
    }

    /// Finds it under any spelling of the ID.
    package func entry<Chain: StoredChain>(withID id: PaymentID) throws -> JournalEntry<Chain>? {
        for spelling in id.spellings {
            let found: [JournalEntry<Chain>] = try entries("WHERE id = ?", spelling)
            if let entry = found.first { return entry }
        }
        return nil
    }

    /// Such a payment can be of another family, whose columns only that family can read.
    package func hasPayment(withID id: PaymentID, outside account: Int64) throws -> Bool {
        let found: JournalEntry<UnreadChain>? = try entry(withID: id)
        return found.map { $0.account != account } ?? false
    }

    /// On a chain that was reset, the same bytes can be signed again. Then it is the newest payment.
    package func entry<Chain: StoredChain>(withTransaction id: TransactionID) throws -> JournalEntry<Chain>? {
        let found: [JournalEntry<Chain>] = try entries(
            "WHERE number = (SELECT max(payment) FROM attempts WHERE hash = ?)", id)
        return found.first
    }

    /// The payment whose transaction is final in a slot.
    package func entry<Chain: StoredChain>(finalIn slot: Slot, of account: Int64) throws -> JournalEntry<Chain>? {
        let found: [JournalEntry<Chain>] = try entries(
            """
            WHERE number = (SELECT max(payment) FROM attempts INDEXED BY final_attempts
                WHERE account = ? AND slot = ? AND status = 'final' AND hash = mined_hash)
            """, account, slot)
        return found.first
    }

    /// The ids of the payments that move the same, and are paid, still can be, or were rejected by a person.
    package func idsOfPayments(withEffect effect: [UInt8]) throws -> [String] {
        let sql = """
            SELECT id FROM payments INDEXED BY payments_by_effect WHERE effect = ? AND id IS NOT NULL
            AND (state NOT IN ('rejected', 'failed', 'replaced', 'cancelled') OR state = 'rejected' AND reason = ?)
            """
        return try database.run(sql, [effect, Reason.rejected.rawValue]).map { try $0["id"] }
    }

    /// For a journal in memory, which has no ids: forgets what has ended and is older than the newest payments.
    package func forgetEnded(keeping count: Int64) throws {
        let ended = "SELECT number FROM payments WHERE NOT is_open AND number <= (SELECT max(number) FROM payments) - ?"
        try database.run("DELETE FROM events WHERE payment IN (\(ended))", [count])
        try database.run("DELETE FROM attempts WHERE payment IN (\(ended))", [count])
        try database.run("DELETE FROM payments WHERE number IN (\(ended))", [count])
    }
}

/// Two accounts have tried to take one new id at the same moment.
package struct IDTaken: Error {}

private struct PhaseColumns {
    let name: String
    /// Whether the signer acts by itself: it signs a waiting payment, or replaces a sent one's price.
    var continues = false
    let refusal: Refusal?

    init(_ phase: PaymentPhase, followsPrices: Bool) {
        switch phase {
        case .waiting(let own, let continues):
            (name, refusal) = ("waiting", own)
            self.continues = continues
        case .rejected(let own): (name, refusal) = ("rejected", own)
        case .cancelled(let explanation): (name, refusal) = ("cancelled", Refusal(explanation: explanation))
        case .sending(let sending):
            (name, refusal) = ("sending", sending.replacement)
            continues = followsPrices
        }
    }
}

extension PaymentPhase {
    fileprivate init(_ row: Row) throws {
        var refusal = try Refusal(reason: row["reason"], explanation: row["explanation"], request: row["request"])
        refusal.nodeCause = try row.added("refusal_cause")
        let given = refusal == Refusal() ? nil : refusal
        switch try row["phase"] as String {
        case "waiting": self = .waiting(given, continues: try row["continues"])
        case "rejected": self = .rejected(refusal)
        case "cancelled": self = .cancelled(explanation: refusal.explanation ?? "")
        case "sending":
            var sending = try Sending(isStuck: row["is_stuck"], problem: row["problem"], replacement: given)
            sending.nodeCause = try row.added("problem_cause")
            self = .sending(sending)
        default: throw JournalFault.damaged("the column phase has an invalid value")
        }
    }
}

extension Payment where Chain: StoredChain {
    fileprivate init(_ row: Row, attempts: [Row]) throws {
        try self.init(
            key: row["key"], id: row["id"], effect: row["effect"], created: row["created_ms"], note: row["note"],
            summary: PaymentSummary(row),
            caller: row["caller"], transfer: row["transfer"], maxFee: row["max_fee"], phase: PaymentPhase(row),
            since: row["since_ms"], attempts: attempts.map(Attempt.init), repeatMark: row["repeat_mark"],
            wasDropped: row["was_dropped"])
        review = try row.added("review") ?? Review(ofEarlierRelease: self)
        needsScreening = try row.added("needs_screening") ?? false
        if case .sending = phase { followsPrices = try row["continues"] }
    }
}

extension Attempt where Chain: StoredChain {
    fileprivate init(_ row: Row) throws {
        var signature = Signature.requested
        if try row["is_sent"] {
            signature = try .sent(row["hash"], bytes: row["raw"])
        } else if let id: TransactionID = try row["hash"] as TransactionID? {
            signature = .logged(id)
        }
        try self.init(
            slot: row["slot"], transaction: row["unsigned"], isCancellation: row["is_cancellation"],
            signature: signature,
            rank: row["rank"], status: SlotStatus(row),
            lifetime: (row["requested_ms"] as Moment?).map(AttemptLifetime.expires) ?? .untilSlotIsUsed)
    }
}

extension SlotStatus {
    fileprivate init(_ row: Row) throws {
        func receipt() throws -> Receipt {
            try Receipt(
                transaction: row["mined_hash"], block: row["block"], blockHash: row["block_hash"],
                result: row["result"],
                details: row.added("details") ?? ReceiptDetails()
            )
        }
        switch try row["status"] as String {
        case "open": self = .open
        case "unexplained": self = .unexplained
        case "mined": self = .mined(try receipt())
        case "final": self = .final(try receipt())
        case "expired": self = .expired
        case "unprovable": self = .unprovable(reason: try row["result"])
        case "abandoned": self = .abandoned
        case "unchecked": self = .unchecked
        default: throw JournalFault.damaged("the column status has an invalid value")
        }
    }

    fileprivate var name: String {
        switch self {
        case .open: "open"
        case .unexplained: "unexplained"
        case .mined: "mined"
        case .final: "final"
        case .expired: "expired"
        case .unprovable: "unprovable"
        case .abandoned: "abandoned"
        case .unchecked: "unchecked"
        }
    }
}

extension StateName: ColumnValue {}
extension NodeRejection: ColumnValue {}
extension RepeatMark: ColumnValue {}
extension Receipt.Result: ColumnValue {}

extension PaymentSummary {
    fileprivate init(_ row: Row) throws {
        try self.init(recipient: row["recipient"], name: row["name"], amount: row["amount"])
        toWallet = try row.added("to_wallet")
        coin = try row.added("coin")
        list = try row.added("list")
    }
}

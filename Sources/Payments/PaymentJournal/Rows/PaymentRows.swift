// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import PaymentEngine
package import SignerAPI
package import TextFormats

/// A payment with its place in the journal.
package struct JournalEntry<Chain: StoredChain>: Sendable {
    /// Counts the payments of all accounts.
    let number: Int64
    let account: Int64
    package let payment: Payment<Chain>
    /// It also has the columns of its account.
    let row: Row
}

extension Records {
    /// Finds payments with their attempts and their account, in one statement.
    ///
    /// - Parameter condition: all that follows the name of the table `payments`.
    static func query(_ condition: String, _ values: [any ColumnValue]) -> Statement {
        // Of two columns with one name, a row has the later.
        Statement(
            """
            SELECT attempts.*, found.*, chain_id, address, head, is_restored, family
            FROM (SELECT * FROM payments \(condition)) AS found LEFT JOIN attempts ON payment = found.number
            LEFT JOIN accounts ON accounts.number = found.account
            """, values)
    }

    static func queries(ofID id: PaymentID) -> [Statement] { id.spellings.map { query("WHERE id = ?", [$0]) } }

    /// The oldest first.
    ///
    /// - Parameter condition: all that follows the table's name.
    package func entries<Chain: StoredChain>(
        _ condition: String, _ values: any ColumnValue...
    ) throws -> [JournalEntry<Chain>] {
        try entries(Self.query(condition, values))
    }

    func entries<Chain: StoredChain>(_ query: Statement) throws -> [JournalEntry<Chain>] {
        let rows = try Dictionary(grouping: database.run(query)) { try $0["number"] as Int64 }
        return try rows.sorted { $0.key < $1.key }.map { number, rows in
            let attempts = try rows.filter { $0.column("position") != .null }
                .map { (position: try $0["position"] as Int64, row: $0) }.sorted { $0.position < $1.position }.map(
                    \.row)
            return JournalEntry(
                number: number, account: try rows[0]["account"], payment: try Payment(rows[0], attempts: attempts),
                row: rows[0])
        }
    }

    /// Those that the account's engine still works on.
    package func openPayments<Chain: StoredChain>(of account: Int64) throws -> [Payment<Chain>] {
        try entries("INDEXED BY open_payments WHERE account = ? AND is_open", account).map(\.payment)
    }

    /// Those of all accounts that may yet be paid, and that no one has cancelled.
    package func pendingPayments() throws -> [Payment<UnreadChain>] {
        let open: [JournalEntry<UnreadChain>] = try entries("INDEXED BY open_payments WHERE is_open")
        return open.map(\.payment).filter { StateName.open.contains($0.state.name) && !$0.isStopped }
    }

    /// Finds it under any spelling of the ID.
    package func entry<Chain: StoredChain>(withID id: PaymentID) throws -> JournalEntry<Chain>? {
        for query in Self.queries(ofID: id) {
            let found: [JournalEntry<Chain>] = try entries(query)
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

    /// The last payment with this effect that is paid and final, unless it was signed long before that time.
    ///
    /// The index by effect has only payments with an ID. So this goes down the nonces, and ends at the first payment
    /// that is equal or too old.
    package func lastPaid<Chain: StoredChain>(
        withEffect effect: [UInt8], of account: Int64, below slot: Slot, since time: Moment
    ) throws -> Payment<Chain>? {
        let found: [JournalEntry<Chain>] = try entries(
            """
            WHERE effect = ?1 AND number = (SELECT payment FROM attempts INDEXED BY final_attempts
                WHERE account = ?2 AND slot < ?3 AND status = 'final' AND hash = mined_hash AND EXISTS (
                    SELECT 1 FROM payments WHERE number = payment
                    AND (since_ms < ?4 OR effect = ?1 AND result IN ('paid', 'unverified')))
                ORDER BY slot DESC LIMIT 1)
            """, effect, account, slot, time)
        return found.first?.payment
    }

    /// The ids of the payments that move the same, and are paid, still can be, or were rejected by a person.
    package func idsOfPayments(withEffect effect: [UInt8]) throws -> [String] {
        try database.run(Self.query(ofEffect: effect)).map { try $0["id"] }
    }

    static func query(ofEffect effect: [UInt8]) -> Statement {
        let sql = """
            SELECT id FROM payments INDEXED BY payments_by_effect WHERE effect = ? AND id IS NOT NULL
            AND (state NOT IN ('rejected', 'failed', 'replaced', 'cancelled') OR state = 'rejected' AND reason = ?)
            """
        return Statement(sql, [effect, Reason.rejected.rawValue])
    }

    /// For a journal in memory, which has no ids: forgets what has ended and is older than the newest payments.
    package func forgetEnded(keeping count: Int64) throws {
        let ended = "SELECT number FROM payments WHERE NOT is_open AND number <= (SELECT max(number) FROM payments) - ?"
        try database.run("DELETE FROM events WHERE payment IN (\(ended))", [count])
        try database.run("DELETE FROM attempts WHERE payment IN (\(ended))", [count])
        try database.run("DELETE FROM payments WHERE number IN (\(ended))", [count])
    }
}

/// A payment was taken for new, but the journal has its ID by now.
package struct IDTaken: Error {}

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
}

extension StateName: ColumnValue {}
extension NodeRejection: ColumnValue {}
extension RepeatMark: ColumnValue {}
extension Receipt.Result: ColumnValue {}

extension PaymentSummary {
    fileprivate init(_ row: Row) throws {
        try self.init(recipient: row["recipient"], name: row["name"], amount: row["amount"])
        let wallets: PaymentWallets? = try row.added("to_wallet")
        toWallet = wallets?.to
        fromWallet = wallets?.from
        coin = try row.added("coin")
        list = try row.added("list")
        sourceRow = try row.added("source_row")
    }
}

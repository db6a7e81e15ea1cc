// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import DepositBook
package import Intent
package import PaymentEngine
package import SignerAPI
package import TextFormats

/// A signature of a sweep that the journal lacked when it read the audit log.
package struct StoredSweep: Sendable {
    package let signature: RecoveredSignature
    /// Whether its address's engine has it by now.
    package let isImported: Bool
}

/// A signature that may become an `OtherTransaction`. The audit log doesn't tell its wallet's seed type.
package struct OtherSignature: Equatable, Sendable {
    /// What decides whether the journal keeps it.
    package enum Kind: Sendable {
        /// One that didn't ask what is credited.
        case sweep
        case other
    }

    package let kind: Kind
    /// Without an ID.
    package let signature: RecoveredSignature

    package init(_ signature: RecoveredSignature, kind: Kind) {
        self.signature = signature
        self.kind = kind
    }
}

extension Records {
    // MARK: What the audit log shows

    /// Skips those without an ID, and those that it has.
    package func add(loggedSweeps signatures: [RecoveredSignature]) throws {
        for each in signatures {
            guard let id = each.id else { continue }
            let body = String(decoding: each.written.bytes, as: UTF8.self)
            try database.queue(
                "INSERT INTO logged_sweeps VALUES (?, ?, ?, ?, ?, false) ON CONFLICT DO NOTHING",
                [each.chainID, each.from, each.transaction, id, body])
        }
    }

    /// Of any token, the oldest first. A recovery can have imported years of them, so it leaves those out.
    ///
    /// - Parameter transactions: those that it returns even if they are imported.
    package func loggedSweeps(
        from address: Address, on chain: ChainName, including transactions: Set<String>
    ) throws -> [StoredSweep] {
        let sql = "SELECT body, is_imported FROM logged_sweeps WHERE chain_id = ? AND address = ? AND id <> ''"
        let key: [any ColumnValue] = [chain.id, address.description]
        let unimported = try database.run("\(sql) AND NOT is_imported", key)
        let imported = try rows("\(sql) AND is_imported AND hash", key, among: Array(transactions))
        return try (unimported + imported).map { row in
            let body: String = try row["body"]
            return try StoredSweep(
                signature: RecoveredSignature(response: Array(body.utf8)), isImported: row["is_imported"])
        }.sorted { $0.signature.time < $1.signature.time }
    }

    /// See ``StoredSweep/isImported``.
    package func markAsImported(_ signatures: [RecoveredSignature]) throws {
        for each in signatures {
            try database.queue(
                "UPDATE logged_sweeps SET is_imported = true "
                    + "WHERE chain_id = ? AND address = ? AND hash = ? AND id = ?",
                [each.chainID, each.from, each.transaction, each.id ?? ""])
        }
    }

    // MARK: Transactions that aren't sweeps of credited deposits

    /// Any wallet may be watched later, even a named one, so the signatures of all are kept. Their rows have no ID.
    package func add(otherTransactions others: [OtherSignature]) throws {
        guard !others.isEmpty, let began = try watch()?.began.milliseconds else { return }
        let relevant = others.filter { $0.kind != .sweep || $0.signature.time >= began }
        for signature in relevant.map(\.signature) {
            guard let chain = ChainName(signature.chainID), let address = chain.address(written: signature.from) else {
                continue
            }
            let body = String(decoding: signature.written.bytes, as: UTF8.self)
            try database.queue(
                "INSERT INTO logged_sweeps VALUES (?, ?, ?, '', ?, false) ON CONFLICT DO NOTHING",
                [chain.id, address.description, signature.transaction, body])
        }
    }

    /// Those that may have moved a holding's token, and haven't ended for it.
    ///
    /// - Parameter holdings: of one chain.
    package func otherTransactions(of holdings: [TokenHolding]) throws -> [OtherTransaction] {
        try Dictionary(grouping: holdings, by: \.token).values.flatMap { try otherTransactions(ofOneToken: $0) }
    }

    private func otherTransactions(ofOneToken holdings: [TokenHolding]) throws -> [OtherTransaction] {
        guard let first = holdings.first else { return [] }
        let byAddress = Dictionary(grouping: holdings, by: \.address.description)
        // One that may have moved any token keeps its row for good, so the database leaves out the ended ones.
        let sql = """
            SELECT body FROM logged_sweeps WHERE chain_id = ? AND id = '' AND NOT is_imported
            AND NOT EXISTS (SELECT 1 FROM ended_sweeps WHERE ended_sweeps.id = hash || ?) AND address
            """
        var found: [OtherTransaction] = []
        for row in try rows(sql, [first.chain.id, first.endOfNames], among: Array(byAddress.keys)) {
            let signature = try RecoveredSignature(response: Array((row["body"] as String).utf8))
            guard let id = ChainName.transactionID(in: signature.transaction) else {
                throw JournalFault.damaged("a row of logged_sweeps has an invalid value")
            }
            for holding in byAddress[signature.from] ?? []
            where signature.token == nil || signature.token == holding.token.description {
                var other = OtherTransaction(holding: holding, id: id, signedAt: signature.time)
                guard try endOfSweep(other.name) == nil else { continue }
                other.isPlainTransfer = signature.token != nil
                other.missingAt = try endOfSweep(other.nameIfMissing)
                found.append(other)
            }
        }
        return found
    }

    /// Its holding's book has it by this block. A plain transfer's row is never read again.
    package func noteEnd(of other: OtherTransaction, by block: Int64) throws {
        try noteEnd(ofSweep: other.name, by: block)
        guard other.isPlainTransfer else { return }
        let chain = other.holding.chain
        try database.queue(
            "UPDATE logged_sweeps SET is_imported = true WHERE chain_id = ? AND address = ? AND hash = ? AND id = ''",
            [chain.id, other.holding.address.description, chain.text(of: other.id)])
    }

    /// Its row in `ended_sweeps` has this time in place of a block.
    package func noteMissing(_ other: OtherTransaction, at time: Int64) throws {
        try database.queue(
            "INSERT INTO ended_sweeps VALUES (?, ?) ON CONFLICT (id) DO UPDATE SET block = excluded.block",
            [other.nameIfMissing, time])
    }

    /// Makes a book go back for the outflows that it has passed, unless a deposit shows that it has booked them.
    package func reopen(_ holding: TokenHolding, for outflows: [HoldingTransfer], at now: Moment) throws -> HoldingBook
    {
        let sql = """
            SELECT 1 FROM deposits INDEXED BY deposits_by_address
            WHERE chain_id = ? AND address = ? AND token = ? AND sweep_hash = ? LIMIT 1
            """
        return try changeStatus(of: holding) { book in
            for outflow in outflows {
                let transaction: any ColumnValue = outflow.transaction
                guard try database.run(sql, holding.key + [transaction]).isEmpty else { continue }
                book.reopen(for: outflow, now: now.milliseconds)
            }
        }
    }

    // MARK: Sweeps whose outcome is unknown

    /// The block by which such a sweep had ended; nil until one is noted.
    package func endOfSweep(_ id: String) throws -> Int64? {
        try database.run("SELECT block FROM ended_sweeps WHERE id = ?", [id]).first.map { try $0["block"] }
    }

    /// Keeps the block that was noted first.
    package func noteEnd(ofSweep id: String, by block: Int64) throws {
        try database.queue("INSERT INTO ended_sweeps VALUES (?, ?) ON CONFLICT DO NOTHING", [id, block])
    }

    // MARK: Payments

    /// nil if its address has never paid.
    package func account(of holding: TokenHolding) throws -> AccountRow? {
        let sql = "SELECT number FROM accounts WHERE chain_id = ? AND address = ?"
        return try database.run(sql, [holding.chain.id, holding.address.bytes]).first.map {
            try account(numbered: $0["number"])
        }
    }

    /// The oldest of them first.
    package func latestPayments<Chain: StoredChain>(of account: Int64, limit: Int64) throws -> [Payment<Chain>] {
        try entries("WHERE account = ? ORDER BY key DESC LIMIT ?", account, limit).map(\.payment)
    }

    /// Whether clients' payments wait for their turn.
    package func hasQueuedPayments(of accounts: [AccountRow]) throws -> Bool {
        let sql = """
            SELECT 1 FROM payments INDEXED BY open_payments WHERE account = ? AND is_open AND state = 'waiting'
            AND continues AND reason = ? AND substr(id, 1, 6) <> 'sweep:' LIMIT 1
            """
        return try accounts.contains {
            try !database.run(sql, [$0.number, SignerError.Cause.noncePending.rawValue]).isEmpty
        }
    }
}

extension OtherTransaction {
    fileprivate var name: String { holding.chain.text(of: id) + holding.endOfNames }
    fileprivate var nameIfMissing: String { "\(name) missing" }
}

extension TokenHolding {
    /// Follows a transaction's ID in `ended_sweeps`.
    fileprivate var endOfNames: String { " \(token)" }
}

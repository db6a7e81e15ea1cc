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
        case ofNamedWallet
        case ofUnnamedWallet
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

    /// Of any token, the oldest first.
    package func loggedSweeps(from address: Address, on chain: ChainName) throws -> [StoredSweep] {
        let sql = "SELECT body, is_imported FROM logged_sweeps WHERE chain_id = ? AND address = ? AND id <> ''"
        return try database.run(sql, [chain.id, address.description]).map { row in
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

    /// An unnamed wallet may be watched later, so all of its signatures are kept. Their rows have no ID.
    package func add(otherTransactions others: [OtherSignature]) throws {
        guard !others.isEmpty, let began = try watch()?.began.milliseconds else { return }
        let relevant = others.filter { $0.kind != .sweep || $0.signature.time >= began }
        for own in Dictionary(grouping: relevant, by: { [$0.signature.chainID, $0.signature.from] }).values {
            let first = own[0].signature
            guard let chain = ChainName(first.chainID), let address = chain.address(written: first.from) else {
                continue
            }
            let isWatched = try !wallets(on: chain.network, at: [address.bytes]).isEmpty
            for each in own where isWatched || each.kind != .ofNamedWallet {
                let body = String(decoding: each.signature.written.bytes, as: UTF8.self)
                try database.queue(
                    "INSERT INTO logged_sweeps VALUES (?, ?, ?, '', ?, false) ON CONFLICT DO NOTHING",
                    [chain.id, address.description, each.signature.transaction, body])
            }
        }
    }

    /// Those that may have moved a holding's token, and haven't ended for it.
    ///
    /// - Parameter holdings: of one chain.
    package func otherTransactions(of holdings: [TokenHolding]) throws -> [OtherTransaction] {
        guard let chain = holdings.first?.chain else { return [] }
        let byAddress = Dictionary(grouping: holdings, by: \.address.description)
        let sql = "SELECT body FROM logged_sweeps WHERE chain_id = ? AND id = '' AND NOT is_imported AND address"
        var found: [OtherTransaction] = []
        for row in try rows(sql, [chain.id], among: Array(byAddress.keys)) {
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
    fileprivate var name: String { "\(holding.chain.text(of: id)) \(holding.token)" }
    fileprivate var nameIfMissing: String { "\(name) missing" }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import PaymentEngine
import SignerAPI

/// Brings a journal of an earlier version to the present one, in one transaction.
///
/// The old tables are dropped, so a signer of an earlier release that shares the folder stops sending.
enum JournalMigration {
    private static let renaming = """
        ALTER TABLE payments RENAME TO old_payments;
        CREATE INDEX old_transactions_by_payment ON transactions (payment);
        """

    /// An address had a row for each reset of its chain. `known_count` was written only now and then.
    private static let accounts = """
        INSERT INTO accounts
        SELECT number, chain_id, address, head, 0, json_object(
            'genesis', CASE WHEN genesis IS NOT NULL THEN lower(hex(genesis)) END, 'nodes', json_array(node),
            'has_finalized_tag', json('false'),
            'explained_count', CASE
                WHEN NOT EXISTS (SELECT 1 FROM nonces WHERE sender = s.number AND nonce = s.known_count)
                    THEN known_count
                ELSE (SELECT min(nonce) + 1 FROM nonces n WHERE sender = s.number AND nonce >= s.known_count
                    AND NOT EXISTS (SELECT 1 FROM nonces WHERE sender = n.sender AND nonce = n.nonce + 1)) END,
            'confirmed_count', known_count, 'mined_count', mined_count, 'final_count', final_count,
            'suspects', json_array(), 'discrepancy', doubt, 'missing', lack)
        FROM senders s WHERE is_current;
        CREATE TEMP VIEW old_senders AS
        SELECT s.number, s.is_current, a.number AS account FROM senders s JOIN accounts a USING (chain_id, address);
        """

    private static let payments = """
        INSERT INTO payments
        SELECT p.number, id, account, p.number, effect, created_ms, note, receiver, name, amount, caller,
            CAST(json_insert(
                CAST(fields AS TEXT), '$.chainId', (SELECT chain_id FROM accounts WHERE number = account)) AS BLOB),
            max_fee,
            CASE WHEN first_hash IS NOT NULL THEN 'sending' WHEN state IN ('rejected', 'cancelled') THEN state
                ELSE 'waiting' END,
            goes_on, state = 'stuck',
            CASE WHEN state IN ('sent', 'stuck') AND reason IS NULL THEN explanation END, reason,
            CASE WHEN first_hash IS NULL OR reason IS NOT NULL THEN explanation END, request, since_ms, twin,
            was_dropped, state, twin IS NOT NULL OR state IN ('waiting', 'outcome_unknown')
        FROM old_payments p JOIN old_senders s ON s.number = p.sender;
        """

    /// The last transaction whose signature was requested is an attempt too, unless it is among the signed ones.
    private static let attempts = """
        INSERT INTO attempts
        SELECT a.payment, a.position, s.account, a.nonce, a.unsigned, a.cancels, a.hash, a.hash IS NOT NULL, a.raw,
            a.rank,
            CASE
                WHEN NOT s.is_current AND (p.state = 'outcome_unknown' OR n.mined_hash IS NULL)
                    THEN CASE p.state WHEN 'cancelled' THEN 'expired' ELSE 'abandoned' END
                WHEN n.mined_hash IS NOT NULL AND (n.stage != 'mined' OR NOT s.is_current) THEN 'final'
                WHEN p.state = 'outcome_unknown' OR n.stage = 'settled' THEN 'unexplained'
                WHEN n.mined_hash IS NOT NULL THEN 'mined'
                ELSE 'open' END,
            n.mined_hash, n.block, coalesce(n.block_hash, x''),
            CASE WHEN (SELECT cancels FROM transactions WHERE hash = n.mined_hash AND sender = n.sender)
                    THEN 'cancellation'
                WHEN n.succeeded THEN 'paid' ELSE 'reverted' END
        FROM (
            SELECT payment, number AS position, nonce, unsigned, cancels, hash, raw, number AS rank FROM transactions
            UNION ALL
            SELECT number, 1 << 60, nonce, asked, 0, NULL, NULL, 0 FROM old_payments p
            WHERE NOT EXISTS (SELECT 1 FROM transactions WHERE payment = p.number AND unsigned = p.asked)) a
        JOIN old_payments p ON p.number = a.payment JOIN old_senders s ON s.number = p.sender
        LEFT JOIN nonces n ON n.sender = p.sender AND n.nonce = a.nonce;
        UPDATE payments SET is_open = 1
        WHERE number IN (SELECT payment FROM attempts WHERE status IN ('open', 'unexplained', 'mined', 'abandoned'));
        """

    private static let dropping = """
        DROP VIEW old_senders; DROP TABLE old_payments; DROP TABLE transactions; DROP TABLE nonces; DROP TABLE senders;
        """

    static func run(on database: SQLiteDatabase) throws(JournalFault) {
        guard try JournalSchema.requireOwn(database) < JournalSchema.version else { return }
        do {
            try database.transaction(writes: true) {
                // Another signer may have done it since the version was read.
                let version = try JournalSchema.requireOwn(database)
                guard version < JournalSchema.version else { return }
                if version == 1 { try database.execute(script: "ALTER TABLE payments ADD COLUMN caller TEXT") }
                if version <= 2 { try migrateVersion2(database) }
                if version == 3 { try database.execute(script: JournalSchema.additions) }
                if (3...4).contains(version) { try database.execute(script: JournalSchema.ownWallets) }
                if (3...5).contains(version) { try database.execute(script: JournalSchema.reviews) }
                if (3...6).contains(version) { try database.execute(script: JournalSchema.listsAndScreening) }
                if version <= 7 { try database.execute(script: JournalSchema.logPositions) }
                if (3...8).contains(version) { try database.execute(script: JournalSchema.nodeCauses) }
                if version <= 9 { try database.execute(script: JournalSchema.lists) }
                if version <= 10 { try database.execute(script: JournalSchema.heldLists) }
                if (3...11).contains(version) { try database.execute(script: JournalSchema.sourceRows) }
                try database.execute(script: DepositSchema.tables)
                if version <= 5 { try Records(database: database).recoverRejectionsFromEvents() }
                if version <= 10 { try Records(database: database).addStopsOfEarlierRelease() }
                try database.execute(script: JournalSchema.stamp)
            }
        } catch {
            throw error as? JournalFault ?? .damaged("it cannot be upgraded to version \(JournalSchema.version)")
        }
    }

    /// Version 2 dropped a payment's fields once it was signed, but noted whether its client had named the nonce.
    private static func restoreNamedNonces(in database: SQLiteDatabase) throws {
        let sql = """
            SELECT p.number, unsigned FROM old_payments p JOIN transactions ON payment = p.number AND hash = first_hash
            WHERE names_nonce
            """
        for row in try database.run(sql) {
            let first = (try row["unsigned"] as EVMTransaction).unsigned
            let named: WrittenJSON.Members = [("chainId", .quantity(first.chainID)), ("nonce", .quantity(first.nonce))]
            let fields = WrittenJSON.object(first.call(dataAs: "data") + named).bytes
            try database.run("UPDATE payments SET transfer = ? WHERE number = ?", [fields, try row["number"] as Int64])
        }
    }

    private static func migrateVersion2(_ database: SQLiteDatabase) throws {
        try database.execute(script: [renaming, JournalSchema.tables, accounts, payments, attempts].joined())
        let lost = "SELECT (SELECT count(*) FROM old_payments) - (SELECT count(*) FROM payments) AS lost"
        guard try database.run(lost).first?.column("lost") == .integer(0) else {
            throw JournalFault.damaged("a payment has no sender")
        }
        try restoreNamedNonces(in: database)
        try database.execute(
            script: dropping + JournalSchema.additions + JournalSchema.ownWallets + JournalSchema.reviews)
        try database.execute(
            script: JournalSchema.listsAndScreening + JournalSchema.nodeCauses + JournalSchema.sourceRows)
        // This derives `state` and `is_open` as the engine does.
        let records = Records(database: database)
        for account in try records.accounts() {
            for entry: JournalEntry<UnreadChain> in try records.entries("WHERE account = ? AND is_open", account.number)
            {
                try records.rewrite(entry.payment, number: entry.number, account: account.number)
            }
        }
    }
}

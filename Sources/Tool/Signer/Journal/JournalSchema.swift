// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The tables of the journal. The types with the same names explain their columns.
enum JournalSchema {
    private static let version: Int64 = 2
    /// "rncl".
    private static let application: Int64 = 0x726E_636C

    private static let tables = """
        CREATE TABLE senders (
            number INTEGER PRIMARY KEY, chain_id TEXT NOT NULL, address BLOB NOT NULL, genesis BLOB,
            is_current INTEGER NOT NULL, next_nonce INTEGER NOT NULL, known_count INTEGER NOT NULL,
            mined_count INTEGER NOT NULL, final_count INTEGER NOT NULL, head INTEGER NOT NULL, node TEXT NOT NULL,
            doubt TEXT, lack TEXT);
        CREATE UNIQUE INDEX current_senders ON senders (chain_id, address) WHERE is_current;

        CREATE TABLE payments (
            number INTEGER PRIMARY KEY, id TEXT UNIQUE, sender INTEGER NOT NULL, effect BLOB NOT NULL, note TEXT,
            receiver TEXT, name TEXT, amount TEXT, fields BLOB, names_nonce INTEGER NOT NULL, max_fee TEXT,
            goes_on INTEGER NOT NULL, state TEXT NOT NULL, reason TEXT, explanation TEXT, request TEXT,
            asked BLOB NOT NULL, nonce INTEGER NOT NULL, first_hash BLOB, twin TEXT, was_dropped INTEGER NOT NULL,
            created_ms INTEGER NOT NULL, since_ms INTEGER NOT NULL, caller TEXT);
        CREATE INDEX payments_by_state ON payments (state, number);
        CREATE INDEX payments_without_id ON payments (sender, effect, state) WHERE id IS NULL;
        CREATE INDEX twins ON payments (sender, effect) WHERE twin IS NOT NULL;

        CREATE TABLE nonces (
            sender INTEGER NOT NULL, nonce INTEGER NOT NULL, stage TEXT NOT NULL, mined_hash BLOB, block INTEGER,
            block_hash BLOB, succeeded INTEGER, resend_ms INTEGER NOT NULL, priced_ms INTEGER NOT NULL,
            PRIMARY KEY (sender, nonce)) WITHOUT ROWID;
        CREATE INDEX nonces_by_stage ON nonces (stage, sender, nonce);

        CREATE TABLE transactions (
            number INTEGER PRIMARY KEY, sender INTEGER NOT NULL, nonce INTEGER NOT NULL, payment INTEGER NOT NULL,
            hash BLOB NOT NULL, unsigned BLOB NOT NULL, raw BLOB, cancels INTEGER NOT NULL, UNIQUE (hash, sender));
        CREATE INDEX transactions_by_nonce ON transactions (sender, nonce);
        """

    /// Each is a transaction of its own, so that the pages reach the disk.
    static let testOfRoom = ["CREATE TABLE IF NOT EXISTS room AS SELECT zeroblob(65536)", "DROP TABLE IF EXISTS room"]

    static func create(in database: Database) throws(JournalFault) {
        try database.execute(
            script: """
                BEGIN; \(tables)
                PRAGMA application_id = \(application); PRAGMA user_version = \(version); COMMIT;
                """)
    }

    /// Refuses other files and newer versions, and changes neither.
    ///
    /// - Returns: the file's version.
    @discardableResult
    static func requireOwn(_ database: Database) throws(JournalFault) -> Int64 {
        guard try database.run("PRAGMA application_id").first?.columns["application_id"] == .integer(application)
        else { throw .damaged("it is empty, or not a journal of renclave") }
        let found: Int64? = try database.run("PRAGMA user_version").first?["user_version"]
        guard let found, found >= 1 else { throw .damaged("it has no version") }
        guard found <= version else { throw .newer(version: found) }
        return found
    }

    /// Reads the whole file. An index that lacks an id would let that id be paid again.
    static func prepareToSend(_ database: Database) throws(JournalFault) {
        let found = try requireOwn(database)
        guard try database.run("PRAGMA integrity_check(1)").first?.columns["integrity_check"] == .text("ok") else {
            throw .damaged("SQLite's integrity check fails")
        }
        // With a write-ahead log, a copy of the one file would lack the newest payments.
        try database.execute(script: "PRAGMA journal_mode = TRUNCATE; PRAGMA synchronous = FULL")
        if found < version { try migrate(database) }
    }

    /// Version 1 lacks the caller. Another signer may have added it since the version was read.
    private static func migrate(_ database: Database) throws(JournalFault) {
        do {
            try database.transaction(writes: true) {
                guard try requireOwn(database) == 1 else { return }
                try database.execute(script: "ALTER TABLE payments ADD COLUMN caller TEXT; PRAGMA user_version = 2")
            }
        } catch {
            throw error as? JournalFault ?? .damaged("it cannot be brought to version \(version)")
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The tables of the journal. `PaymentRows.swift` maps them to the engine's types.
enum JournalSchema {
    static let version: Int64 = 13
    /// "rncl".
    static let application: Int64 = 0x726E_636C

    /// Those of version 3. A payment's `state` and `is_open` follow from its other columns and its attempts. They are
    /// there for queries.
    static let tables = """
        CREATE TABLE accounts (
            number INTEGER PRIMARY KEY, chain_id TEXT NOT NULL, address BLOB NOT NULL, head INTEGER NOT NULL,
            is_restored INTEGER NOT NULL, family TEXT NOT NULL, UNIQUE (chain_id, address));
        CREATE TABLE payments (
            number INTEGER PRIMARY KEY, id TEXT UNIQUE, account INTEGER NOT NULL, key INTEGER NOT NULL,
            effect BLOB NOT NULL, created_ms INTEGER NOT NULL, note TEXT, recipient TEXT, name TEXT, amount TEXT,
            caller TEXT, transfer BLOB, max_fee TEXT, phase TEXT NOT NULL, continues INTEGER NOT NULL,
            is_stuck INTEGER NOT NULL, problem TEXT, reason TEXT, explanation TEXT, request TEXT,
            since_ms INTEGER NOT NULL, repeat_mark TEXT, was_dropped INTEGER NOT NULL, state TEXT NOT NULL,
            is_open INTEGER NOT NULL, UNIQUE (account, key));
        CREATE INDEX payments_in_state ON payments (state, number);
        CREATE INDEX open_payments ON payments (account) WHERE is_open;
        CREATE INDEX payments_by_effect ON payments (effect) WHERE id IS NOT NULL;
        CREATE TABLE attempts (
            payment INTEGER NOT NULL, position INTEGER NOT NULL, account INTEGER NOT NULL, slot INTEGER NOT NULL,
            unsigned BLOB, is_cancellation INTEGER NOT NULL, hash BLOB, is_sent INTEGER NOT NULL, raw BLOB,
            rank INTEGER NOT NULL, status TEXT NOT NULL, mined_hash BLOB, block INTEGER, block_hash BLOB, result TEXT,
            PRIMARY KEY (payment, position));
        CREATE INDEX attempts_by_hash ON attempts (hash) WHERE hash IS NOT NULL;
        CREATE INDEX final_attempts ON attempts (account, slot) WHERE status = 'final';
        """

    /// What version 4 adds. An attempt has `requested_ms` if it expires.
    static let additions = """
        ALTER TABLE attempts ADD COLUMN requested_ms INTEGER;
        CREATE TABLE events (
            number INTEGER PRIMARY KEY AUTOINCREMENT, tag BLOB NOT NULL, payment INTEGER NOT NULL,
            time_ms INTEGER NOT NULL, state TEXT NOT NULL, body BLOB NOT NULL);
        CREATE TABLE webhooks (url BLOB PRIMARY KEY, delivered INTEGER NOT NULL);
        CREATE TABLE signed_ids (id TEXT NOT NULL, claim BLOB NOT NULL, PRIMARY KEY (id, claim));
        """
    /// What version 5 adds, in both stores.
    static let ownWallets = "ALTER TABLE payments ADD COLUMN to_wallet text;"
    /// What version 6 adds.
    static let reviews = """
        ALTER TABLE payments ADD COLUMN review BLOB;
        ALTER TABLE payments ADD COLUMN coin TEXT;
        ALTER TABLE attempts ADD COLUMN details BLOB;
        CREATE TABLE reviews (id TEXT NOT NULL, caller TEXT NOT NULL, review BLOB NOT NULL, PRIMARY KEY (id, caller));
        """
    /// What version 7 adds, in both stores.
    static let listsAndScreening = """
        ALTER TABLE payments ADD COLUMN list text;
        ALTER TABLE payments ADD COLUMN needs_screening boolean;
        """
    /// What version 8 adds, in both stores.
    static let logPositions = """
        CREATE TABLE log_positions (number bigint PRIMARY KEY, body text NOT NULL);
        CREATE TABLE failovers (number bigint PRIMARY KEY);
        """

    /// What version 9 adds, in both stores. An earlier payment gets its cause with the node's next refusal.
    static let nodeCauses = """
        ALTER TABLE payments ADD COLUMN refusal_cause text;
        ALTER TABLE payments ADD COLUMN problem_cause text;
        """

    /// What version 10 adds, in both stores.
    static let lists = """
        CREATE TABLE lists (
            caller text NOT NULL, name text NOT NULL, announced text, rejected_ms bigint, rejected_by text,
            rejection_reason text, PRIMARY KEY (caller, name));
        CREATE INDEX payments_of_list ON payments (list, number) WHERE list IS NOT NULL;
        """

    /// What version 11 adds, in both stores. A payment's review also gains its stops.
    static let heldLists = "ALTER TABLE lists ADD COLUMN is_held boolean;"

    /// What version 12 adds, in both stores.
    static let sourceRows = "ALTER TABLE payments ADD COLUMN source_row text;"

    static let stamp = "PRAGMA user_version = \(version);"

    /// Each is a transaction of its own, so that the pages reach the disk.
    static let testOfRoom = ["CREATE TABLE IF NOT EXISTS room AS SELECT zeroblob(65536)", "DROP TABLE IF EXISTS room"]

    static func create(in database: SQLiteDatabase) throws(JournalFault) {
        let all = tables + additions + ownWallets + reviews + listsAndScreening + logPositions + nodeCauses + lists
        let later = heldLists + sourceRows + DepositSchema.tables
        try database.execute(script: "BEGIN; \(all) \(later) \(stamp) PRAGMA application_id = \(application); COMMIT;")
    }

    /// Refuses other files and newer versions, and changes neither.
    ///
    /// - Returns: the file's version.
    @discardableResult
    static func requireOwn(_ database: SQLiteDatabase) throws(JournalFault) -> Int64 {
        guard try database.run("PRAGMA application_id").first?.column("application_id") == .integer(application)
        else { throw .damaged("it is empty or not a renclave journal") }
        let found: Int64? = try database.run("PRAGMA user_version").first?["user_version"]
        guard let found, found >= 1 else { throw .damaged("it has no version") }
        guard found <= version else { throw .newer(version: found) }
        return found
    }

    /// Reads the whole file. An index that lacks an id would let that id be paid again.
    static func requireIntact(_ database: SQLiteDatabase) throws(JournalFault) {
        try requireOwn(database)
        guard try database.run("PRAGMA integrity_check(1)").first?.column("integrity_check") == .text("ok") else {
            throw .damaged("SQLite's integrity check failed")
        }
    }
}

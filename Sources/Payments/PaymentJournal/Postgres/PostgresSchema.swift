// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The tables of ``JournalSchema`` in PostgreSQL, with the same version, and those of ``JournalHistory``.
enum PostgresSchema {
    /// The database can also have the tables of other programs.
    static let name = "renclave"

    /// Keys are compared by their bytes. Under another collation, an upgrade of the server's C library can make an
    /// index miss an id. Rows are numbered without a sequence, which would skip a number for each update of a payment.
    private static let tables = """
        CREATE TABLE accounts (
            number bigint PRIMARY KEY, chain_id text COLLATE "C" NOT NULL, address bytea NOT NULL,
            head bigint NOT NULL, is_restored boolean NOT NULL, family bytea NOT NULL, UNIQUE (chain_id, address));
        CREATE TABLE payments (
            number bigint PRIMARY KEY, id text COLLATE "C" UNIQUE, account bigint NOT NULL, key bigint NOT NULL,
            effect bytea NOT NULL, created_ms bigint NOT NULL, note text, recipient text, name text, amount text,
            caller text, transfer bytea, max_fee text, phase text NOT NULL, continues boolean NOT NULL,
            is_stuck boolean NOT NULL, problem text, reason text, explanation text, request text,
            since_ms bigint NOT NULL, repeat_mark text, was_dropped boolean NOT NULL, state text COLLATE "C" NOT NULL,
            is_open boolean NOT NULL, UNIQUE (account, key));
        CREATE INDEX payments_in_state ON payments (state, number);
        CREATE INDEX open_payments ON payments (account) WHERE is_open;
        CREATE INDEX payments_by_effect ON payments USING hash (effect) WHERE id IS NOT NULL;
        CREATE TABLE attempts (
            payment bigint NOT NULL, position bigint NOT NULL, account bigint NOT NULL, slot bigint NOT NULL,
            unsigned bytea, is_cancellation boolean NOT NULL, hash bytea, is_sent boolean NOT NULL, raw bytea,
            rank bigint NOT NULL, status text NOT NULL, mined_hash bytea, block bigint, block_hash bytea, result text,
            requested_ms bigint, PRIMARY KEY (payment, position));
        CREATE INDEX attempts_by_hash ON attempts (hash, payment) WHERE hash IS NOT NULL;
        CREATE INDEX final_attempts ON attempts (account, slot, payment) WHERE status = 'final';
        CREATE TABLE events (
            number bigint PRIMARY KEY, tag bytea NOT NULL, payment bigint NOT NULL, time_ms bigint NOT NULL,
            state text NOT NULL, body bytea NOT NULL);
        CREATE TABLE webhooks (url bytea PRIMARY KEY, delivered bigint NOT NULL);
        CREATE TABLE signed_ids (id text COLLATE "C" NOT NULL, claim bytea NOT NULL, PRIMARY KEY (id, claim));
        """

    /// What version 6 adds.
    private static let reviews = """
        ALTER TABLE payments ADD COLUMN review bytea, ADD COLUMN coin text;
        ALTER TABLE attempts ADD COLUMN details bytea;
        CREATE TABLE reviews (
            id text COLLATE "C" NOT NULL, caller text COLLATE "C" NOT NULL, review bytea NOT NULL,
            PRIMARY KEY (id, caller));
        """

    /// What version 8 adds. Logical replication needs a primary key in each table. That of `journal` is random, so
    /// that a dump which is loaded into another journal still adds a row.
    private static let replication = """
        ALTER TABLE journal ADD COLUMN IF NOT EXISTS id uuid PRIMARY KEY DEFAULT gen_random_uuid();
        ALTER TABLE IF EXISTS is_backup DROP CONSTRAINT IF EXISTS is_backup_pkey, ADD PRIMARY KEY (unused);
        CREATE TABLE restorations (number bigint PRIMARY KEY);
        CREATE TABLE room (number bigint PRIMARY KEY, filler text NOT NULL);
        ALTER TABLE room ALTER filler SET STORAGE PLAIN;
        """

    /// `TRUNCATE` starts a new file, so these 32 pages need new space. It's skipped while a dump reads the table. The
    /// empty insertions fail if a provider enforces its quota by revoking privileges.
    static let testOfRoom = """
        DO 'BEGIN LOCK room NOWAIT; TRUNCATE room; EXCEPTION WHEN lock_not_available THEN NULL; END';
        INSERT INTO room SELECT generate_series(1, 32), repeat('x', 8000);
        INSERT INTO payments SELECT WHERE false; INSERT INTO attempts SELECT WHERE false;
        INSERT INTO events SELECT WHERE false;
        """

    /// The columns already exist if an older dump was loaded into a new journal.
    private static let laterColumns: String =
        (JournalSchema.nodeCauses + JournalSchema.sourceRows).replacing("ADD COLUMN", with: "ADD COLUMN IF NOT EXISTS")

    /// The same for the table.
    private static let lists: String =
        JournalSchema.lists.replacing("text NOT NULL", with: #"text COLLATE "C" NOT NULL"#)
        .replacing("CREATE TABLE", with: "CREATE TABLE IF NOT EXISTS")
        .replacing("CREATE INDEX", with: "CREATE INDEX IF NOT EXISTS")
        + JournalSchema.heldLists.replacing("ADD COLUMN", with: "ADD COLUMN IF NOT EXISTS")

    private static let deposits: String =
        DepositSchema.tables.replacing("text NOT NULL", with: #"text COLLATE "C" NOT NULL"#)

    private static let numbering = ["accounts", "payments", "events"].map { table in
        """
        CREATE FUNCTION next_of_\(table)() RETURNS bigint LANGUAGE plpgsql
            AS 'BEGIN RETURN (SELECT coalesce(max(number), 0) + 1 FROM \(name).\(table)); END';
        ALTER TABLE \(table) ALTER number SET DEFAULT next_of_\(table)();
        """
    }

    /// Signers that start together take turns.
    static func createIfMissing(in database: PostgresDatabase) throws {
        let history = JournalHistory(database: database)
        let origin = try history.origin()
        try database.transaction(writes: true) {
            try JournalLocks.lockSchema(in: database)
            guard try !database.hasTable("journal") else { return try migrate(database) }
            guard try !database.run("SELECT 1 WHERE getdatabaseencoding() IN ('UTF8', 'SQL_ASCII')").isEmpty else {
                throw JournalFault.disconnected("the database's encoding is not UTF8")
            }
            // An administrator can create the schema for a user who may not.
            if try database.run("SELECT 1 FROM pg_namespace WHERE nspname = '\(name)'").isEmpty {
                try database.execute(script: "CREATE SCHEMA \(name)")
            }
            try database.execute(script: tables + JournalSchema.ownWallets + reviews + numbering.joined())
            try database.execute(script: JournalSchema.listsAndScreening + JournalSchema.logPositions)
            try database.execute(script: JournalHistory.tables + replication + laterColumns + lists + deposits)
            try history.begin(at: origin)
        }
        try requireOwn(database)
    }

    /// The row of `journal` must keep telling whether the database was restored from a dump.
    private static func migrate(_ database: PostgresDatabase) throws {
        let sql = "SELECT version FROM journal WHERE version BETWEEN 4 AND \(JournalSchema.version - 1)"
        guard let row = try database.run(sql).first else { return }
        let version: Int64 = try row["version"]
        let history = JournalHistory(database: database)
        // A sender's transactions lock this table before those of payments. Adding its key rewrites its row.
        try database.execute(script: "LOCK journal")
        let isOriginal = try history.isOriginal()
        if version == 4 { try database.execute(script: JournalSchema.ownWallets) }
        if version <= 5 { try database.execute(script: reviews) }
        if version <= 6 { try database.execute(script: JournalSchema.listsAndScreening) }
        if version <= 7 {
            // Restoring an older dump leaves these tables behind, with a position that is ahead of its payments.
            try database.execute(script: "DROP TABLE IF EXISTS log_positions, failovers, restorations, room")
            try database.execute(script: JournalSchema.logPositions + replication)
        }
        try database.execute(script: laterColumns + lists + deposits)
        if version <= 5 { try Records(database: database).recoverRejectionsFromEvents() }
        if version <= 10 { try Records(database: database).addStopsOfEarlierRelease() }
        try history.raiseVersion(isOriginal: isOriginal)
    }

    static func requireOwn(_ database: PostgresDatabase) throws(JournalFault) {
        let sql = "SELECT version FROM journal ORDER BY version DESC"
        guard try database.hasTable("journal"), let row = try database.run(sql).first else {
            throw .disconnected("the database doesn't contain a renclave journal")
        }
        let version: Int64 = try row["version"]
        guard version <= JournalSchema.version else { throw .newer(version: version) }
    }
}

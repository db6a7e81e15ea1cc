// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Tells whether a journal in PostgreSQL has gone back in time. It may then lack payments, like a restored backup.
///
/// | what happened | what shows it |
/// |---|---|
/// | a replica was promoted, or a base backup was recovered to a point in time | another timeline, or server process |
/// | a dump was restored, or the database was copied | another server, database, or writer of the row `journal` |
/// | a snapshot of the disk was restored | only a signer that has outlived it, and remembers a later commit |
struct JournalHistory {
    typealias Mark = JournalMark

    static let newestMarkQuery = Statement("SELECT term, commits FROM journal JOIN terms USING (term)")
    /// It equals the `xmin` of a row that this transaction writes. No dump keeps that.
    private static let writer = "pg_current_xact_id()::xid::text"

    static let tables = """
        CREATE TABLE journal (version bigint NOT NULL, origin text, writer text NOT NULL, term bigint);
        CREATE TABLE terms (term bigint PRIMARY KEY, backend bigint NOT NULL, commits bigint NOT NULL);
        """

    let database: PostgresDatabase

    /// Identifies the database and its line of history. It runs outside a transaction, because a managed server can
    /// refuse any of these functions.
    func origin() throws(JournalFault) -> String {
        let system = try database.value(of: "SELECT system_identifier FROM pg_control_system()")
        let number = try database.value(of: "SELECT oid FROM pg_database WHERE datname = current_database()")
        // The name of a file of the write-ahead log begins with its timeline.
        let timeline = try database.value(of: "substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8)")
        let name = [system, number, timeline].map { $0 ?? "" }.joined(separator: "/")
        if system != nil, number != nil, timeline != nil { return name }
        // A server that can't be recognized counts as another one in each term.
        let start = try database.value(of: "extract(epoch FROM pg_postmaster_start_time())")
        return "\(name)/\(start ?? String(UInt64.random(in: 0...UInt64.max)))"
    }

    func begin(at origin: String) throws(JournalFault) {
        try database.run("INSERT INTO journal VALUES (\(JournalSchema.version), ?, \(Self.writer))", [origin])
    }

    /// Whether a signer wrote the row of `journal`, rather than a restore or a subscription.
    func isOriginal() throws(JournalFault) -> Bool {
        try database.run("SELECT 1 FROM journal WHERE writer <> xmin::text").isEmpty
    }

    /// Records the present version. A journal that was restored from a dump still looks like one afterwards.
    func raiseVersion(isOriginal: Bool) throws(JournalFault) {
        let writer = isOriginal ? Self.writer : "''"
        try database.run("UPDATE journal SET version = \(JournalSchema.version), writer = \(writer)")
    }

    /// nil before the first term.
    func newestMark() throws(JournalFault) -> Mark? {
        guard let row = try database.run(Self.newestMarkQuery).first else { return nil }
        return try Mark(term: row["term"], commits: row["commits"])
    }

    func includes(_ mark: Mark) throws(JournalFault) -> Bool {
        try !database.run("SELECT 1 FROM terms WHERE term = ? AND commits >= ?", [mark.term, mark.commits]).isEmpty
    }

    /// Ends the present term, and makes the next one begin with a restored journal. It needs no lock.
    func markAsOutdated() throws {
        _ = try database.transaction(writes: true) { try database.run("UPDATE journal SET origin = NULL, term = NULL") }
    }

    /// The session must have the lock. A journal that may have gone back in time gets its mark.
    func beginTerm() throws -> Mark {
        let origin = try origin()
        database.lastPaymentNumber = nil
        return try database.transaction(writes: true) {
            if try !continuesHistory(at: origin) { try Records(database: database).markAsGoneBack() }
            // Random, so that two histories never share a term.
            let term = Term.random(in: 1..<1 << 61)
            try database.run("INSERT INTO terms VALUES (?, pg_backend_pid(), 0)", [term])
            let merged = "DELETE FROM journal WHERE id <> (SELECT id FROM journal ORDER BY version DESC LIMIT 1)"
            // The position of the journal that a dump was loaded into says nothing about the dump's payments.
            if try !database.run("\(merged) RETURNING 1").isEmpty { try database.run("DELETE FROM log_positions") }
            try database.run("UPDATE journal SET origin = ?, writer = \(Self.writer), term = ?", [origin, term])
            return Mark(term: term, commits: 0)
        }
    }

    private func continuesHistory(at origin: String) throws -> Bool {
        let rows = try database.run("SELECT origin FROM journal FOR UPDATE")
        // A dump that is restored into a new journal adds a second row.
        return try rows.count == 1 && rows.first?.column("origin") == .text(origin) && isOriginal()
    }

    /// Begins each transaction that writes. It fails unless the journal is exactly as this session has left it.
    func countCommit(after mark: Mark) throws(JournalFault) {
        let sql = """
            UPDATE terms SET commits = commits + 1 WHERE term = ? AND commits = ? AND backend = pg_backend_pid()
            AND term = (SELECT term FROM journal) RETURNING 1
            """
        try database.queue(Statement(sql, [mark.term, mark.commits]).expecting(.rows, else: .changedByOthers))
    }
}

extension JournalFault {
    static let changedByOthers = JournalFault.disconnected(
        "a standby has noticed a failover, something else modified it, or a pooler is sharing the signer's session")
}

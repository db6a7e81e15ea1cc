// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// One connection to a journal's tables, for one thread at a time. ``Records`` writes SQL that both SQLite and
/// PostgreSQL run, except for SQLite's `?` and `INDEXED BY`, which ``PostgresDatabase`` translates.
package protocol Database: AnyObject {
    /// Runs one statement, after those that are queued.
    @discardableResult
    func run(_ statement: Statement) throws(JournalFault) -> [Row]
    /// Runs a statement whose rows aren't needed. It may only travel with the next ``run(_:)`` or the commit, which
    /// then throws its fault.
    func queue(_ statement: Statement) throws(JournalFault)
    /// Names the queries that a reader is about to run, so that a server answers them all in one round trip. It
    /// changes no result.
    func prefetch(_ queries: () -> [Statement]) throws(JournalFault)
    /// Runs several statements that have no parameters.
    func execute(script: String) throws(JournalFault)
    /// A transaction that only reads sees one moment of the journal.
    func begin(writes: Bool) throws(JournalFault)
    func commit() throws(JournalFault)
    /// After some faults, the database has rolled back by itself.
    func rollBack()
    func hasTable(_ name: String) throws(JournalFault) -> Bool
    /// The highest number of a payment, as long as no other connection can have added one.
    var lastPaymentNumber: Int64? { get set }
}

/// SQL with a value for each question mark.
package struct Statement: Sendable {
    /// What a statement must return, or its transaction fails.
    enum Expectation: Sendable {
        case rows, noRows
    }

    let sql: String
    let values: [Column]
    private(set) var expectation: Expectation?
    /// For an unmet expectation, or a duplicate key.
    private(set) var fault = JournalFault.constraint

    package init(_ sql: String, _ values: [any ColumnValue] = []) { self.init(sql, columns: values.map(\.column)) }

    init(_ sql: String, columns: [Column], onDuplicate fault: JournalFault = .constraint) {
        self.sql = sql
        values = columns
        self.fault = fault
    }

    func expecting(_ expectation: Expectation, else fault: JournalFault) -> Statement {
        var statement = self
        statement.expectation = expectation
        statement.fault = fault
        return statement
    }
}

extension Database {
    /// With a value for each question mark.
    @discardableResult
    package func run(_ sql: String, _ values: [any ColumnValue] = []) throws(JournalFault) -> [Row] {
        try run(Statement(sql, values))
    }

    /// With a value for each question mark.
    package func queue(_ sql: String, _ values: [any ColumnValue] = []) throws(JournalFault) {
        try queue(Statement(sql, values))
    }

    /// All of the work happens, or nothing. If it writes, it is on the disk when this returns.
    func transaction<Value>(writes: Bool, _ work: () throws -> Value) throws -> Value {
        try begin(writes: writes)
        do {
            let value = try work()
            try commit()
            return value
        } catch {
            rollBack()
            throw error as? JournalFault == .idTaken ? IDTaken() : error
        }
    }
}

/// Why the journal cannot be used.
package enum JournalFault: Error, Hashable {
    case damaged(String)
    case newer(version: Int64)
    /// `payments move` has replaced it with a journal in PostgreSQL.
    case moved
    /// `payments move` began, so PostgreSQL may or may not have the journal.
    case moving
    /// The signer with its lock shares no address with this one.
    case otherWallets
    case full
    /// A write would have given two rows one key.
    case constraint
    /// It ends only its transaction, which throws ``IDTaken``.
    case idTaken
    /// Its file cannot be read or written at the moment.
    case unreachable(String)
    /// Its database server cannot be used at the moment.
    case disconnected(String)

    /// Whether only an operator can end it.
    var lasts: Bool {
        switch self {
        case .damaged, .newer, .moved, .moving: true
        case .otherWallets, .full, .constraint, .idTaken, .unreachable, .disconnected: false
        }
    }

    /// Follows the journal's name.
    var words: String {
        switch self {
        case .damaged(let how): "is damaged (\(how))"
        case .newer(let version): "has format version \(version), which requires a newer release of renclave"
        case .moved: "has been moved to PostgreSQL"
        case .moving: "has an unfinished move to PostgreSQL"
        case .otherWallets: "is in use by a signer for other wallets"
        case .full: "cannot be written because its disk is full"
        case .constraint, .idTaken: "rejected a duplicate row"
        case .unreachable(let why), .disconnected(let why): "cannot be read or written (\(why))"
        }
    }

    var hint: String {
        switch self {
        case .damaged:
            "stop the signer, and see docs/operating/journal.md"
        case .newer: "use the release that wrote the journal"
        case .moved: "set RENCLAVE_SIGNER to the signer's URL, or RENCLAVE_SIGNER_STATE to the database's URL"
        case .moving: "run renclave payments move again with the same database, before you start a signer on it"
        case .otherWallets: "give this signer a database of its own, or add its wallets to the other signer"
        case .full: "free up space on that disk, then try again"
        case .constraint, .idTaken, .unreachable: "check the journal's disk and file permissions, then try again"
        case .disconnected: "check the database and its URL, then try again; a running signer reconnects automatically"
        }
    }

    init(errno code: CInt) {
        // The text is copied at once.
        self = code == ENOSPC || code == EDQUOT ? .full : .unreachable(unsafe String(cString: strerror(code)))
    }
}

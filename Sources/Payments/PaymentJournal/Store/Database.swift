// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// One connection to a journal's tables, for one thread at a time. ``Records`` writes SQL that both SQLite and
/// PostgreSQL run, except for SQLite's `?` and `INDEXED BY`, which ``PostgresDatabase`` translates.
package protocol Database: AnyObject {
    /// Runs one statement, with a value for each question mark.
    @discardableResult
    func run(_ sql: String, _ values: [any ColumnValue]) throws(JournalFault) -> [Row]
    /// Runs several statements that have no parameters.
    func execute(script: String) throws(JournalFault)
    /// A transaction that only reads sees one moment of the journal.
    func begin(writes: Bool) throws(JournalFault)
    func hasTable(_ name: String) throws(JournalFault) -> Bool
}

extension Database {
    @discardableResult
    package func run(_ sql: String) throws(JournalFault) -> [Row] { try run(sql, []) }

    /// All of the work happens, or nothing. If it writes, it is on the disk when this returns.
    func transaction<Value>(writes: Bool, _ work: () throws -> Value) throws -> Value {
        try begin(writes: writes)
        do {
            let value = try work()
            try run("COMMIT")
            return value
        } catch {
            // After some faults, the database has rolled back by itself.
            _ = try? run("ROLLBACK")
            throw error
        }
    }
}

/// Why the journal cannot be used.
package enum JournalFault: Error, Equatable {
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
    /// Its file cannot be read or written at the moment.
    case unreachable(String)
    /// Its database server cannot be used at the moment.
    case disconnected(String)

    /// Whether only an operator can end it.
    var lasts: Bool {
        switch self {
        case .damaged, .newer, .moved, .moving: true
        case .otherWallets, .full, .constraint, .unreachable, .disconnected: false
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
        case .constraint: "rejected a duplicate row"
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
        case .constraint, .unreachable: "check the journal's disk and file permissions, then try again"
        case .disconnected: "check the database and its URL, then try again; a running signer reconnects automatically"
        }
    }

    init(errno code: CInt) {
        // The text is copied at once.
        self = code == ENOSPC || code == EDQUOT ? .full : .unreachable(unsafe String(cString: strerror(code)))
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CSQLite
import TextFormats

/// One connection to SQLite, for one thread at a time. All pointers belong to it, and end with it.
@safe final class SQLiteDatabase: Database {
    static let busyMilliseconds: CInt = 30_000

    var lastPaymentNumber: Int64?
    private let handle: OpaquePointer
    private var statements: [String: OpaquePointer] = unsafe [:]
    /// The places of the columns that each statement returns.
    private var layouts: [String: [String: Int]] = [:]

    /// Never creates a file.
    ///
    /// - Parameter path: nil for a database in memory.
    convenience init(_ path: String?) throws(JournalFault) {
        // SQLite reads a name that begins with "file:" as a URL.
        let name = path.map { $0.hasPrefix("/") ? $0 : "./\($0)" } ?? ":memory:"
        try self.init(name: name, flags: SQLITE_OPEN_READWRITE)
    }

    /// Reads the file alone, and takes no lock, so the caller must keep writers away.
    convenience init(withoutLog path: String) throws(JournalFault) {
        let escaped = path.utf8.map { "%\(Hex.encode([$0]))" }.joined()
        try self.init(name: "file:\(escaped)?immutable=1", flags: SQLITE_OPEN_READONLY | SQLITE_OPEN_URI)
    }

    private init(name: String, flags: CInt) throws(JournalFault) {
        var opened: OpaquePointer?
        let code = unsafe sqlite3_open_v2(name, &opened, flags | SQLITE_OPEN_NOMUTEX, nil)
        guard code == SQLITE_OK, let opened = unsafe opened else {
            unsafe sqlite3_close(opened)
            throw JournalFault(code: code)
        }
        unsafe handle = opened
        unsafe sqlite3_busy_timeout(handle, Self.busyMilliseconds)
        // In a container, only the journal's own folder can be written.
        try execute(script: "PRAGMA temp_store = MEMORY")
    }

    deinit {
        while let statement = unsafe statements.popFirst()?.value { unsafe sqlite3_finalize(statement) }
        unsafe sqlite3_close(handle)
    }

    /// A copy in memory.
    func copied() throws(JournalFault) -> SQLiteDatabase {
        let copy = try SQLiteDatabase(nil)
        guard let backup = unsafe sqlite3_backup_init(copy.handle, "main", handle, "main") else {
            throw JournalFault(code: unsafe sqlite3_errcode(copy.handle))
        }
        let code = unsafe sqlite3_backup_step(backup, -1)
        unsafe sqlite3_backup_finish(backup)
        guard code == SQLITE_DONE else { throw JournalFault(code: code) }
        return copy
    }

    /// Whether the file's header says that it has a write-ahead log. Asking doesn't open that log.
    func expectsLog() throws(JournalFault) -> Bool {
        var version: UInt8 = 0
        try check(unsafe renclave_read_file_version(handle, &version))
        return version == 2
    }

    /// Copies the write-ahead log into the file, and empties it. It waits for no reader, but leaves what that needs.
    ///
    /// - Returns: whether the file has all of the log, but a reader has kept that from being emptied.
    func checkpoint() throws(JournalFault) -> Bool {
        var frames: CInt = 0
        var copied: CInt = 0
        unsafe sqlite3_busy_timeout(handle, 0)
        let code = unsafe sqlite3_wal_checkpoint_v2(handle, "main", SQLITE_CHECKPOINT_TRUNCATE, &frames, &copied)
        unsafe sqlite3_busy_timeout(handle, Self.busyMilliseconds)
        if code != SQLITE_BUSY { try check(code) }
        return frames > 0 && copied == frames
    }

    /// For a wait on another process, which takes real time.
    static func pauseForOneMillisecond() { _ = sqlite3_sleep(1) }

    func execute(script: String) throws(JournalFault) {
        try check(unsafe sqlite3_exec(handle, script, nil, nil, nil))
    }

    @discardableResult
    func run(_ given: Statement) throws(JournalFault) -> [Row] {
        let sql = given.sql
        let statement = unsafe try prepared(sql)
        defer {
            unsafe sqlite3_reset(statement)
            unsafe sqlite3_clear_bindings(statement)
        }
        for (place, value) in zip(CInt(1)..., given.values) { try check(unsafe bind(value, at: place, of: statement)) }
        var rows: [Row] = []
        var places: [String: Int]?
        while true {
            switch unsafe sqlite3_step(statement) {
            case SQLITE_ROW:
                let layout = unsafe places ?? layout(of: statement, sql)
                places = layout
                let count = unsafe sqlite3_column_count(statement)
                rows.append(Row(places: layout, columns: (0..<count).map { unsafe column(at: $0, of: statement) }))
            case SQLITE_DONE:
                guard given.expectation != (rows.isEmpty ? .rows : .noRows) else { throw given.fault }
                return rows
            case SQLITE_CONSTRAINT: throw given.fault
            case let code: throw JournalFault(code: code)
            }
        }
    }

    func queue(_ statement: Statement) throws(JournalFault) { try run(statement) }

    /// A file has no round trips.
    func prefetch(_ queries: () -> [Statement]) {}

    func begin(writes: Bool) throws(JournalFault) {
        // Signers for other addresses can share the file.
        lastPaymentNumber = nil
        try run(writes ? "BEGIN IMMEDIATE" : "BEGIN")
    }

    func commit() throws(JournalFault) { try run("COMMIT") }

    func rollBack() { _ = try? run("ROLLBACK") }

    func hasTable(_ name: String) throws(JournalFault) -> Bool {
        try !run("SELECT 1 FROM sqlite_schema WHERE name = ?", [name]).isEmpty
    }

    private func check(_ code: CInt) throws(JournalFault) {
        guard code == SQLITE_OK else { throw JournalFault(code: code) }
    }

    private func prepared(_ sql: String) throws(JournalFault) -> OpaquePointer {
        if let known = unsafe statements[sql] { return unsafe known }
        var made: OpaquePointer?
        try check(unsafe sqlite3_prepare_v2(handle, sql, -1, &made, nil))
        guard let made = unsafe made else { throw JournalFault(code: SQLITE_MISUSE) }
        unsafe statements[sql] = made
        return unsafe made
    }

    private func bind(_ column: Column, at place: CInt, of statement: OpaquePointer) -> CInt {
        switch column {
        case .null: unsafe sqlite3_bind_null(statement, place)
        case .integer(let number): unsafe sqlite3_bind_int64(statement, place, number)
        case .text(let text): unsafe renclave_bind_text(statement, place, Array(text.utf8), CInt(text.utf8.count))
        case .blob(let bytes): unsafe renclave_bind_blob(statement, place, bytes, CInt(bytes.count))
        }
    }

    private func layout(of statement: OpaquePointer, _ sql: String) -> [String: Int] {
        if let known = layouts[sql] { return known }
        var places: [String: Int] = [:]
        for place in 0..<(unsafe sqlite3_column_count(statement)) {
            guard let name = unsafe sqlite3_column_name(statement, place) else { continue }
            unsafe places[String(cString: name)] = Int(place)
        }
        layouts[sql] = places
        return places
    }

    private func column(at place: CInt, of statement: OpaquePointer) -> Column {
        let type = unsafe sqlite3_column_type(statement, place)
        if type == SQLITE_NULL { return .null }
        if type == SQLITE_INTEGER { return .integer(unsafe sqlite3_column_int64(statement, place)) }
        let start = unsafe sqlite3_column_blob(statement, place)
        let count = Int(unsafe sqlite3_column_bytes(statement, place))
        let bytes = unsafe [UInt8](UnsafeRawBufferPointer(start: start, count: count))
        return type == SQLITE_TEXT ? .text(String(decoding: bytes, as: UTF8.self)) : .blob(bytes)
    }
}

extension JournalFault {
    fileprivate init(code: CInt) {
        // The text is a constant of the library.
        let words = unsafe String(cString: sqlite3_errstr(code))
        switch code {
        // Our statements are right for our tables, so a plain error means that a table has changed.
        case SQLITE_CORRUPT, SQLITE_NOTADB, SQLITE_ERROR: self = .damaged(words)
        case SQLITE_FULL: self = .full
        case SQLITE_CONSTRAINT: self = .constraint
        default: self = .unreachable(words)
        }
    }
}

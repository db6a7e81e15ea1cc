// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CPostgres
import QuotedText
import Session

/// One connection to PostgreSQL, for one thread at a time. All pointers belong to it, and are copied before its next
/// call.
@safe final class PostgresDatabase: Database {
    /// How long either side waits for the other. The server then ends the session of a signer that hangs, and with it
    /// that signer's lock.
    static let timeLimitSeconds: CInt = 10

    /// Plans are cached while the tables are still small, so they must not rest on their size.
    private static let settings = """
        SET search_path = \(PostgresSchema.name); SET enable_seqscan = off; SET jit = off;
        SET client_min_messages = warning; SET lock_timeout = '\(timeLimitSeconds)s';
        SET idle_session_timeout = '\(timeLimitSeconds)s';
        SET idle_in_transaction_session_timeout = '\(timeLimitSeconds)s'; SET tcp_user_timeout = '\(timeLimitSeconds)s';
        SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off';
        """

    private let handle: OpaquePointer
    /// The names of the prepared statements.
    private var statements: [String: String] = [:]
    /// The places of the columns that each statement returns.
    private var layouts: [String: [String: Int]] = [:]
    /// Set once the connection is of no more use.
    private var loss: JournalFault?

    /// - Parameter writes: whether the server must accept writes.
    static func open(_ url: PostgresURL, writes: Bool) throws(JournalFault) -> PostgresDatabase {
        let database = try PostgresDatabase(url, writes: writes)
        try database.requireOwnSession(at: url, writes: writes)
        try database.execute(script: settings)
        return database
    }

    private init(_ url: PostgresURL, writes: Bool) throws(JournalFault) {
        guard let made = unsafe renclave_postgres_new(Self.timeLimitSeconds * 1000) else {
            throw .disconnected("there is not enough memory")
        }
        unsafe handle = made
        try check(unsafe renclave_postgres_connect(handle, url.text, writes))
    }

    deinit { unsafe renclave_postgres_free(handle) }

    /// A pooler that shares sessions gives an idle client's session to the next client, or rotates them. This sets and
    /// prepares nothing, because other programs would inherit it.
    private func requireOwnSession(at url: PostgresURL, writes: Bool) throws(JournalFault) {
        let process = "pg_backend_pid()"
        let own = try value(of: process)
        let announced = unsafe renclave_postgres_announced_process(handle)
        guard own != String(announced) else { return }
        let other: PostgresDatabase
        do {
            other = try PostgresDatabase(url, writes: writes)
            _ = try other.value(of: process)
        } catch {
            throw .disconnected("its connection pooler has no spare session to test its mode with; enlarge the pool")
        }
        for _ in 0..<4 {
            let (others, first, second) = try (other.value(of: process), value(of: process), value(of: process))
            guard others != own, first == own, second == own else { throw .sharedSession }
        }
    }

    /// Evaluates an expression outside a transaction, without preparing it.
    ///
    /// - Returns: nil if the server refuses it.
    func value(of expression: String) throws(JournalFault) -> String? {
        if let loss { throw loss }
        let status = unsafe renclave_postgres_script(handle, "SELECT (\(expression))::text")
        guard status != RENCLAVE_POSTGRES_REFUSED else { return nil }
        try check(status)
        guard case .text(let text) = column(at: 0, in: 0) else { return nil }
        return text
    }

    func execute(script: String) throws(JournalFault) {
        if let loss { throw loss }
        try check(unsafe renclave_postgres_script(handle, script))
    }

    /// Runs a script in a transaction, and rolls it back.
    ///
    /// - Returns: false if the disk is too full for it. The connection stays usable.
    func hasRoom(for script: String) throws(JournalFault) -> Bool {
        do {
            try execute(script: "BEGIN; \(script) ROLLBACK")
            return true
        } catch {
            guard error == .full else { throw error }
            loss = nil
            try execute(script: "ROLLBACK")
            return false
        }
    }

    func begin(writes: Bool) throws(JournalFault) {
        try run(writes ? "BEGIN ISOLATION LEVEL READ COMMITTED" : "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
    }

    func hasTable(_ name: String) throws(JournalFault) -> Bool {
        let sql = "SELECT 1 FROM pg_tables WHERE schemaname = '\(PostgresSchema.name)' AND tablename::text = ?"
        return try !run(sql, [name]).isEmpty
    }

    @discardableResult
    func run(_ sql: String, _ values: [any ColumnValue]) throws(JournalFault) -> [Row] {
        if let loss { throw loss }
        let name = try prepared(sql)
        var (bytes, lengths, formats) = ([UInt8](), [CInt](), [CInt]())
        for value in values {
            let parameter = PostgresDialect.parameter(value.column)
            bytes += parameter.bytes ?? []
            lengths.append(parameter.bytes.map { CInt($0.count) } ?? -1)
            formats.append(parameter.isBinary ? 1 : 0)
        }
        try check(unsafe renclave_postgres_execute(handle, name, CInt(values.count), bytes, lengths, formats))
        // If its wait for a synchronous replica is cancelled, the server reports success with only a warning.
        if sql == "COMMIT", unsafe renclave_postgres_has_notice(handle) {
            loss = .unreplicated
            throw .unreplicated
        }
        let (rows, columns) = unsafe (renclave_postgres_rows(handle), renclave_postgres_columns(handle))
        guard rows > 0 else { return [] }
        let places = layout(of: sql, columns: columns)
        return (0..<rows).map { row in Row(places: places, columns: (0..<columns).map { column(at: $0, in: row) }) }
    }

    private func prepared(_ sql: String) throws(JournalFault) -> String {
        if let known = statements[sql] { return known }
        let name = "renclave\(statements.count)"
        try check(unsafe renclave_postgres_prepare(handle, name, PostgresDialect.translated(sql)))
        statements[sql] = name
        return name
    }

    private func layout(of sql: String, columns: CInt) -> [String: Int] {
        if let known = layouts[sql] { return known }
        var places: [String: Int] = [:]
        for place in 0..<columns { unsafe places[String(cString: renclave_postgres_name(handle, place))] = Int(place) }
        layouts[sql] = places
        return places
    }

    private func column(at place: CInt, in row: CInt) -> Column {
        var count: CInt = 0
        guard let start = unsafe renclave_postgres_value(handle, row, place, &count) else { return .null }
        let bytes = unsafe [UInt8](UnsafeRawBufferPointer(start: start, count: Int(count)))
        return PostgresDialect.column(bytes, ofType: unsafe renclave_postgres_type(handle, place))
    }

    private func check(_ status: renclave_postgres_status) throws(JournalFault) {
        let cause: String
        switch status {
        case RENCLAVE_POSTGRES_OK: return
        case RENCLAVE_POSTGRES_NO_LIBRARY: cause = "libpq.so.5 cannot be loaded; install the libpq5 package"
        case RENCLAVE_POSTGRES_BAD_URL: cause = "its URL is not valid; percent-encode any special characters in it"
        case RENCLAVE_POSTGRES_TIMED_OUT: cause = "the server has not responded for \(Self.timeLimitSeconds) seconds"
        default:
            // 23505 is `unique_violation`, and 53100 is `disk_full`.
            let state = unsafe String(cString: renclave_postgres_sqlstate(handle))
            guard state != "23505" else { throw .constraint }
            guard state != "53100" else {
                loss = .full
                throw .full
            }
            let lines = unsafe String(cString: renclave_postgres_message(handle)).split(separator: "\n")
            cause = lines.filter { !$0.hasPrefix("\t") }.joined(separator: "; ").cut(toScalars: 400)
        }
        loss = .disconnected(cause)
        throw .disconnected(cause)
    }
}

extension JournalFault {
    static let sharedSession = JournalFault.disconnected(
        "its connection pooler shares sessions between clients; connect directly, or set pool_mode = session")
    static let unreplicated = JournalFault.disconnected(
        "no synchronous replica has confirmed a commit; start the replica, or change synchronous_standby_names")
}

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

    /// Plans are cached while the tables are still small, so they must not rest on their size. Every join looks up
    /// rows in an index.
    private static let settings = """
        SET search_path = \(PostgresSchema.name); SET enable_seqscan = off; SET jit = off;
        SET enable_hashjoin = off; SET enable_mergejoin = off; SET enable_material = off;
        SET client_min_messages = warning; SET lock_timeout = '\(timeLimitSeconds)s';
        SET idle_session_timeout = '\(timeLimitSeconds)s';
        SET idle_in_transaction_session_timeout = '\(timeLimitSeconds)s'; SET tcp_user_timeout = '\(timeLimitSeconds)s';
        SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off';
        """

    /// Bounds the memory of one round trip.
    private static let mostQueued = 4096
    /// libpq writes its buffer by itself once that has 8,192 bytes.
    private static let mostGroupBytes = 8000

    /// It has a name if it's the first use of its statement.
    private typealias SentCall = (call: PostgresCall, preparedAs: String?)

    var lastPaymentNumber: Int64?
    private let handle: OpaquePointer
    /// The names of the prepared statements.
    private var statements: [String: String] = [:]
    private var preparedCount = 0
    private var queued: [PostgresCall] = []
    /// Until the reading ends; nil outside of one.
    private var prefetched: [PostgresCall: [Row]]?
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
        try flush()
        let status = unsafe renclave_postgres_script(handle, "SELECT (\(expression))::text")
        guard status != RENCLAVE_POSTGRES_REFUSED else { return nil }
        try check(status)
        guard case .text(let text) = column(at: 0, in: 0) else { return nil }
        return text
    }

    func execute(script: String) throws(JournalFault) {
        try flush()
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
        try queue(writes ? "BEGIN ISOLATION LEVEL READ COMMITTED" : "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
        prefetched = writes ? nil : [:]
    }

    func commit() throws(JournalFault) {
        prefetched = nil
        try run("COMMIT")
        // If its wait for a synchronous replica is cancelled, the server reports success with only a warning.
        guard unsafe renclave_postgres_has_notice(handle) else { return }
        loss = .unreplicated
        throw .unreplicated
    }

    func rollBack() {
        queued = []
        prefetched = nil
        lastPaymentNumber = nil
        _ = try? run("ROLLBACK")
    }

    /// For the only session that writes. It sees one moment of the journal without the round trip of a commit.
    func readAsOnlyWriter<Value>(_ work: () throws -> Value) rethrows -> Value {
        prefetched = [:]
        defer { prefetched = nil }
        return try work()
    }

    func hasTable(_ name: String) throws(JournalFault) -> Bool {
        let sql = "SELECT 1 FROM pg_tables WHERE schemaname = '\(PostgresSchema.name)' AND tablename::text = ?"
        return try !run(sql, [name]).isEmpty
    }

    @discardableResult
    func run(_ statement: Statement) throws(JournalFault) -> [Row] {
        let call = PostgresCall(statement)
        if let rows = prefetched?[call] { return rows }
        queued.append(call)
        return try flush().last ?? []
    }

    func queue(_ statement: Statement) throws(JournalFault) {
        queued.append(PostgresCall(statement))
        if queued.count >= Self.mostQueued { try flush() }
    }

    func prefetch(_ queries: () -> [Statement]) throws(JournalFault) {
        guard prefetched != nil else { return }
        let calls = Array(Set(queries().map(PostgresCall.init)))
        queued += calls
        prefetched = Dictionary(uniqueKeysWithValues: zip(calls, try flush().suffix(calls.count)))
    }

    // MARK: The pipeline

    /// Sends what is queued, in one round trip.
    ///
    /// - Returns: the rows of each statement.
    @discardableResult
    private func flush() throws(JournalFault) -> [[Row]] {
        let calls = exchange(&queued, with: [])
        if let loss { throw loss }
        guard !calls.isEmpty else { return [] }
        var results = Result<[[Row]], JournalFault>.success([])
        for group in try send(calls) {
            // After a failure, a transaction only rolls back, even at its commit.
            results = results.flatMap { earlier in
                Result { () throws(JournalFault) in try earlier + group.map(result) }
            }
            if let loss { throw loss }
            try check(unsafe renclave_postgres_end_group(handle))
        }
        try check(unsafe renclave_postgres_end_pipeline(handle))
        return try results.get()
    }

    /// The server's idle timeouts run only between groups. So each group is one write, or a signer that hangs in the
    /// middle of one would keep its lock.
    private func send(_ calls: [PostgresCall]) throws(JournalFault) -> [[SentCall]] {
        try check(unsafe renclave_postgres_begin_pipeline(handle))
        var (groups, size, added) = ([[SentCall]()], 0, [String: String]())
        for call in calls {
            let known = statements[call.sql] ?? added[call.sql]
            let own = call.size + (known == nil ? 2 * call.sql.utf8.count : 0)
            if size > 0, size + own > Self.mostGroupBytes {
                try check(unsafe renclave_postgres_send_group(handle))
                groups.append([])
                size = 0
            }
            size += own
            let name = known ?? "renclave\(preparedCount)"
            if known == nil {
                preparedCount += 1
                added[call.sql] = name
                try check(unsafe renclave_postgres_prepare(handle, name, PostgresDialect.translated(call.sql)))
            }
            groups[groups.count - 1].append((call, known == nil ? name : nil))
            let count = CInt(call.lengths.count)
            try check(unsafe renclave_postgres_execute(handle, name, count, call.bytes, call.lengths, call.formats))
        }
        try check(unsafe renclave_postgres_send_group(handle))
        return groups
    }

    private func result(of sent: SentCall) throws(JournalFault) -> [Row] {
        if let name = sent.preparedAs {
            try check(unsafe renclave_postgres_next(handle))
            statements[sent.call.sql] = name
        }
        try check(unsafe renclave_postgres_next(handle), fault: sent.call.fault)
        return rows(of: sent.call.sql)
    }

    private func rows(of sql: String) -> [Row] {
        let (rows, columns) = unsafe (renclave_postgres_rows(handle), renclave_postgres_columns(handle))
        guard rows > 0 else { return [] }
        let places = layout(of: sql, columns: columns)
        return (0..<rows).map { row in Row(places: places, columns: (0..<columns).map { column(at: $0, in: row) }) }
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

    /// What libpq says about the last failure, on one line.
    private var message: String {
        let lines = unsafe String(cString: renclave_postgres_message(handle)).split(separator: "\n")
        return lines.filter { !$0.hasPrefix("\t") }.joined(separator: "; ").cut(toScalars: 400)
    }

    /// - Parameter fault: that of the statement, which leaves the connection usable.
    private func check(_ status: renclave_postgres_status, fault: JournalFault = .constraint) throws(JournalFault) {
        let cause: String
        switch status {
        case RENCLAVE_POSTGRES_OK: return
        case RENCLAVE_POSTGRES_NO_LIBRARY:
            cause = "libpq.so.5 cannot be loaded; install the libpq5 package, 14 or later"
        case RENCLAVE_POSTGRES_BAD_URL: cause = "its URL is not valid; percent-encode any special characters in it"
        case RENCLAVE_POSTGRES_TIMED_OUT: cause = "the server has not responded for \(Self.timeLimitSeconds) seconds"
        case RENCLAVE_POSTGRES_NO_VERIFIED_SERVER:
            cause =
                "\(message). The URL has no sslmode, so the server's certificate must be valid. To name its CA, add "
                + "?sslrootcert=FILE to the URL. To skip verification on a network that you trust, add ?sslmode=prefer"
        default:
            // These are `unique_violation`, `division_by_zero` and `disk_full`.
            let state = unsafe String(cString: renclave_postgres_sqlstate(handle))
            guard state != "23505", state != "22012" else { throw fault }
            guard state != "53100" else {
                loss = .full
                throw .full
            }
            cause = message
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

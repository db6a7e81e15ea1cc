// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A period in which this process may send, and in which no other one has sent for its addresses. What an engine
/// remembers is valid for one term.
package typealias Term = Int64

/// A place in the history of a journal in PostgreSQL: so many commits of one term.
package struct JournalMark: Equatable, Sendable {
    let term: Term
    var commits: Int64
}

/// Where a ``Journal`` keeps its tables. All calls block, and come from one thread at a time.
protocol JournalStore: AnyObject {
    /// nil while this process must not write.
    var term: Term? { get }
    /// nil unless no other process can write.
    var mark: JournalMark? { get }
    /// While this is false, the store leaves its lock to any standby for which it's true.
    var reachesGateway: Bool { get set }

    func transaction<Value>(writes: Bool, _ work: (Records) throws -> Value) throws -> Value
    /// Runs every second. If it returns, a fault has passed.
    func check(afterFault: Bool) throws
}

/// A file in a folder, or a journal in memory. Each address has a lock file that lasts as long as the process, so
/// there is only one term.
final class SQLiteStore: JournalStore {
    let term: Term? = 0
    let mark: JournalMark? = nil
    var reachesGateway = true
    private let folder: JournalFolder?
    /// nil until it has been opened, and for a journal in memory.
    private(set) var file: JournalFile?
    private var memory: SQLiteDatabase?

    /// - Parameter folder: nil for a journal in memory.
    init(in folder: JournalFolder?) {
        self.folder = folder
    }

    func transaction<Value>(writes: Bool, _ work: (Records) throws -> Value) throws -> Value {
        guard let folder else {
            let database = try memory ?? Self.emptyDatabase()
            memory = database
            return try database.transaction(writes: writes) { try work(Records(database: database)) }
        }
        // Each time, because a move doesn't notice a signer that hasn't sent anything yet.
        try folder.requireNotMoved()
        let file = try file ?? Self.open(folder)
        self.file = file
        return try file.transaction(writes: writes) { try work(Records(database: file.database)) }
    }

    /// A full journal can still change a row, so this writes new pages.
    func check(afterFault: Bool) throws {
        guard afterFault else {
            if file == nil, memory == nil { try transaction(writes: false) { _ in } }
            return
        }
        try file?.checkpoint()
        for sql in JournalSchema.testOfRoom {
            try transaction(writes: true) { _ = try $0.database.run(sql) }
        }
    }

    private static func open(_ folder: JournalFolder) throws(JournalFault) -> JournalFile {
        try folder.createFileIfMissing()
        return try JournalFile(in: folder)
    }

    private static func emptyDatabase() throws(JournalFault) -> SQLiteDatabase {
        let database = try SQLiteDatabase(nil)
        try JournalSchema.create(in: database)
        return database
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// A connection that writes a folder's journal. While there is one, the file has a write-ahead log, so that a commit
/// takes one flush. The last one leaves a single file behind.
final class JournalFile {
    let database: SQLiteDatabase
    private let log: WriteAheadLog
    private let lock: FolderLock
    private var schedule = CheckpointSchedule()

    /// Checks the whole file, and migrates it.
    init(in folder: JournalFolder) throws(JournalFault) {
        let database = try SQLiteDatabase(folder.file)
        let (log, lock) = (WriteAheadLog(of: folder.file), try FolderLock(folder))
        do {
            try lock.take()
            defer { lock.release() }
            if try log.isLeftOver(beside: database) {
                // Beside a damaged file, the log may be all that is left of its commits.
                try JournalSchema.requireIntact(SQLiteDatabase(withoutLog: folder.file))
                try log.remove()
            }
            try JournalSchema.requireOwn(database)
        }
        try JournalSchema.requireIntact(database)
        try lock.take()
        defer { lock.release() }
        try database.execute(script: "PRAGMA synchronous = FULL; PRAGMA wal_autocheckpoint = 0")
        try JournalMigration.run(on: database)
        try database.execute(script: "\(WriteAheadLog.createMark); PRAGMA journal_mode = WAL")
        // Only a read opens the log, which keeps another signer's exit from ending it.
        try JournalSchema.requireOwn(database)
        try Self.checkpoint(database)
        self.database = database
        self.log = log
        self.lock = lock
    }

    deinit { try? finish() }

    /// A connection for a command that only reads. It needs no writable folder.
    static func openToRead(in folder: JournalFolder) throws(JournalFault) -> SQLiteDatabase {
        var database = try SQLiteDatabase(folder.file)
        let (log, lock) = (WriteAheadLog(of: folder.file), try FolderLock(folder))
        try lock.take(shared: true)
        defer { lock.release() }
        // SQLite would have to create the log before it reads.
        let (expectsLog, size) = (try database.expectsLog(), try log.size())
        let isLogUnavailable = expectsLog && size == nil && !folder.isWritable
        let isLeftOver = try log.isLeftOver(beside: database)
        if isLogUnavailable || isLeftOver {
            database = try SQLiteDatabase(withoutLog: folder.file).copied()
        }
        try JournalSchema.requireOwn(database)
        return database
    }

    /// All of the work happens, or nothing. If it writes, it is on the disk when this returns.
    func transaction<Value>(writes: Bool, _ work: () throws -> Value) throws -> Value {
        guard writes else { return try database.transaction(writes: false, work) }
        try lock.take()
        defer { lock.release() }
        var size = try log.size()
        if let bytes = size, bytes >= CheckpointSchedule.mostBytes {
            try Self.checkpoint(database)
            size = try log.size()
        }
        if size == 0 { try database.run(WriteAheadLog.advanceMark) }
        return try database.transaction(writes: true, work)
    }

    /// Call it every second.
    func checkpointIfDue() throws(JournalFault) {
        let size = try log.size() ?? 0
        if schedule.isDue(logBytes: size) { try checkpoint() }
    }

    /// Copies the log into the file, as far as readers allow.
    func checkpoint() throws(JournalFault) {
        try lock.take()
        defer { lock.release() }
        try Self.checkpoint(database)
    }

    /// Leaves a single file, unless another connection has it open. This one stays usable, but commits more slowly.
    func finish() throws(JournalFault) {
        try lock.take()
        defer { lock.release() }
        try Self.checkpoint(database)
        _ = try? database.run("PRAGMA journal_mode = DELETE")
    }

    /// Once the file has all of the log, SQLite begins a new one with the next commit, even if it couldn't empty the
    /// old one. So that commit must be a mark. If the reader is still there, the old log gets it instead.
    private static func checkpoint(_ database: SQLiteDatabase) throws(JournalFault) {
        if try database.checkpoint() { try database.run(WriteAheadLog.advanceMark) }
    }
}

/// Lets one process at a time write or checkpoint. SQLite's own locks don't: before 3.51.3, a checkpoint can lose a
/// commit that another process makes at the same moment. A log's mark also has to be its first commit.
private final class FolderLock {
    private let descriptor: CInt

    init(_ folder: JournalFolder) throws(JournalFault) {
        descriptor = try JournalFolder.descriptor(of: folder.path, O_RDONLY | O_DIRECTORY)
    }

    deinit { close(descriptor) }

    /// Waits as long as SQLite does, because a process that was suspended can hold it.
    func take(shared: Bool = false) throws(JournalFault) {
        for _ in 0..<SQLiteDatabase.busyMilliseconds {
            if flock(descriptor, (shared ? LOCK_SH : LOCK_EX) | LOCK_NB) == 0 { return }
            guard errno == EWOULDBLOCK else { throw JournalFault(errno: errno) }
            SQLiteDatabase.pauseForOneMillisecond()
        }
        throw .unreachable("database is locked")
    }

    func release() { _ = flock(descriptor, LOCK_UN) }
}

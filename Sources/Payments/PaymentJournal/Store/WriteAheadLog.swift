// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// The file in which SQLite keeps a journal's commits until a checkpoint.
///
/// SQLite applies whatever log it finds beside a file, which would ruin a file that was restored after a crash. So
/// each log begins with a mark that names its file. `docs/internals/formats.md` describes it.
struct WriteAheadLog {
    static let createMark =
        "CREATE TABLE IF NOT EXISTS wal_mark AS SELECT 'renclave:' || hex(randomblob(32)) AS body"
    /// The next commit after the file has got all of a log. It changes one page in place.
    static let advanceMark = "UPDATE wal_mark SET body = 'renclave:' || substr(body, -32) || hex(randomblob(16))"

    private static let tagBytes = 32
    /// A mark's row, with SQLite's five bytes before the text.
    private static let cellBytes = 78
    private static let headerBytes = 32
    private static let frameHeaderBytes = 24
    private static let pageSizes = 512...65_536

    let path: String
    private let file: String

    init(of file: String) {
        self.file = file
        path = "\(file)-wal"
    }

    /// nil if there is no log.
    func size() throws(JournalFault) -> Int? {
        var status = stat()
        // The path is copied for the call.
        if unsafe stat(path, &status) == 0 { return status.st_size }
        guard errno == ENOENT else { throw JournalFault(errno: errno) }
        return nil
    }

    /// Whether the log was written for a file that has since been replaced. In doubt, it counts as the file's own.
    ///
    /// - Parameter database: a connection to the file that hasn't read anything yet.
    func isLeftOver(beside database: SQLiteDatabase) throws(JournalFault) -> Bool {
        guard let size = try size(), size > 0 else { return false }
        guard try database.expectsLog() else { return true }
        let tags = try self.tags()
        // A checkpoint that was interrupted can leave the file unreadable without its log.
        let sql = "SELECT substr(body, -32) AS tag FROM wal_mark WHERE body LIKE 'renclave:%'"
        guard !tags.isEmpty, let row = try? SQLiteDatabase(withoutLog: file).run(sql).first else { return false }
        return !tags.contains(try row["tag"] as String)
    }

    func remove() throws(JournalFault) {
        for each in [path, "\(file)-shm"] {
            // The path is copied for the call.
            guard unsafe unlink(each) == 0 || errno == ENOENT else { throw JournalFault(errno: errno) }
        }
    }

    /// Each tag that the file has had since this log began. None if the first frame isn't a mark, as when another
    /// program has begun the log.
    private func tags() throws(JournalFault) -> Set<String> {
        // The path is copied for the call. SQLite locks nothing in this file, so closing it releases none of its locks.
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            // The last connection removes the log when it closes.
            if errno == ENOENT { return [] }
            throw JournalFault(errno: errno)
        }
        defer { close(descriptor) }
        guard let header = try Self.next(Self.headerBytes, from: descriptor) else { return [] }
        let pageBytes = header[8..<12].reduce(0) { $0 << 8 | Int($1) }
        guard Self.pageSizes.contains(pageBytes) else { return [] }
        var tags: Set<String> = []
        while let frame = try Self.next(Self.frameHeaderBytes + pageBytes, from: descriptor) {
            // A frame with other salts is left from the log that this one has overwritten.
            guard frame[8..<16] == header[16..<24] else { break }
            tags.formUnion(Self.tags(inPage: Array(frame.suffix(pageBytes))))
            if tags.isEmpty { break }
        }
        return tags
    }

    /// None unless it's a mark.
    private static func tags(inPage page: [UInt8]) -> [String] {
        // A table's leaf with one row of this length, so that no payment's text can pass for a mark.
        let offset = page.count - cellBytes
        let leaf: [UInt8] = [13, 0, 0, 0, 1, UInt8(offset >> 8), UInt8(offset & 255)]
        let tags = page.suffix(2 * tagBytes)
        guard page.starts(with: leaf), page[(offset + 5)...].starts(with: "renclave:".utf8) else { return [] }
        return [tags.prefix(tagBytes), tags.suffix(tagBytes)].map { String(decoding: $0, as: UTF8.self) }
    }

    /// nil if the file has fewer bytes left.
    private static func next(_ length: Int, from descriptor: CInt) throws(JournalFault) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: length)
        // The call writes at most the array's length.
        let count = unsafe read(descriptor, &bytes, length)
        guard count >= 0 else { throw JournalFault(errno: errno) }
        return count == length ? bytes : nil
    }
}

/// Decides when a log is copied into its file, so that a copy of the file alone is never far behind.
struct CheckpointSchedule {
    /// About 1,000 pages, as in SQLite's own schedule.
    static let mostBytes = 4 << 20
    /// Longer than the pause between the blocks of a fast chain, for each of which an open payment writes.
    private static let idleRounds = 3
    private static let mostRounds = 30

    private var lastSize = 0
    private var unchangedRounds = 0
    private var rounds = 0

    /// Call it every second. It goes by the log's size, because other signers can write too.
    mutating func isDue(logBytes size: Int) -> Bool {
        if size == 0 || size < lastSize { rounds = 0 }
        unchangedRounds = size == lastSize ? unchangedRounds + 1 : 0
        lastSize = size
        guard size > 0 else { return false }
        rounds += 1
        return unchangedRounds >= Self.idleRounds || rounds >= Self.mostRounds
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Session

/// The journal's folder. `docs/operating/journal.md` describes it.
package struct JournalFolder: Sendable {
    let path: String

    package init(path: String) {
        self.path = path
    }

    var file: String { Directory.path(of: "payments.sqlite", in: path) }

    /// An empty file beside the journal, so that it also prevents a new journal in this folder.
    private var movedMarker: String { Directory.path(of: "moved-to-postgresql", in: path) }

    /// The marker's name until the database has committed its copy.
    private var movingMarker: String { Directory.path(of: "moving-to-postgresql", in: path) }

    package var isMoved: Bool { MemberFiles.exists(movedMarker) }

    var isMoving: Bool { MemberFiles.exists(movingMarker) }

    /// True also if it cannot be told, because the folder may not be entered.
    package var mayHaveFile: Bool {
        var status = stat()
        // The path is copied for the call.
        return unsafe lstat(file, &status) == 0 || errno == EACCES && MemberFiles.isDirectory(path)
    }

    /// nil if the file system doesn't tell.
    var freeBytes: Int64? {
        var status = statvfs()
        // The path is copied for the call.
        guard unsafe statvfs(path, &status) == 0, status.f_blocks > 0 else { return nil }
        return Int64(clamping: status.f_bavail &* status.f_frsize)
    }

    /// Whether a signer has sent from here before.
    var wasUsed: Bool { Directory.files(in: path).contains { $0.hasSuffix(".lock") } }

    /// Whether the folder can be written, or could be if its disk had room. It is created if missing.
    package func prepare() -> Bool {
        if (try? Directory.make(path)) == nil, errno == ENOSPC || errno == EDQUOT { return true }
        return isWritable
    }

    var isWritable: Bool {
        // The path is copied for the call.
        MemberFiles.isDirectory(path) && (unsafe access(path, W_OK | X_OK)) == 0
    }

    /// The file appears whole or not at all. So an empty file is damage, and is never taken for a new journal.
    func createFileIfMissing() throws(JournalFault) {
        guard !mayHaveFile else { return }
        guard (try? Directory.make(path)) != nil else { throw JournalFault(errno: errno) }
        let folder = try Self.descriptor(of: path, O_RDONLY | O_DIRECTORY)
        defer { close(folder) }
        guard flock(folder, LOCK_EX) == 0 else { throw JournalFault(errno: errno) }
        guard !mayHaveFile else { return }
        let draft = "\(file).new"
        close(try Self.descriptor(of: draft, O_CREAT | O_TRUNC | O_WRONLY | O_NOFOLLOW))
        try JournalSchema.create(in: SQLiteDatabase(draft))
        // The paths are copied for the calls. What a lost journal has left to roll back must not touch the new one.
        unsafe unlink("\(file)-journal")
        guard unsafe rename(draft, file) == 0, fsync(folder) == 0 else { throw JournalFault(errno: errno) }
    }

    func beginMove() throws(JournalFault) {
        close(try Self.descriptor(of: movingMarker, O_CREAT | O_WRONLY | O_NOFOLLOW))
        try sync()
    }

    func finishMove() throws(JournalFault) {
        guard unsafe rename(movingMarker, movedMarker) == 0 else { throw JournalFault(errno: errno) }
        try sync()
    }

    private func sync() throws(JournalFault) {
        let folder = try Self.descriptor(of: path, O_RDONLY | O_DIRECTORY)
        defer { close(folder) }
        guard fsync(folder) == 0 else { throw JournalFault(errno: errno) }
    }

    /// A moved journal doesn't have the IDs that were paid since, so it must neither pay nor answer questions.
    func requireNotMoved() throws(JournalFault) {
        // In the order of the rename, so that it can't hide both names.
        if isMoving { throw .moving }
        if isMoved { throw .moved }
    }

    /// Takes a lock that ends with this process, or when its descriptor is closed.
    ///
    /// - Returns: nil if another process has it.
    func lock(_ name: String) throws(JournalFault) -> CInt? {
        let file = Directory.path(of: "\(name).lock", in: path)
        let lock = try Self.descriptor(of: file, O_CREAT | O_RDWR | O_NOFOLLOW)
        if flock(lock, LOCK_EX | LOCK_NB) == 0 { return lock }
        let code = errno
        close(lock)
        guard code == EWOULDBLOCK else { throw JournalFault(errno: code) }
        return nil
    }

    func unlock(_ descriptor: CInt) { close(descriptor) }

    /// - Returns: false if a signer sends from here.
    func takeAllLocks() throws(JournalFault) -> Bool {
        for file in Directory.files(in: path) where file.hasSuffix(".lock") {
            guard try lock(String(file.dropLast(".lock".count))) != nil else { return false }
        }
        return true
    }

    static func descriptor(of path: String, _ flags: CInt) throws(JournalFault) -> CInt {
        // The path is copied for the call.
        let number = unsafe open(path, flags | O_CLOEXEC, 0o600)
        guard number >= 0 else { throw JournalFault(errno: errno) }
        return number
    }
}

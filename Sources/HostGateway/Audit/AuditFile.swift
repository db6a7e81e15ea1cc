// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux
import Glibc
import ProcessStart
import Protocol
import Settings
import Synchronization
import TextFormats

/// `AUDIT_FILE`. It is opened before the sandbox forbids that. All pointers are valid for their counts during the
/// calls.
package final class AuditFile: Sendable {
    /// With less free space, calls are refused. The rest is for the entries of calls that have begun.
    private static let reserveBytes: UInt = 4 << 20
    /// The entries of a batch that lack a signature, and more than two of the longest lines.
    static let tailBytes = Limits.unsignedEntryBytes + 65_536

    let path: String
    let descriptor: Int32
    /// What the disk has not taken yet.
    private let pending = Mutex<[UInt8]>([])
    /// After a failed flush, the kernel may have dropped bytes and would not say so again.
    private let flushError = Atomic<Int32>(0)
    private let size: Atomic<Int>
    /// The last entry when the file was opened.
    let last: Receipt?
    let store: StoreFiles
    /// One for each entry of `PEERS`, unless no copies are kept.
    let copies: [CopyFolder]

    /// nil if the gateway keeps no audit log.
    package init?(_ settings: GatewaySettings) throws(FileProblem) {
        guard let path = settings.lock.auditFile else { return nil }
        func problem(_ flaw: String) -> FileProblem { FileProblem(LockSettings.audit, "\(path) \(flaw)") }
        signal(SIGXFSZ, SIG_IGN)
        let descriptor = unsafe open(path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0o640)
        guard descriptor >= 0, fdatasync(descriptor) == 0 else {
            throw problem("cannot be written: \(SystemError(errno))")
        }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            throw problem("is in use by another gateway; give each gateway its own file")
        }
        let size = max(0, lseek(descriptor, 0, SEEK_END))
        var tail = [UInt8](repeating: 0, count: min(size, Self.tailBytes))
        guard unsafe pread(descriptor, &tail, tail.count, size - tail.count) == tail.count else {
            throw problem("cannot be read")
        }
        guard let (last, torn) = Self.end(of: tail, isWholeFile: tail.count == size) else {
            throw problem("does not end with a valid entry; keep it as evidence, and set AUDIT_FILE to a new file")
        }
        // No answer left for a line or a batch that a crash has torn.
        guard torn == 0 || ftruncate(descriptor, size - torn) == 0 else {
            throw problem("ends with an incomplete entry that could not be removed; check the disk")
        }
        self.path = path
        (self.descriptor, self.last) = (descriptor, last)
        self.size = Atomic(size - torn)
        store = try StoreFiles(beside: path, tokensFile: settings.lock.tokensFile)
        let quota = settings.lock.copyQuotaBytes
        copies = quota == 0 ? [] : settings.peers.map { CopyFolder(of: $0, beside: path, quota: quota) }
        // The name of a new file must reach the disk too.
        let directory = unsafe open(path.lastIndex(of: "/").map { String(path[...$0]) } ?? ".", O_RDONLY | O_CLOEXEC)
        if directory >= 0 { _ = (fsync(directory), close(directory)) }
    }

    /// The last entry with a signature, and how many bytes follow it; nil if those are not the start of a batch or of
    /// a line.
    static func end(of tail: [UInt8], isWholeFile: Bool) -> (last: Receipt?, torn: Int)? {
        var lines = tail.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        let half = lines.removeLast()
        var torn = half.count
        while let line = lines.popLast() {
            guard let entry = (try? JSONValue(parsing: Array(line))).flatMap(Receipt.init(ofEntry:)) else { return nil }
            guard entry.signature.isEmpty else { return (entry, torn) }
            torn += line.count + 1
        }
        return isWholeFile && #"{"run":""#.utf8.starts(with: half.prefix(8)) ? (nil, torn) : nil
    }

    var byteCount: Int { size.load(ordering: .relaxed) }

    func read(_ range: Range<Int>) -> [UInt8] { Array(range, ofFile: descriptor) }

    var hasRoom: Bool { freeBytes.map { $0 >= Self.reserveBytes } ?? true }

    /// nil if the file system does not tell.
    var freeBytes: UInt? {
        var status = statvfs()
        guard unsafe fstatvfs(descriptor, &status) == 0, status.f_blocks > 0 else { return nil }
        return status.f_bavail * status.f_frsize
    }

    /// Appends lines and flushes them; this blocks. After an error, the next call continues where this one stopped.
    func append(_ lines: [UInt8]) throws(FileProblem) {
        let error: Int32 = pending.withLock { pending in
            pending += lines
            while !pending.isEmpty {
                let count = unsafe write(descriptor, pending, pending.count)
                guard count >= 0 || errno == EINTR else { return errno }
                pending.removeFirst(max(0, count))
                size.add(max(0, count), ordering: .relaxed)
            }
            if fdatasync(descriptor) != 0 { flushError.store(errno, ordering: .relaxed) }
            return flushError.load(ordering: .relaxed)
        }
        guard error == 0 else { throw FileProblem(LockSettings.audit, "cannot be written: \(SystemError(error))") }
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0, status.st_nlink > 0,
            status.st_size >= size.load(ordering: .relaxed)
        else {
            throw FileProblem(
                LockSettings.audit, "was removed, replaced or truncated; restore it and restart the gateway")
        }
    }
}

extension [UInt8] {
    /// Some bytes of a file, or fewer if they cannot be read; this blocks.
    init(_ range: Range<Int>, ofFile descriptor: Int32) {
        var bytes = [UInt8](repeating: 0, count: range.count)
        // The buffer has room for the count.
        let count = unsafe pread(descriptor, &bytes, bytes.count, range.lowerBound)
        self = Array(bytes.prefix(Swift.max(0, count)))
    }
}

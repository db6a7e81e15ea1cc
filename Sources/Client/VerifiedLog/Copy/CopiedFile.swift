// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import AuditReader
import Glibc
import Protocol
import Session

/// A file of a ``LogCopy``: entries of one run, of which each follows the one before. All pointers are valid during
/// the calls.
struct CopiedFile: Sendable {
    /// Its first or its last entry.
    struct Edge: Sendable {
        let receipt: Receipt
        let previous: [UInt8]
        let time: Int64

        init(_ entry: AuditEntry) {
            receipt = entry.receipt
            previous = entry.previous
            time = entry.event.time
        }
    }

    private static let lineFeed = UInt8(ascii: "\n")
    /// A batch that a crash has torn, half a line, and the signed line before them.
    private static let tailBytes = Limits.unsignedEntryBytes + 2 * LineBuffer.pieceBytes

    let path: String
    let first: Edge
    private(set) var last: Edge
    /// Up to the end of the last signed entry.
    private(set) var size: Int

    /// Reads only its edges, and verifies nothing. nil if they're damaged.
    init?(at path: String) throws(CommandFailure) {
        let file = try StoredLog.opened(path)
        defer { file.close() }
        let end = try Self.size(at: path)
        let start = max(0, end - Self.tailBytes)
        let head = try Self.bytes(0..<min(end, LineBuffer.pieceBytes), of: file, path)
        guard let length = head.firstIndex(of: Self.lineFeed), let entry = AuditEntry(line: Array(head[..<length])),
            let signed = Self.lastSigned(in: try Self.bytes(start..<end, of: file, path))
        else { return nil }
        self.path = path
        first = Edge(entry)
        last = Edge(signed.entry)
        size = start + signed.end
    }

    /// Creates a file, which appears whole or not at all. nil without entries.
    init?(_ entries: [AuditEntry], in folder: String) throws(CommandFailure) {
        guard let head = entries.first, let end = entries.last else { return nil }
        let (name, lines) = (StoredLog.name(at: head.event.time, hash: head.receipt.hash), Self.lines(of: entries))
        let path = Directory.path(of: name + LogCopy.suffix, in: folder)
        try StagedFile(lines.span, for: path, mode: 0o640).publish(replacing: false)
        self.path = path
        first = Edge(head)
        last = Edge(end)
        size = lines.count
    }

    static func size(at path: String) throws(CommandFailure) -> Int {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { throw .system("\(path) cannot be read", errno) }
        return status.st_size
    }

    func contains(_ receipt: Receipt) -> Bool {
        receipt.run == first.receipt.run && first.receipt.number <= receipt.number
            && receipt.number <= last.receipt.number
    }

    /// Writes whole batches to the disk. After a failure, the file is as it was.
    mutating func append(_ entries: [AuditEntry]) throws(CommandFailure) {
        guard let end = entries.last else { return }
        let lines = Self.lines(of: entries)
        let number = unsafe open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC)
        guard number >= 0 else { throw .system("\(path) cannot be written", errno) }
        defer { close(number) }
        // A short write sets no error number.
        errno = ENOSPC
        guard unsafe pwrite(number, lines, lines.count, size) == lines.count, fdatasync(number) == 0 else {
            let code = errno
            _ = ftruncate(number, size)
            throw .system("\(path) cannot be written", code)
        }
        size += lines.count
        last = Edge(end)
    }

    /// Removes what a crash has left after the last signed entry.
    func removeTornEnd() throws(CommandFailure) {
        guard unsafe truncate(path, size) == 0 else { throw .system("\(path) cannot be written", errno) }
    }

    private static func lines(of entries: [AuditEntry]) -> [UInt8] {
        var bytes: [UInt8] = []
        for entry in entries {
            bytes.append(contentsOf: entry.line)
            bytes.append(lineFeed)
        }
        return bytes
    }

    private static func lastSigned(in tail: [UInt8]) -> (entry: AuditEntry, end: Int)? {
        var next = tail.lastIndex(of: lineFeed)
        while let end = next {
            next = tail[..<end].lastIndex(of: lineFeed)
            let start = next.map { $0 + 1 } ?? 0
            if let entry = AuditEntry(line: Array(tail[start..<end])), entry.hasSignature { return (entry, end + 1) }
        }
        return nil
    }

    private static func bytes(
        _ range: Range<Int>, of file: ReadableFile, _ path: String
    ) throws(CommandFailure) -> [UInt8] {
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: range.count) { buffer, count in
            count = max(0, unsafe pread(file.descriptor.number, buffer.baseAddress, range.count, range.lowerBound))
        }
        guard bytes.count == range.count else { throw .failed("\(path) cannot be read.") }
        return bytes
    }
}

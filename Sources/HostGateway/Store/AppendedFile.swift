// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// What stays in memory of a line in an ``AppendedFile``.
protocol LineSummary: Sendable {
    /// A longer line is damaged.
    static var mostBytes: Int { get }

    /// nil if the line is damaged.
    init?(line: [UInt8])
}

/// A file next to `AUDIT_FILE` that only grows, for data that is too large for memory. Its methods block, and only one
/// thread may append at a time. All pointers are valid during the calls.
struct AppendedFile<Summary: LineSummary>: StoreFile {
    private static var lineFeed: UInt8 { UInt8(ascii: "\n") }
    private static var pieceBytes: Int { 1 << 16 }

    let kind: StoreKind
    private(set) var faults: [FileFault] = []
    /// The intact lines when the file was opened.
    private(set) var content: [(summary: Summary, range: Range<Int>)] = []
    private var descriptor: Int32 = -1

    init(_ kind: StoreKind, beside auditFile: String) {
        self.kind = kind
        guard let suffix = kind.saving?.suffix else { return }
        descriptor = unsafe open(auditFile + suffix, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0o640)
        guard isOpen else {
            faults = [.cannotOpen(suffix: suffix)]
            return
        }
        let lines = findLines()
        for range in lines where range.count <= Summary.mostBytes {
            if let summary = Summary(line: read(range)) { content.append((summary, range)) }
        }
        if content.count < lines.count { faults = [.damaged(files: auditFile + suffix)] }
    }

    var isOpen: Bool { descriptor >= 0 }

    var hasRoomForCopies: Bool { CopyFolder.hasSpace(beside: descriptor) }

    func read(_ range: Range<Int>) -> [UInt8] { Array(range, ofFile: descriptor) }

    /// Appends a line and flushes it.
    ///
    /// - Returns: its position.
    func append(_ line: [UInt8]) throws -> Range<Int> {
        let size = Int(lseek(descriptor, 0, SEEK_END))
        // A crash or a full disk can leave half a line.
        let isTorn = size > 0 && read(size - 1..<size) != [Self.lineFeed]
        let bytes = (isTorn ? [Self.lineFeed] : []) + line + [Self.lineFeed]
        errno = ENOSPC
        guard unsafe write(descriptor, bytes, bytes.count) == bytes.count, fdatasync(descriptor) == 0 else {
            throw WriteFailure(number: errno)
        }
        let end = size + bytes.count - 1
        return end - line.count..<end
    }

    private func findLines() -> [Range<Int>] {
        var found: [Range<Int>] = []
        var (start, offset) = (0, 0)
        while case let piece = read(offset..<offset + Self.pieceBytes), !piece.isEmpty {
            for place in piece.indices where piece[place] == Self.lineFeed {
                found.append(start..<offset + place)
                start = offset + place + 1
            }
            offset += piece.count
        }
        return (found + [start..<offset]).filter { !$0.isEmpty }
    }
}

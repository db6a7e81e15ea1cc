// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Glibc
import ProcessStart

/// `AUDIT_FILE.inbox`: a line with the version, then a line for each entry. It is opened before the sandbox forbids
/// that. All pointers are valid for their counts during the calls.
///
/// The sandbox also forbids renaming and cutting files, so it is written in place. A line that a crash has torn is
/// skipped: its caller asks again, and peers have copies.
struct InboxFile: Sendable {
    private static let firstLine = Array(#"{"renclave_inbox":1}"#.utf8)
    private static let lineFeed = UInt8(ascii: "\n")

    private let descriptor: Int32
    /// When the file was opened.
    let entries: [InboxEntry]

    /// nil if the folder takes no new file.
    init?(beside auditFile: String) {
        let descriptor = unsafe open("\(auditFile).inbox", O_RDWR | O_CREAT | O_CLOEXEC, 0o640)
        guard descriptor >= 0 else { return nil }
        let bytes = [UInt8](0..<Self.size(of: descriptor), ofFile: descriptor)
        self.descriptor = descriptor
        entries = bytes.split(separator: Self.lineFeed).compactMap {
            try? InboxEntry(JSONBody(answer: Array($0), InboxEntry.fields))
        }
    }

    private static func size(of descriptor: Int32) -> Int {
        min(max(0, lseek(descriptor, 0, SEEK_END)), 2 * Inbox.mostBytes)
    }

    /// Replaces the content, and flushes it; this blocks.
    func write(_ entries: [InboxEntry]) throws(FileProblem) {
        var bytes = ([Self.firstLine] + entries.map(\.json)).flatMap { $0 + [Self.lineFeed] }
        bytes += repeatElement(Self.lineFeed, count: max(0, Self.size(of: descriptor) - bytes.count))
        errno = ENOSPC
        guard unsafe pwrite(descriptor, bytes, bytes.count, 0) == bytes.count, fdatasync(descriptor) == 0 else {
            throw FileProblem(LockSettings.audit, "has an inbox that cannot be written: \(SystemError(errno))")
        }
    }
}

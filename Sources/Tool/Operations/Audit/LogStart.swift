// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Protocol
package import Session
import TextFormats
import VerifiedLog

/// Decides whether logs may begin in the middle, and from which time they are complete. It takes verified entries only.
///
/// A gateway can make a checkpoint of any signed lines. So a checkpoint only explains why a log begins late, and never
/// moves the time from which it counts as complete to an earlier one.
package struct LogStart: Sendable {
    /// How to read the entries that were left out.
    package static let wayOut = "To include archived files, add --archive FOLDER."

    /// The start of the period that the reader needs, in milliseconds since 1970.
    let since: Int64?
    /// Entries up to this time may be missing; nil if nothing shows that.
    package private(set) var boundary: Int64?
    /// Whether archives have been read. All further files must connect to them.
    var followsArchive = false
    /// The entries of checkpoints, by their hashes.
    private var archived: [[UInt8]: (receipt: Receipt, time: Int64)] = [:]

    package init(since: Int64? = nil) {
        self.since = since
    }

    var mayBeLate: Bool { since != nil || !archived.isEmpty }

    /// Says where the reader started.
    package var sentence: String? {
        boundary.map { "The audit log was read from \(Moment(milliseconds: $0).text). Earlier files weren't checked." }
    }

    /// Why entries since a time may be missing; nil if the logs begin before it.
    package func shortfall(since time: Int64) -> CommandFailure? {
        guard let boundary, boundary >= time else { return nil }
        let remedy = followsArchive ? "Restore the missing files, or pass every archive to --archive." : Self.wayOut
        return .failed(
            "This requires audit log entries from before \(Moment(milliseconds: boundary).text), which were "
                + "archived or removed.",
            hint: "\(remedy) Or start later, with --since.")
    }

    /// Why the logs begin too late for the reader's period; nil if they don't.
    ///
    /// A gateway can pass off deleted files as archived. So without a period, only files that are old enough to be
    /// archived by default may be missing, and with an archive, none.
    package func shortfall(now: Int64) -> CommandFailure? {
        shortfall(since: since ?? (followsArchive ? 0 : now - LogArchive.keptMilliseconds))
    }

    /// Entries before this time are not needed, or are already reported as left out.
    var floor: Int64 { since ?? boundary.map { $0 + 1 } ?? 0 }

    mutating func add(archived entry: AuditEntry) { archived[entry.receipt.hash] = (entry.receipt, entry.event.time) }

    /// Whether a file may begin with this entry although the one before it is missing.
    ///
    /// - Parameter hasReadRun: whether earlier entries of its run were read, so that the log has a hole.
    func accepts(_ first: AuditEntry, hasReadRun: Bool) -> Bool {
        // Other kinds get their time before their place, so a later entry could precede them.
        guard first.event.kind == .start, !followsArchive else { return false }
        if let since, first.event.time < since { return true }
        return archived[first.receipt.hash] != nil && !hasReadRun
    }

    mutating func leaveOut(until time: Int64) { boundary = max(boundary ?? time, time) }

    /// If an enclave restarts during a rotation, no hash links the files. Only a checkpoint then shows the earlier one.
    mutating func leaveOutArchived(unless wasRead: (Receipt) -> Bool) {
        for (receipt, time) in archived.values where !wasRead(receipt) { leaveOut(until: time) }
    }
}

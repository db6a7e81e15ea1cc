// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import AuditReader
import Members
import Protocol
import QuotedText
import Session
import TextFormats
package import VerifiedLog

/// What the logs of a fleet lack, or may lack. Each is a sentence.
package struct LogGaps: Sendable {
    /// The instances that gave no log.
    package let missing: [String]
    /// How far the copies of lost logs reach.
    package let losses: [String]
    /// The instances that are new, or have lost their disk.
    package let lateLogs: [String]
    /// Where the reader started.
    package var start = LogStart()

    package init(missing: [String] = [], losses: [String] = [], lateLogs: [String] = []) {
        self.missing = missing
        self.losses = losses
        self.lateLogs = lateLogs
    }

    package var all: [String] { missing + losses + lateLogs }
}

/// Reads checkpoints, archives, the instances' own logs, and then what only copies have, in that order. Each entry of
/// a log is passed on once.
package struct LogHistory {
    /// How a file begins.
    private struct Opening {
        /// The flaws that say only that an earlier file is missing. A copy may have that.
        var flaws: [AuditLine] = []
        var first: AuditEntry?
        var isAccepted = false
        /// The time that its first line claims.
        var time: Int64?
    }

    /// Instances that begin their logs within this time of the first one were set up with it.
    private static let newFleetMilliseconds: Int64 = 3_600_000

    package private(set) var reader: AuditLogReader
    private var start: LogStart
    private var entries = CopiedEntries()
    private var openings: [Opening] = []
    /// Of each instance's oldest file.
    private var beginnings: [String: (time: Int64, continuesArchive: Bool, isFresh: Bool)] = [:]
    private var copies: [(peer: String, files: [LogSource])] = []
    private var missing: [String] = []

    /// - Parameter since: files that end before this time may be missing. In milliseconds since 1970.
    package init(_ reader: AuditLogReader, since: Int64?) {
        self.reader = reader
        start = LogStart(since: since)
    }

    // MARK: Checkpoints

    /// Verifies the checkpoint beside a file, if it has one, and passes on its entries.
    package mutating func readCheckpoint(beside path: String, _ take: (AuditLine) throws -> Void) async throws {
        try await LogCheckpoint.read(beside: path, reader.attestation) {
            start.add(archived: $0)
            try take(AuditLine(entry: nil, flaw: nil, archived: $0))
        }
    }

    /// The same for each instance. A damaged line is left out, as a gateway could have done itself.
    package mutating func readCheckpoints(of logs: GatewayLogs, _ take: (AuditLine) throws -> Void) async throws {
        for instance in logs.instances {
            var excerpt = AuditLogReader(reader.attestation)
            excerpt.isExcerpt = true
            var buffer = LineBuffer()
            try await logs.fetchCheckpoint(of: instance) { page in
                buffer.append(page[...])
                try await excerpt.verify(buffer.takeWholeLines(), of: instance) { line in
                    guard let entry = line.entry else { return }
                    start.add(archived: entry)
                    try take(AuditLine(entry: nil, flaw: nil, archived: entry))
                }
            }
        }
    }

    // MARK: Logs

    /// Reads the files in these folders in the order of their first entries, whatever their names are.
    package mutating func read(archives folders: [String], _ take: (AuditLine) throws -> Void) async throws {
        var all: [StoredLog] = []
        for folder in folders {
            let logs = try StoredLog.all(in: folder)
            let copied = try StoredLog.all(in: Directory.path(of: LogArchive.copiesFolder, in: folder))
            guard !logs.isEmpty || !copied.isEmpty else {
                throw CommandFailure.failed(
                    "No audit log files were found in \(folder.quoted).",
                    hint: "Pass a readable directory with the uncompressed files to --archive.")
            }
            all += logs
            copies += copied.map { ("the archive \(folder.quoted)", [LogSource.file($0.path)]) }
        }
        for log in all.sorted() { _ = try await read(.file(log.path), defersFlaws: true, take) }
        start.followsArchive = !folders.isEmpty
    }

    /// - Parameter follows: whether to wait for more at the end of the file, and to follow its name.
    package mutating func read(file path: String, follows: Bool, _ take: (AuditLine) throws -> Void) async throws {
        _ = try await read(.file(path, follows: follows), defersFlaws: start.mayBeLate && !follows, take)
    }

    /// - Parameter checksAllCopies: whether to verify also the copies whose originals are at hand.
    package mutating func read(
        _ listed: GatewayLogs, checksAllCopies: Bool, _ take: (AuditLine) throws -> Void
    ) async throws {
        var logs = listed
        for part in logs.parts {
            let opening = try await read(.fetched(part, logs), defersFlaws: true, take)
            guard let time = opening.time, time < beginnings[part.instance]?.time ?? .max else { continue }
            beginnings[part.instance] = (time, continuesArchive(opening), opening.flaws.isEmpty)
        }
        for copy in checksAllCopies ? logs.copies : await logs.copiesOfLostLogs() {
            copies.append((copy.peer, copy.parts.map { .fetched($0, listed) }))
        }
        missing = logs.missing.map(\.sentence)
    }

    private func continuesArchive(_ opening: Opening) -> Bool {
        guard let first = opening.first, opening.flaws.isEmpty else { return false }
        return first.previous != Receipt.noEntry
    }

    private mutating func read(
        _ source: LogSource, defersFlaws: Bool, _ take: (AuditLine) throws -> Void
    ) async throws -> Opening {
        var opening = Opening()
        var reader = reader
        defer { self.reader = reader }
        let time = try await reader.read(source, isCopy: false) { line in
            let isOpen = opening.first == nil && line.flaw != nil && (line.entry != nil || line.lacksEarlierFile)
            if let entry = line.entry {
                if opening.first == nil {
                    opening.first = entry
                    opening.isAccepted = start.accepts(entry, hasReadRun: entries.contains(run: entry.receipt.run))
                }
                entries.add(entry, copiedFrom: nil)
            }
            guard isOpen, defersFlaws || opening.isAccepted else { return try take(line) }
            opening.flaws.append(line)
            try take(AuditLine(entry: line.entry, flaw: nil))
        }
        opening.time = time
        if !opening.flaws.isEmpty { openings.append(opening) }
        return opening
    }

    // MARK: The result

    /// Reads the copies, and passes on the flaws of files whose earlier file is both missing and needed.
    package mutating func finish(_ take: (AuditLine) throws -> Void) async throws -> LogGaps {
        var entries = entries
        for (peer, files) in copies {
            try await reader.read(copy: files) { line in
                let entry = line.entry.flatMap { entries.add($0, copiedFrom: peer) ? $0 : nil }
                guard entry != nil || line.flaw != nil else { return }
                try take(AuditLine(entry: entry, flaw: line.flaw, isOfCopy: true))
            }
        }
        for opening in openings {
            let first = reader.check.hasUnstartedRun ? nil : opening.flaws.last?.entry
            if let first, entries.hasCopy(before: first) { continue }
            if let first, opening.isAccepted {
                start.leaveOut(until: first.event.time)
                continue
            }
            let isOfCopy = first.map { entries.hasCopy(ofRun: $0.receipt.run) } ?? false
            for line in opening.flaws {
                try take(AuditLine(entry: nil, flaw: line.flaw, harmlessCause: line.harmlessCause, isOfCopy: isOfCopy))
            }
        }
        let skipsLines = reader.period != nil
        start.leaveOutArchived { skipsLines ? entries.contains(run: $0.run) : entries.contains($0) }
        let losses = entries.gaps(after: &start)
        var gaps = LogGaps(missing: missing, losses: losses, lateLogs: lateLogs)
        gaps.start = start
        return gaps
    }

    /// An instance with a new disk looks like a new instance, and no peer may have a copy.
    private var lateLogs: [String] {
        let first = beginnings.values.map(\.time).min() ?? 0
        let late = beginnings.filter { _, log in
            // Nothing shows whether entries precede a fresh log, so it sets no boundary, and a period can't excuse it.
            let floor = log.isFresh ? start.boundary ?? 0 : start.floor
            return log.time - first > Self.newFleetMilliseconds && log.time >= floor && !log.continuesArchive
        }
        return late.sorted { $0.key < $1.key }.map {
            "The audit log at \($0) only goes back to \(Moment(milliseconds: $1.time).text). If that instance had "
                + "an earlier log, those entries are counted only if they appear in a copy."
        }
    }
}

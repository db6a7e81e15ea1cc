// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import AuditReader
import GatewayAPI
package import GatewayAccess
import Members
import Protocol
import Session
import TextFormats

/// What the logs of a fleet lack, or may lack. Each is a sentence.
package struct LogGaps: Sendable {
    /// The instances that gave no log.
    package let missing: [String]
    /// How far the copies of lost logs reach.
    package let losses: [String]
    /// The instances that are new, or have lost their disk.
    package let lateLogs: [String]

    package init(missing: [String] = [], losses: [String] = [], lateLogs: [String] = []) {
        self.missing = missing
        self.losses = losses
        self.lateLogs = lateLogs
    }

    package var all: [String] { missing + losses + lateLogs }
}

extension AuditLogReader {
    /// Instances that begin their logs within this time of the first one were set up with it.
    private static let newFleetMilliseconds: Int64 = 3_600_000

    /// Reads all that a gateway and its peers have: their own logs, and then what only their copies have. Each entry
    /// is passed on once.
    ///
    /// - Parameter checksAllCopies: whether to verify also the copies whose originals are at hand.
    package mutating func read(
        from client: GatewayClient, checksAllCopies: Bool = false, _ take: (AuditLine) throws -> Void
    ) async throws -> LogGaps {
        var logs = try await GatewayLogs(since: 0, at: client)
        var entries = CopiedEntries()
        var beginnings: [String: Int64] = [:]
        // For each file, the flaws that say only that an earlier file is missing. A copy may have that.
        var openStarts: [[AuditLine]] = []
        for part in logs.parts {
            var (start, hasEntry) = ([AuditLine](), false)
            let time = try await read(part, from: &logs, isCopy: false) { line in
                let isOpenStart = !hasEntry && line.flaw != nil && (line.entry != nil || line.lacksEarlierFile)
                if isOpenStart { start.append(line) }
                if let entry = line.entry { entries.add(entry, copiedFrom: nil) }
                hasEntry = hasEntry || line.entry != nil
                try take(isOpenStart ? AuditLine(entry: line.entry, flaw: nil) : line)
            }
            openStarts.append(start)
            if let time { beginnings.merge([part.instance: time], uniquingKeysWith: min) }
        }
        for copy in checksAllCopies ? logs.copies : await logs.copiesOfLostLogs() {
            try await read(copy, from: &logs) { line in
                let entry = line.entry.flatMap { entries.add($0, copiedFrom: copy.peer) ? $0 : nil }
                guard entry != nil || line.flaw != nil else { return }
                try take(AuditLine(entry: entry, flaw: line.flaw, isOfCopy: true))
            }
        }
        for start in openStarts {
            let first = check.hasUnstartedRun ? nil : start.last?.entry
            guard first.map(entries.hasCopy(before:)) != true else { continue }
            let isOfCopy = first.map { entries.hasCopy(ofRun: $0.receipt.run) } ?? false
            for line in start {
                try take(AuditLine(entry: nil, flaw: line.flaw, harmlessCause: line.harmlessCause, isOfCopy: isOfCopy))
            }
        }
        let missing = logs.missing.map(\.sentence)
        return LogGaps(missing: missing, losses: entries.gaps, lateLogs: Self.lateLogs(beginnings))
    }

    /// An instance with a new disk looks like a new instance, and no peer may have a copy.
    private static func lateLogs(_ beginnings: [String: Int64]) -> [String] {
        let first = beginnings.values.min() ?? 0
        return beginnings.filter { $0.value - first > newFleetMilliseconds }.sorted { $0.key < $1.key }.map {
            "The audit log at \($0) only goes back to \(Moment(milliseconds: $1).text). If that instance had "
                + "an earlier log, those entries are counted only if they appear in a copy."
        }
    }

    /// Each copy has a check of its own, so that a forged one can't hide the entries of another.
    private mutating func read(
        _ copy: GatewayLogs.Copy, from logs: inout GatewayLogs, _ take: (AuditLine) throws -> Void
    ) async throws {
        var reader = AuditLogReader(attestation, expecting: check.missing)
        // The oldest file can begin with entries of a run whose start it repeats only later.
        var unstarted: AuditLine?
        for part in copy.parts {
            _ = try await reader.read(part, from: &logs, isCopy: true) { line in
                let mayStartLater = line.lacksEarlierFile && line.entry == nil && unstarted == nil
                if mayStartLater { unstarted = line } else { try take(line) }
            }
        }
        if let unstarted, reader.check.hasUnstartedRun { try take(unstarted) }
        check.missing = reader.check.missing
    }

    /// - Returns: the time that its first line claims.
    private mutating func read(
        _ part: GatewayLogs.Part, from logs: inout GatewayLogs, isCopy: Bool, _ take: (AuditLine) throws -> Void
    ) async throws -> Int64? {
        var buffer = LineBuffer()
        var time: Int64?
        try await logs.fetch(part) { page in
            buffer.append(page[...])
            var lines = buffer.takeWholeLines()
            if let first = lines.first, first.number == 1 {
                time = EntryHead(first.bytes[...])?.time
                // A gateway copies only its peers' recent files.
                lines[0].beginsStretch = isCopy
            }
            try await verify(period?.select(lines) ?? lines, of: part.source, take)
        }
        try await endFile(part.source, take)
        return time
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import AuditReader
package import GatewayAccess
package import LogGaps
package import Protocol
package import Quorum
import Session

/// Reads and verifies what a fleet has logged after a ``LogPosition``.
package struct LogTail {
    /// Gets the new entries of one page.
    package typealias Consumer = ([AuditEntry]) async throws -> Void

    package private(set) var position: LogPosition
    /// Where entries are missing, or may be.
    package private(set) var gaps: [LogGap] = []
    /// What the position hadn't reached of the archived files. It's no gap, and the position has passed it now.
    package private(set) var archived: ArchivedPeriod?
    /// Whether the checkpoints can't tell which addresses were used in the archived files.
    package private(set) var hasDamagedCheckpoint = false
    /// The instances that gave no log, and may give it later.
    package private(set) var outages: [LogOutage] = []
    /// Whether every instance has responded that it keeps no log.
    package private(set) var hasNoLog = false
    private let liveKey: (AuditEntry) async throws -> QuorumPublicKey?

    /// - Parameter liveKey: verifies the attestation in the start of a run.
    package init(after position: LogPosition, liveKey: @escaping (AuditEntry) async throws -> QuorumPublicKey?) {
        self.position = position
        self.liveKey = liveKey
    }

    /// Whether it has read the entry that an enclave has called its latest.
    package func reaches(_ head: Receipt) -> Bool { position.reaches(head) }

    /// Reads archived files. Call it before ``read(from:_:inspecting:)``.
    package mutating func read(archives folders: [String], _ take: Consumer) async throws {
        let copies = folders.map { Directory.path(of: LogArchive.copiesFolder, in: $0) }
        for log in try (folders + copies).flatMap({ try StoredLog.all(in: $0) }).sorted() {
            var check = AuditCheck(expecting: [])
            let file = try AuditFileLines(log.path, follows: false)
            while let lines = try await file.next(isInBatch: check.isInBatch) {
                _ = try await verify(lines, with: &check, from: .copy(peer: "the archive"), take)
            }
        }
    }

    /// Reads the logs of a gateway and its peers, and then what only their copies have.
    ///
    /// - Parameter inspect: gets each entry of the instances' checkpoints, if archived files may be unread. A
    ///   checkpoint has the first use of each address.
    package mutating func read(
        from client: GatewayClient, _ take: Consumer, inspecting inspect: (AuditEntry) -> Void
    ) async throws {
        let isFirstReading = position.offsets.isEmpty
        var logs = try await GatewayLogs(since: 0, at: client)
        let uncut = logs.parts.filter { $0.to >= position.offsets[$0.head] ?? 0 }
        let listed = Set((logs.parts + logs.copies.flatMap(\.parts)).map(\.head))
        var offsets = position.offsets.filter { listed.contains($0.key) }
        logs.resume(at: offsets)
        var files = logs.parts.map { (part: $0, source: LogPosition.Source.original(file: $0.head)) }
        for copy in await logs.copiesOfLostLogs() { files += copy.parts.map { ($0, .copy(peer: copy.peer)) } }
        // A later file or a copy can have the key of an earlier line, and an offset can be outdated.
        var flawed: [Int] = []
        for (place, file) in files.enumerated() {
            if try await read(file.part, of: &logs, from: file.source, take) != nil { flawed.append(place) }
        }
        for (place, file) in files.enumerated() {
            let flaw =
                flawed.contains(place) ? try await read(file.part.whole, of: &logs, from: file.source, take) : nil
            if case .original = file.source, let flaw { gaps.append(flaw) }
            if flaw == nil { offsets[file.part.head] = max(offsets[file.part.head] ?? 0, file.part.to) }
        }
        for part in logs.parts { offsets[part.head] = part.to }
        position.offsets = offsets
        let originals = Set(uncut.map(\.head))
        var closed = position
        if isFirstReading || !closed.close(originals: originals).isEmpty {
            for instance in logs.instances { try await passCheckpoint(of: instance, in: logs, inspect) }
        }
        gaps += position.close(originals: originals)
        outages = logs.outages
        hasNoLog = files.isEmpty && logs.missing.allSatisfy { $0.silentPeer == nil }
    }

    /// Counts an instance's archived files as read, and notes the period that wasn't.
    private mutating func passCheckpoint(
        of instance: String, in logs: GatewayLogs, _ inspect: (AuditEntry) -> Void
    ) async throws {
        var (trial, check, buffer) = (self, AuditCheck(expecting: []), LineBuffer())
        var (unread, isDamaged) = (archived?.times, false)
        var previous: Int64?
        try await logs.fetchCheckpoint(of: instance) { page in
            buffer.append(page[...])
            var lines = buffer.takeWholeLines().filter { $0.bytes != LogCheckpoint.header }
            for index in lines.indices { lines[index].beginsStretch = true }
            for finding in try await trial.findings(in: lines, by: &check) {
                guard let entry = finding.entry else {
                    isDamaged = true
                    continue
                }
                inspect(entry)
                let time = entry.event.time
                defer { previous = time }
                guard trial.position.add(entry, from: nil) else { continue }
                // The checkpoint leaves out most entries, so the unread ones can begin right after its previous one.
                unread = min(unread?.lowerBound ?? time, previous ?? time, time)...max(unread?.upperBound ?? time, time)
            }
        }
        archived = unread.map { ArchivedPeriod(times: $0) }
        guard !isDamaged, check.endFile().isEmpty else { return hasDamagedCheckpoint = true }
        position = trial.position
    }

    /// Each file has a check of its own, so that a forged one can't hide the entries of another.
    ///
    /// - Returns: its first flaw.
    private mutating func read(
        _ part: GatewayLogs.Part, of logs: inout GatewayLogs, from source: LogPosition.Source, _ take: Consumer
    ) async throws -> LogGap? {
        var (check, buffer) = (AuditCheck(expecting: []), LineBuffer())
        var first: AuditCheck.Finding?
        try await logs.fetch(part) { page in
            buffer.append(page[...])
            let found = try await verify(buffer.takeWholeLines(), with: &check, from: source, take)
            first = first ?? found
        }
        guard let finding = first ?? check.endFile().first, let flaw = finding.flaw else { return nil }
        return .line(number: Int64(finding.lines.lowerBound), file: part.head, source: part.source, flaw: flaw.rawValue)
    }

    /// - Returns: the first lines that no signature covers. The position finds breaks in the chain by itself.
    private mutating func verify(
        _ lines: [LogLine], with check: inout AuditCheck, from source: LogPosition.Source, _ take: Consumer
    ) async throws -> AuditCheck.Finding? {
        let findings = try await findings(in: lines, by: &check)
        try await take(findings.compactMap(\.entry).filter { position.add($0, from: source) })
        return findings.first { $0.entry == nil }
    }

    private mutating func findings(
        in lines: [LogLine], by check: inout AuditCheck
    ) async throws -> [AuditCheck.Finding] {
        var findings: [AuditCheck.Finding] = []
        for line in await ParsedLine.all(lines, for: check) {
            if let entry = line.entry, entry.event.document != nil, position.keys[entry.receipt.run] == nil,
                let key = try await liveKey(entry)
            {
                position.keys[key.run] = key
            }
            findings += check.take(line, attested: line.entry.flatMap { position.keys[$0.receipt.run] })
        }
        return findings
    }
}

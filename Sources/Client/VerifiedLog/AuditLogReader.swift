// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
package import AuditReader
import Contract
import GatewayAPI
package import GatewayAccess
package import Protocol
import Quorum
package import Session
import TextFormats

/// Checks each line of audit logs, and passes it on. The logs can be larger than the memory.
package struct AuditLogReader {
    private static let compare = "Leave the file unchanged, and compare it with your copies."

    /// The state of the check after all lines so far.
    package internal(set) var check: AuditCheck
    package let attestation: RunAttestation
    package var period: PeriodSelection?
    /// Whether each line may follow any other, as in a checkpoint.
    package var isExcerpt = false
    /// Whether the first line of a file may follow any other.
    var mayBeginAnywhere = false

    /// - Parameter period: leaves out the lines that it does not select.
    package init(_ attestation: RunAttestation, expecting receipts: [Receipt] = [], period: PeriodSelection? = nil) {
        self.attestation = attestation
        self.period = period
        check = AuditCheck(expecting: receipts)
    }

    /// - Parameter follows: whether to wait for more at the end of the file, and to follow its name.
    package mutating func read(
        file path: String, follows: Bool = false, _ take: (AuditLine) throws -> Void
    ) async throws {
        let file = try AuditFileLines(path, follows: follows)
        while let lines = try await file.next(isInBatch: check.isInBatch) {
            // Another file may have got the name.
            if lines.first?.number == 1 { try await endFile(path, take) }
            try await verify(period?.select(lines) ?? lines, of: path, take)
        }
        try await endFile(path, take)
    }

    /// Verifies the next lines of a log, and passes each verified one to `take`.
    package mutating func verify(_ lines: [LogLine], of path: String, _ take: (AuditLine) throws -> Void) async throws {
        var lines = lines
        if mayBeginAnywhere, lines.first?.number == 1 { lines[0].beginsStretch = true }
        if isExcerpt {
            lines.removeAll { $0.number == 1 && $0.bytes == LogCheckpoint.header }
            for index in lines.indices { lines[index].beginsStretch = true }
        }
        for line in await ParsedLine.all(lines, for: check) {
            var key: QuorumPublicKey?
            if let entry = line.entry, entry.event.document != nil { key = await attestation.liveKey(in: entry) }
            for finding in check.take(line, attested: key) { try take(Self.line(finding, of: path)) }
        }
    }

    mutating func endFile(_ path: String, _ take: (AuditLine) throws -> Void) async throws {
        try await verify(period?.endFile() ?? [], of: path, take)
        for finding in check.endFile() { try take(Self.line(finding, of: path)) }
    }

    private static func line(_ finding: AuditCheck.Finding, of path: String) -> AuditLine {
        guard let flaw = finding.flaw else { return AuditLine(entry: finding.entry, flaw: nil) }
        let (first, last) = (finding.lines.lowerBound, finding.lines.upperBound)
        let cause: HarmlessCause? =
            switch flaw {
            case .noStart: .missingEarlierFile
            case .gap where first == 1: .missingEarlierFile
            case .unfinishedBatch: .unfinishedBatch
            case .foreign: .outdatedQuorumFile
            default: nil
            }
        let others = last > first ? " This also applies to the following lines, through line \(last)." : ""
        let failure = CommandFailure.failed(
            "Line \(first) of \(path) \(flaw.rawValue).\(others)", hint: cause?.hint ?? compare)
        return AuditLine(entry: finding.entry, flaw: failure, harmlessCause: cause)
    }
}

/// A line of an audit log, after its check.
package struct AuditLine {
    /// nil unless the signature of an enclave of this quorum covers it.
    package let entry: AuditEntry?
    package let flaw: CommandFailure?
    /// Set if the flaw may be harmless.
    package var harmlessCause: HarmlessCause?
    /// Whether its flaw is in a gateway's copy of a peer's log, or is that such a copy ends too early.
    package var isOfCopy = false
    /// A verified entry of a checkpoint. Those around it may be missing, and it may come again as an ``entry``.
    package var archived: AuditEntry?

    package init(
        entry: AuditEntry?, flaw: CommandFailure?, harmlessCause: HarmlessCause? = nil, isOfCopy: Bool = false,
        archived: AuditEntry? = nil
    ) {
        self.entry = entry
        self.flaw = flaw
        self.harmlessCause = harmlessCause
        self.isOfCopy = isOfCopy
        self.archived = archived
    }

    /// The way out, if the flaw may be harmless.
    package var hint: String? { harmlessCause?.hint }
    /// Whether its flaw would vanish if an earlier file were read first.
    package var lacksEarlierFile: Bool { harmlessCause == .missingEarlierFile }
}

extension GatewayClient {
    /// The enclave's fresh word about the last entry of its log. ``AuditCheck`` verifies its signature.
    package func auditHead() async throws -> Receipt {
        let nonce = try AttestationNonce.fresh()
        let answer = try await call(RulesCalls.head, option: true, value: Hex.encode(nonce))
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        guard let head = (try? JSONValue(parsing: answer.body)).flatMap({ Receipt($0) }), head.nonce == nonce else {
            throw CommandFailure.forged
        }
        return head
    }
}

/// A file of an audit log, wherever it is.
package enum LogSource {
    case file(String, follows: Bool = false)
    case fetched(GatewayLogs.Part, GatewayLogs)
}

extension AuditLogReader {
    /// - Returns: the time that the first line of a fetched file claims.
    @discardableResult
    package mutating func read(
        _ source: LogSource, isCopy: Bool, _ take: (AuditLine) throws -> Void
    ) async throws -> Int64? {
        // A gateway copies only its peers' recent files.
        mayBeginAnywhere = isCopy
        switch source {
        case .file(let path, let follows):
            try await read(file: path, follows: follows, take)
            return nil
        case .fetched(let part, var logs):
            var buffer = LineBuffer()
            var time: Int64?
            try await logs.fetch(part.whole) { page in
                buffer.append(page[...])
                let lines = buffer.takeWholeLines()
                if let first = lines.first, first.number == 1 { time = EntryHead(first.bytes[...])?.time }
                try await verify(period?.select(lines) ?? lines, of: part.source, take)
            }
            try await endFile(part.source, take)
            return time
        }
    }
}

extension AuditLogReader {
    /// Each copy has a check of its own, so that a forged one can't hide the entries of another.
    package mutating func read(copy files: [LogSource], _ take: (AuditLine) throws -> Void) async throws {
        var reader = AuditLogReader(attestation, expecting: check.missing)
        // The oldest file can begin with entries of a run whose start it repeats only later.
        var unstarted: AuditLine?
        for file in files {
            try await reader.read(file, isCopy: true) { line in
                let mayStartLater = line.lacksEarlierFile && line.entry == nil && unstarted == nil
                if mayStartLater { unstarted = line } else { try take(line) }
            }
        }
        if let unstarted, reader.check.hasUnstartedRun { try take(unstarted) }
        check.missing = reader.check.missing
    }
}

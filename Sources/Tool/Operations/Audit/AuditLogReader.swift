// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
package import AuditReader
import Contract
package import GatewayAccess
package import Members
package import Protocol
import Quorum
package import Session
import TextFormats

/// Checks each line of audit logs, and passes it on. The logs can be larger than the memory.
package struct AuditLogReader {
    private static let nameEarlier =
        "Name the earlier files of this instance first. If a line is damaged, use a copy that has it."
    private static let awaitBatch =
        "If the gateway runs, try again. After a crash, its next start removes these lines. Otherwise the file was cut."
    private static let useNewestFile =
        "After an upgrade or a change of machines, use the members' newest quorum file. If you have it, keep this log "
        + "as it is, and compare it with your copies."
    private static let compare = "Keep the file as it is, and compare it with your copies."

    /// The state of the check after all lines so far.
    package private(set) var check: AuditCheck
    private let attestation: RunAttestation
    private var period: PeriodSelection?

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

    /// Reads all that a gateway and its peers have: their own logs, and then what only their copies have. Each entry
    /// is passed on once.
    ///
    /// - Parameter checksAllCopies: whether to verify also the copies whose originals are at hand.
    package mutating func read(
        from client: GatewayClient, checksAllCopies: Bool = false, _ take: (AuditLine) throws -> Void
    ) async throws -> LogGaps {
        var logs = try await GatewayLogs(since: 0, at: client)
        var entries = CopiedEntries()
        for part in logs.parts {
            try await read(part, from: &logs, isCopy: false) { line in
                if let entry = line.entry { entries.add(entry, copiedFrom: nil) }
                try take(line)
            }
        }
        for copy in checksAllCopies ? logs.copies : await logs.copiesOfLostLogs() {
            try await read(copy, from: &logs) { line in
                let entry = line.entry.flatMap { entries.add($0, copiedFrom: copy.peer) ? $0 : nil }
                guard entry != nil || line.flaw != nil else { return }
                try take(AuditLine(entry: entry, flaw: line.flaw, isOfCopy: true))
            }
        }
        return LogGaps(missing: logs.missing, copies: entries.gaps)
    }

    /// Each copy has a check of its own, so that a forged one can't hide the entries of another.
    private mutating func read(
        _ copy: GatewayLogs.Copy, from logs: inout GatewayLogs, _ take: (AuditLine) throws -> Void
    ) async throws {
        var reader = AuditLogReader(attestation, expecting: check.missing)
        // The oldest file can begin with entries of a run whose start it repeats only later.
        var unstarted: AuditLine?
        for part in copy.parts {
            try await reader.read(part, from: &logs, isCopy: true) { line in
                if line.hint == Self.nameEarlier, unstarted == nil { unstarted = line } else { try take(line) }
            }
        }
        if let unstarted, unstarted.entry != nil || reader.check.count == 0 { try take(unstarted) }
        check.missing = reader.check.missing
    }

    private mutating func read(
        _ part: GatewayLogs.Part, from logs: inout GatewayLogs, isCopy: Bool, _ take: (AuditLine) throws -> Void
    ) async throws {
        var buffer = LineBuffer()
        try await logs.fetch(part) { page in
            buffer.append(page[...])
            var lines = buffer.takeWholeLines()
            // A gateway copies only its peers' recent files.
            if isCopy, lines.first?.number == 1 { lines[0].beginsStretch = true }
            try await verify(period?.select(lines) ?? lines, of: part.source, take)
        }
        try await endFile(part.source, take)
    }

    private mutating func verify(_ lines: [LogLine], of path: String, _ take: (AuditLine) throws -> Void) async throws {
        for line in await ParsedLine.all(lines, for: check) {
            var key: QuorumPublicKey?
            if let entry = line.entry, entry.event.document != nil { key = await attestation.liveKey(in: entry) }
            for finding in check.take(line, attested: key) { try take(Self.line(finding, of: path)) }
        }
    }

    private mutating func endFile(_ path: String, _ take: (AuditLine) throws -> Void) async throws {
        try await verify(period?.endFile() ?? [], of: path, take)
        for finding in check.endFile() { try take(Self.line(finding, of: path)) }
    }

    private static func line(_ finding: AuditCheck.Finding, of path: String) -> AuditLine {
        guard let flaw = finding.flaw else { return AuditLine(entry: finding.entry, flaw: nil) }
        let (first, last) = (finding.lines.lowerBound, finding.lines.upperBound)
        let wayOut: String? =
            switch flaw {
            case .noStart: nameEarlier
            case .gap where first == 1: nameEarlier
            case .unfinishedBatch: awaitBatch
            case .foreign: useNewestFile
            default: nil
            }
        let others = last > first ? " The same holds up to line \(last)." : ""
        let failure = CommandFailure.failed(
            "Line \(first) of \(path) \(flaw.rawValue).\(others)", hint: wayOut ?? compare)
        return AuditLine(entry: finding.entry, flaw: failure, hint: wayOut)
    }
}

/// A line of an audit log, after its check.
package struct AuditLine {
    /// nil unless the signature of an enclave of this quorum covers it.
    package let entry: AuditEntry?
    package let flaw: CommandFailure?
    /// The way out, if the flaw may be harmless.
    package var hint: String?
    /// Whether it is from a gateway's copy of a peer's log.
    package var isOfCopy = false
}

/// What the logs of a fleet lack, or may lack. Each is a sentence.
package struct LogGaps: Sendable {
    /// The instances that gave no log.
    package var missing: [String] = []
    /// Where the copies of lost logs end.
    package var copies: [String] = []

    package init(missing: [String] = [], copies: [String] = []) {
        self.missing = missing
        self.copies = copies
    }

    package var all: [String] { missing + copies }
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

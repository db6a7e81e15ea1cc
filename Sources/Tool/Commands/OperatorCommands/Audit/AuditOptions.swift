// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import AuditLog
import AuditReader
import CommandKit
import Glibc
import Members
import Protocol
import Quorum
import Rules
import Session

/// The files of an audit log, and the enclaves that may have written them.
struct AuditOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp("The gateways' AUDIT_FILE. Name earlier files of an instance first.", valueName: "file"),
        completion: .file())
    var files: [String]

    @OptionGroup var own: QuorumOptions
    @OptionGroup var accepted: AttestationOptions

    /// Checks each line, and passes it on.
    func read(
        expecting receipts: [Receipt] = [], follows: Bool = false, period: PeriodSelection? = nil,
        in session: CommandSession, _ take: (AuditLine) throws -> Void
    ) async throws -> AuditCheck {
        try await AuditFiles(files: files, manifests: own.manifests(in: session), accepted: accepted)
            .read(expecting: receipts, follows: follows, period: period, in: session, take)
    }
}

/// Reads the files of an audit log.
struct AuditFiles {
    let files: [String]
    /// All that the members have stood behind.
    let manifests: [CheckedManifest]
    let accepted: AttestationOptions

    private static let nameEarlier =
        "Name the earlier files of this instance first. If a line is damaged, use a copy that has it."
    private static let awaitBatch =
        "If the gateway runs, try again. After a crash, its next start removes these lines. Otherwise the file was cut."
    private static let useNewestFile =
        "After an upgrade or a change of machines, use the members' newest quorum file. If you have it, keep this log "
        + "as it is, and compare it with your copies."
    private static let compare = "Keep the file as it is, and compare it with your copies."

    /// Checks each line, and passes it on. The files can be larger than the memory.
    ///
    /// - Parameters:
    ///   - follows: whether to wait for more at the end of the last file, and to follow its name.
    ///   - period: leaves out the lines that it does not select.
    func read(
        expecting receipts: [Receipt] = [], follows: Bool = false, period: PeriodSelection? = nil,
        in session: CommandSession, _ take: (AuditLine) throws -> Void
    ) async throws -> AuditCheck {
        guard !manifests.isEmpty else { throw QuorumOptions.missing }
        let attestation = try RunAttestation(under: manifests, accepted, in: session)
        var check = AuditCheck(expecting: receipts)
        var period = period
        for (index, path) in files.enumerated() {
            func pass(_ findings: [AuditCheck.Finding]) throws {
                for finding in findings { try take(Self.line(finding, of: path)) }
            }
            func verify(_ lines: [LogLine]) async throws {
                for line in await ParsedLine.all(lines, for: check) {
                    var key: QuorumPublicKey?
                    if let entry = line.entry, entry.event.document != nil {
                        key = await attestation.liveKey(in: entry)
                    }
                    try pass(check.take(line, attested: key))
                }
            }
            func endFile() async throws {
                try await verify(period?.endFile() ?? [])
                try pass(check.endFile())
            }
            let file = try AuditFileLines(path, follows: follows && index == files.count - 1)
            while let lines = try await file.next(isInBatch: check.isInBatch) {
                // Another file may have got the name.
                if lines.first?.number == 1 { try await endFile() }
                try await verify(period?.select(lines) ?? lines)
            }
            try await endFile()
        }
        return check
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
struct AuditLine {
    /// nil unless the signature of an enclave of this quorum covers it.
    let entry: AuditEntry?
    let flaw: CommandFailure?
    /// The way out, if the flaw may be harmless.
    var hint: String?
}

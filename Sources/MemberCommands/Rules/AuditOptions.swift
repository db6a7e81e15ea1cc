// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import AuditLog
import Client
import Glibc
import Protocol
import Quorum
import Rules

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
        expecting receipts: [Receipt] = [], follows: Bool = false, in session: CommandSession,
        _ take: (AuditLine) throws -> Void
    ) async throws -> AuditCheck {
        try await AuditFiles(files: files, manifests: own.manifests(in: session), accepted: accepted)
            .read(expecting: receipts, follows: follows, in: session, take)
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
    /// - Parameter follows: whether to wait for more at the end of the last file, and to follow its name.
    func read(
        expecting receipts: [Receipt] = [], follows: Bool = false, in session: CommandSession,
        _ take: (AuditLine) throws -> Void
    ) async throws -> AuditCheck {
        guard !manifests.isEmpty else { throw QuorumOptions.missing }
        let attestation = try RunAttestation(under: manifests, accepted, in: session)
        var check = AuditCheck(expecting: receipts)
        for (index, path) in files.enumerated() {
            let lines = try AuditFileLines(path, follows: follows && index == files.count - 1)
            func pass(_ findings: [AuditCheck.Finding]) throws {
                for finding in findings { try take(Self.line(finding, of: path)) }
            }
            while let line = try await lines.next(isInBatch: check.isInBatch) {
                // Another file may have got the name.
                if lines.number == 1 { try pass(check.endFile()) }
                guard line.isWhole, let entry = AuditEntry(line: line.bytes) else {
                    try pass(check.skip(line: lines.number, isWhole: line.isWhole))
                    continue
                }
                let key = await attestation.liveKey(in: entry)
                try pass(check.take(entry, line: lines.number, attested: key))
            }
            try pass(check.endFile())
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

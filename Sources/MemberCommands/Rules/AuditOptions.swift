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
    private static let compare = "Keep the file as it is, and compare it with your copies."

    /// Checks each line, and passes it on. The files can be larger than the memory.
    ///
    /// - Parameter follows: whether to wait for more at the end of the last file, and to follow its name.
    func read(
        expecting receipts: [Receipt] = [], follows: Bool = false, in session: CommandSession,
        _ take: (AuditLine) throws -> Void
    ) async throws -> AuditCheck {
        guard let newest = manifests.last else { throw QuorumOptions.missing }
        // Each manifest names its own build.
        let vouching = try ReleaseTrust(of: newest, accepted, in: session).remarked(on: session.output).anyBuild()
        var check = AuditCheck(expecting: receipts)
        for (index, path) in files.enumerated() {
            let lines = try AuditFileLines(path, follows: follows && index == files.count - 1)
            while let line = try await lines.next() {
                if lines.number == 1 { check.beginFile() }
                let entry = line.isWhole ? AuditEntry(line: line.bytes) : nil
                var key: QuorumPublicKey?
                if let document = entry?.event.document {
                    for manifest in manifests where key == nil {
                        key = try? await vouching.liveKey(in: document, under: manifest).key
                    }
                }
                do throws(AuditCheck.Flaw) {
                    guard let entry else { throw line.isWhole ? .changed : .cut }
                    guard try check.take(entry, attested: key) else { continue }
                } catch {
                    let genuine = check.resume(at: entry, attested: key) && error != .doubled ? entry : nil
                    let lacksEarlier = error == .noStart || error == .gap && lines.number == 1
                    let flaw = CommandFailure.failed(
                        "Line \(lines.number) of \(path) \(error.rawValue).",
                        hint: lacksEarlier ? Self.nameEarlier : Self.compare)
                    try take(AuditLine(entry: genuine, flaw: flaw, hint: lacksEarlier ? Self.nameEarlier : nil))
                    continue
                }
                try take(AuditLine(entry: entry, flaw: nil))
            }
        }
        return check
    }
}

/// A line of an audit log, after its check.
struct AuditLine {
    /// nil unless an enclave of this quorum has signed it.
    let entry: AuditEntry?
    let flaw: CommandFailure?
    /// The way out, if naming other files removes the flaw.
    var hint: String?
}

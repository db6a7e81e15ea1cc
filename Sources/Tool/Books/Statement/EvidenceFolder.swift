// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
package import GatewayAccess
import Contract
import Protocol
package import Quorum
import Rules
package import Session
import TextFormats

/// The folder of `--evidence`, which `examples/verify_evidence.py` checks. Everything in it is signed, or is named by a
/// hash that is.
package final class EvidenceFolder {
    private static let lineFeed = UInt8(ascii: "\n")

    private let path: String
    /// The open file of the log, with the hash of its last entry.
    private var log: (file: StagedFile, end: [UInt8])?
    private var fileCount = 0

    /// Creates the folder, with the manifests.
    package init(_ path: String, manifests: [CheckedManifest]) throws(CommandFailure) {
        guard !MemberFiles.exists(Directory.path(of: Self.name(ofLog: 1), in: path)) else {
            throw .failed("\(path.quoted) already contains evidence.", hint: "Pass a new directory to --evidence.")
        }
        self.path = path
        for folder in ["logs", "manifests", "rules"] { try Directory.make(Directory.path(of: folder, in: path)) }
        for manifest in manifests {
            try write(manifest.manifest.encoded(), to: "manifests/\(Hex.encode(manifest.hash)).json")
        }
    }

    /// The name of the statement in such a folder.
    package static func statement(in folder: String) -> String { Directory.path(of: "statement", in: folder) }

    private func path(of name: String) -> String { Directory.path(of: name, in: path) }

    private static func name(ofLog number: Int) -> String {
        "logs/\(String("\(1_000_000 + number)".dropFirst())).jsonl"
    }

    /// Adds a verified entry, from any instance. Each file is one unbroken chain, so that the tool can read it again.
    package func add(_ entry: AuditEntry) throws(CommandFailure) {
        if log?.end != entry.previous {
            try finish()
            fileCount += 1
            log = (try StagedFile(for: path(of: Self.name(ofLog: fileCount)), mode: 0o600), [])
        }
        try log?.file.write(bytes: entry.line + [Self.lineFeed])
        log?.end = entry.receipt.hash
    }

    /// Adds a version of the rules, with its verified approvals, in the form of members' own files.
    package func add(_ approved: ApprovedRules) throws(CommandFailure) {
        let name = "rules/\(approved.rules.version)-\(Hex.encode(approved.rules.hash).prefix(16)).json"
        try write(approved.rules.bytes, to: name)
        try write(approved.approvals.flatMap { $0.json.compact() + [Self.lineFeed] }, to: "\(name).approvals")
    }

    /// Completes the log.
    package func finish() throws(CommandFailure) { try log.take()?.file.publish(replacing: false) }

    private func write(_ bytes: [UInt8], to name: String) throws(CommandFailure) {
        // The name has a hash of the document, so an existing file is this one, from a run that failed.
        try StagedFile(bytes.span, for: path(of: name), mode: 0o600).publish(replacing: true)
    }
}

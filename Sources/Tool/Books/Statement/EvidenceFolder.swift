// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
package import GatewayAccess
import Contract
import Glibc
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
    private var log: (file: OutputFile, end: [UInt8])?
    private var fileCount = 0

    /// Creates the folder, with the manifests.
    package init(_ path: String, manifests: [CheckedManifest]) throws(CommandFailure) {
        // The path is copied for the call.
        guard unsafe access(Directory.path(of: Self.name(ofLog: 1), in: path), F_OK) != 0 else {
            throw .failed("\(path.quoted) already contains evidence.", hint: "Pass a new directory to --evidence.")
        }
        self.path = path
        for folder in ["logs", "manifests", "rules"] { try Directory.make(Directory.path(of: folder, in: path)) }
        for manifest in manifests {
            try write(manifest.manifest.encoded(), to: "manifests/\(Hex.encode(manifest.hash)).json")
        }
    }

    /// The path of a file in it.
    package func path(of name: String) -> String { Directory.path(of: name, in: path) }

    private static func name(ofLog number: Int) -> String {
        "logs/\(String("\(1_000_000 + number)".dropFirst())).jsonl"
    }

    /// Adds a verified entry, from any instance. Each file is one unbroken chain, so that the tool can read it again.
    package func add(_ entry: AuditEntry) throws(CommandFailure) {
        if log?.end != entry.previous {
            try finish()
            fileCount += 1
            log = (try OutputFile(path(of: Self.name(ofLog: fileCount))), [])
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
    package func finish() throws(CommandFailure) { try log.take()?.file.publish() }

    private func write(_ bytes: [UInt8], to name: String) throws(CommandFailure) {
        let file = try OutputFile(path(of: name))
        try file.write(bytes: bytes)
        try file.publish()
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
package import GatewayAccess
import Glibc
import Protocol
package import Quorum
import Rules
package import Session
import TextFormats

/// The folder of `--evidence`, which `examples/verify_evidence.py` checks. Everything in it is signed, or is named by a
/// hash that is.
package final class EvidenceFolder {
    private let path: String
    private let log: OutputFile

    /// Creates the folder, with the manifests.
    package init(_ path: String, manifests: [CheckedManifest]) throws(CommandFailure) {
        // The path is copied for the call.
        guard unsafe access(Directory.path(of: "audit.jsonl", in: path), F_OK) != 0 else {
            throw .failed("\(path.quoted) already has evidence.", hint: "Name a new folder in --evidence.")
        }
        self.path = path
        for folder in ["manifests", "rules"] { try Directory.make(Directory.path(of: folder, in: path)) }
        log = try OutputFile(Directory.path(of: "audit.jsonl", in: path))
        for manifest in manifests {
            try write(manifest.manifest.encoded(), to: "manifests/\(Hex.encode(manifest.hash)).json")
        }
    }

    /// The path of a file in it.
    package func path(of name: String) -> String { Directory.path(of: name, in: path) }

    /// Adds a verified entry, from any instance.
    package func add(_ entry: AuditEntry) throws(CommandFailure) {
        try log.write(bytes: entry.line + [UInt8(ascii: "\n")])
    }

    /// Adds a version of the rules, with its verified approvals.
    package func add(_ approved: ApprovedRules) throws(CommandFailure) {
        try write(
            approved.json, to: "rules/\(approved.rules.version)-\(Hex.encode(approved.rules.hash).prefix(16)).json")
    }

    /// Completes the log.
    package func finish() throws(CommandFailure) { try log.publish() }

    private func write(_ bytes: [UInt8], to name: String) throws(CommandFailure) {
        let file = try OutputFile(path(of: name))
        try file.write(bytes: bytes)
        try file.publish()
    }
}

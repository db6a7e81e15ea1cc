// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
package import GatewayAccess
import Contract
import Glibc
import Primitives
import Protocol
package import Quorum
import QuotedText
import Rules
package import Session
import TextFormats

/// The folder of `--evidence`, which `examples/verify_evidence.py` checks. The logs, rules and addresses in it are
/// signed. The statement and the index aren't.
package final class EvidenceFolder {
    private static let lineFeed = UInt8(ascii: "\n")
    private static let indexName = "index.json"
    /// How the index begins while a repeat may use the folder.
    private static let unfinished = #"{"renclave_evidence":1,"complete":false"#
    /// The files that the index has checksums of.
    private static let results = [ScopeFile.name, "statement.html", "statement.csv"]

    private let path: String
    /// Keeps a second run from taking this one for interrupted.
    private let lock: FileLock
    /// The hash of the last entry in each finished file of the log.
    private var logEnds: [[UInt8]] = []
    /// The open file of the log, with the hash of its last entry.
    private var log: (file: StagedFile, end: [UInt8])?

    /// Creates the folder, with the manifests.
    package init(_ path: String, manifests: [CheckedManifest]) throws(CommandFailure) {
        try Directory.make(path)
        self.path = path
        lock = try FileLock(directoryOf: Directory.path(of: Self.indexName, in: path))
        switch ExistingFile(at: self.path(of: Self.indexName), isOwn: { $0.starts(with: Self.unfinished.utf8) }) {
        case .ownOutput: try setAsideEarlierAttempt()
        case .absent
        where ![Self.name(ofLog: 1), ScopeFile.name].map(self.path(of:)).contains(where: MemberFiles.exists):
            break
        case .absent, .other:
            throw .failed("\(path.quoted) already contains evidence.", hint: "Pass a new directory to --evidence.")
        }
        try write(Array("\(Self.unfinished)}\n".utf8), to: Self.indexName)
        for folder in ["logs", "manifests", "rules"] { try Directory.make(Directory.path(of: folder, in: path)) }
        for manifest in manifests {
            try write(manifest.manifest.encoded(), to: "manifests/\(Hex.encode(manifest.hash)).json")
        }
    }

    deinit { lock.release() }

    /// Nothing is deleted, because the earlier attempt may have the only copy of a log.
    private func setAsideEarlierAttempt() throws(CommandFailure) {
        var number = 1
        while MemberFiles.exists(path(of: "attempt-\(number)")) { number += 1 }
        try Directory.make(path(of: "attempt-\(number)"))
        for name in ["logs"] + Self.results {
            // The paths are copied for the call.
            guard unsafe rename(path(of: name), path(of: "attempt-\(number)/\(name)")) == 0 || errno == ENOENT else {
                throw .system("\(path(of: name)) cannot be moved", errno)
            }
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
            try finishLog()
            log = (try StagedFile(for: path(of: Self.name(ofLog: logEnds.count + 1)), mode: 0o600), [])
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

    /// Completes the log, and adds the scope and the index. The statement must have been written.
    package func finish(_ result: Reconciliation) throws {
        try finishLog()
        try write(ScopeFile.lines(of: result).flatMap { $0.compact() + [Self.lineFeed] }, to: ScopeFile.name)
        let checksums = try Self.results.map { name -> JSONValue in
            ["name": .string(name), "sha256": .hex(SHA256.digest(try [UInt8](file: path(of: name))))]
        }
        // Whatever wasn't checked may be the reason for a repeat with another node or option.
        let isComplete = result.findings.allSatisfy { $0.kind == .unexplained }
        let index: JSONValue = [
            "renclave_evidence": 1, "complete": .bool(isComplete), "result": .string(result.verdict.rawValue),
            "period": .string(result.periodSentence), "scope": result.scopeJSON,
            "log_ends": .array(logEnds.map { .hex($0) }), "files": .array(checksums),
        ]
        try write(index.compact() + [Self.lineFeed], to: Self.indexName)
    }

    private func finishLog() throws(CommandFailure) {
        guard let (file, end) = log.take() else { return }
        try file.publish(replacing: false)
        logEnds.append(end)
    }

    private func write(_ bytes: [UInt8], to name: String) throws(CommandFailure) {
        // An existing file is the index, or has the hash of this document in its name.
        try StagedFile(bytes.span, for: path(of: name), mode: 0o600).publish(replacing: true)
    }
}

extension [UInt8] {
    /// Reads a whole file, which may be far larger than a member's files.
    init(file path: String) throws(CommandFailure) {
        do {
            let file = try ReadableFile(path)
            defer { file.close() }
            self = try file.descriptor.read(limit: 1 << 32)
        } catch {
            throw .failed("\(path.quoted) can't be read.", hint: "Check its path and its permissions.")
        }
    }
}

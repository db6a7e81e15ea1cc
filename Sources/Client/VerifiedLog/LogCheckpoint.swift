// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import AuditReader
import Glibc
import Networks
import Protocol
import Session
import SignedOperations
import TextFormats

/// The file `AUDIT_FILE.checkpoint`: the enclave's own signed lines from archived files, for later reports.
///
/// These are the edges of each file, the attestations, the rules that were loaded, the allowances and delegations, and
/// the first use of each address and asset.
package struct LogCheckpoint {
    /// Follows the name of `AUDIT_FILE`.
    package static let suffix = ".checkpoint"
    /// The first line. It keeps gateways from serving the file as a log.
    static let header = Array(#"{"renclave_audit_checkpoint":1}"#.utf8)

    /// By their runs and numbers.
    private var lines: [[UInt8]: [UInt64: [UInt8]]] = [:]
    /// The time of each run's earliest kept entry.
    private var runTimes: [[UInt8]: Int64] = [:]
    private var knownUses: Set<[String?]> = []
    /// Whether the last kept entry needs the next one, for its signature or for the rest of its request.
    private var needsNext = true
    private var last: AuditEntry?

    /// Passes on the verified entries of the checkpoint beside a log, if there is one.
    package static func read(
        beside log: String, _ attestation: RunAttestation, _ take: (AuditEntry) throws -> Void
    ) async throws {
        let path = log + suffix
        guard MemberFiles.exists(path) else { return }
        var reader = AuditLogReader(attestation)
        reader.isExcerpt = true
        try await reader.read(file: path) { line in
            if let flaw = line.flaw {
                throw CommandFailure.failed(
                    flaw.sentence,
                    hint: "Use the members' latest quorum file. If the checkpoint is damaged, move it away: the "
                        + "archived files have all of its lines.")
            }
            if let entry = line.entry { try take(entry) }
        }
    }

    var isEmpty: Bool { lines.isEmpty }

    func contains(_ receipt: Receipt) -> Bool { lines[receipt.run]?[receipt.number] != nil }

    /// Takes the next verified entry.
    ///
    /// - Parameter isKept: whether to keep it whatever it says.
    mutating func add(_ entry: AuditEntry, isKept: Bool = false) {
        last = entry
        let logged = LoggedEntry(entry)
        let uses = Self.uses(in: logged, entry.event.facts)
        let isLasting = logged.signingKind == .authorization || logged.movements.contains { $0.action == .allow }
        let isAboutRun = entry.event.kind == .start || entry.event.kind == .rules
        guard isKept || needsNext || isLasting || isAboutRun || !knownUses.isSuperset(of: uses) else { return }
        knownUses.formUnion(uses)
        keep(entry)
        needsNext = !entry.hasSignature || entry.event.kind == .actions
    }

    /// Keeps the last entry of a file, and the first one of the next.
    mutating func endFile() {
        if let entry = last.take() { keep(entry) }
        needsNext = true
    }

    private mutating func keep(_ entry: AuditEntry) {
        lines[entry.receipt.run, default: [:]][entry.receipt.number] = entry.line
        runTimes.merge([entry.receipt.run: entry.event.time], uniquingKeysWith: min)
    }

    private static func uses(in entry: LoggedEntry, _ facts: AuditFacts) -> [[String?]] {
        // A journal that has missed the period can lack a stop or a rejection, even if nothing was signed in it.
        if facts.payer != nil, let payer = entry.payer { return [[payer.chain, payer.chainID, payer.address]] }
        guard entry.part != nil, entry.signingKind != .message, let payer = entry.payer else { return [] }
        let chain: [String?] = [payer.chain, payer.chainID, entry.signingKind?.rawValue]
        let subjects: [String?] = [payer.address, facts.toWallet?.text("address")] + entry.movements.map(\.asset)
        return subjects.map { chain + [$0] }
    }

    /// Replaces the checkpoint in one step. The log's owner and group must be able to read it.
    func save(beside log: String, owner: (user: UInt32, group: UInt32)) throws {
        let file = try StagedFile(for: log + Self.suffix, mode: 0o640) { path in
            // The path is copied for the call.
            guard unsafe lchown(path, UInt32.max, owner.group) == 0 else {
                throw CommandFailure.system("Couldn't give \(log + Self.suffix) the log's group", errno)
            }
        }
        let lineFeed = [UInt8(ascii: "\n")]
        try file.write(bytes: Self.header + lineFeed)
        for (run, _) in runTimes.sorted(by: { $0.value < $1.value }) {
            for (_, line) in lines[run, default: [:]].sorted(by: { $0.key < $1.key }) {
                try file.write(bytes: line + lineFeed)
            }
        }
        try file.give(to: owner.user, mode: 0o640)
        try file.publish(replacing: true)
    }
}

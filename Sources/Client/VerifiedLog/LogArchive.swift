// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import AuditReader
import Contract
import GatewayAccess
import Glibc
import Protocol
import QuotedText
import Rules
import Session
import TextFormats

/// Moves the old files of one gateway to an archive.
///
/// It verifies and copies all of them, then saves the checkpoint, and only then removes them, the oldest first. So it
/// can be interrupted at any point, and repeated.
package struct LogArchive {
    /// What a run has done.
    package struct Outcome {
        /// Files with entries since this time have stayed. In milliseconds since 1970.
        package let cutoff: Int64
        package var moved: [(from: String, to: String)] = []
        /// Each is a sentence.
        package var warnings: [String] = []
    }

    private struct ReachedStart: Error {}

    /// How long files stay in place by default.
    package static let keptMilliseconds: Int64 = 100 * 86_400_000
    /// Where an archive has the copies of peers' logs.
    package static let copiesFolder = "copies"

    private let auditFile: String
    private let folder: String
    private let attestation: RunAttestation
    private var checkpoint = LogCheckpoint()
    private var moves: [(log: StoredLog, target: String)] = []
    private var warnings: [String] = []

    package init(of auditFile: String, in folder: String, _ attestation: RunAttestation) {
        self.auditFile = auditFile
        self.folder = folder
        self.attestation = attestation
    }

    /// Both times are in milliseconds since 1970.
    package mutating func move(before: Int64, now: Int64) async throws -> Outcome {
        let (home, owner) = (StagedFile.directory(of: auditFile), try owner())
        let lock = try StoredLog.opened(home)
        defer { lock.close() }
        guard flock(lock.descriptor.number, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK else {
            throw CommandFailure.failed("Another command is archiving \(home.quoted).", hint: "Wait until it ends.")
        }
        let window = longestWindow()
        let slot = Budget.Identity(name: "", symbol: "", window: window).slot
        // A new grant reads two slots more than the window.
        let cutoff = min(before, now - window - 2 * slot)
        let logs = try StoredLog.all(in: home, prefix: String(auditFile.split(separator: "/").last ?? ""))
        let old = Array(StoredLog.ended(before: cutoff, among: logs).prefix { !isCurrent($0) })
        guard let kept = logs.dropFirst(old.count).first else {
            let warning = "This gateway's log has no entries yet. Until it does, copies of peers' logs stay in place."
            return Outcome(cutoff: cutoff, warnings: [warning])
        }
        try await LogCheckpoint.read(beside: auditFile, attestation) { checkpoint.add($0, isKept: true) }
        checkpoint.endFile()
        let earlier = checkpoint
        if !old.isEmpty { try await add(old, followedBy: kept, continuing: earlier) }
        try await addCopies(before: cutoff)
        // Every checkpoint records where the gateway's own log begins, for the next run to compare.
        if old.isEmpty, !moves.isEmpty { try await add([], followedBy: kept, continuing: earlier) }
        for (log, target) in moves {
            try Directory.make(StagedFile.directory(of: target))
            try log.copy(to: target)
        }
        try LogCompanions(ofFiles: [auditFile]).copy(to: folder)
        if !moves.isEmpty { try checkpoint.save(beside: auditFile, owner: owner) }
        for (log, _) in moves { try log.remove() }
        return Outcome(cutoff: cutoff, moved: moves.map { ($0.log.path, $0.target) }, warnings: warnings)
    }

    private func owner() throws(CommandFailure) -> (user: UInt32, group: UInt32) {
        var status = stat()
        // The path is copied for the call, and the structure lives through it.
        guard unsafe stat(auditFile, &status) == 0 else { throw .system("\(auditFile) cannot be read", errno) }
        guard MemberFiles.isRegular(auditFile) else { throw .misuse("Specify the gateway's AUDIT_FILE.") }
        return (status.st_uid, status.st_gid)
    }

    /// A gateway locks the file that it writes, whatever its name is now.
    private func isCurrent(_ log: StoredLog) -> Bool {
        guard !MemberFiles.isSame(log.path, as: auditFile), let file = try? ReadableFile(log.path) else { return true }
        defer { file.close() }
        return flock(file.descriptor.number, LOCK_SH | LOCK_NB) != 0
    }

    /// Of any rules that the gateway has kept; without them, the longest that rules can have. They aren't verified,
    /// because a grant doesn't accept logs that begin too late.
    private func longestWindow() -> Int64 {
        let longest = Budget.Identity.windows.upperBound
        guard let file = try? ReadableFile(auditFile + ".rules") else { return longest }
        defer { file.close() }
        let lines = ((try? file.descriptor.read(limit: 64 << 20)) ?? []).split(separator: UInt8(ascii: "\n"))
        let windows = lines.map { line -> Int64 in
            guard let kept = try? ApprovedRules(JSONBody(answer: Array(line), RulesCalls.held)) else { return longest }
            return kept.rules.budgets.map(\.identity.window).max() ?? 0
        }
        return windows.max() ?? longest
    }

    /// The start of the next file shows that the last one is whole.
    ///
    /// - Parameter earlier: has the start of the file that its run left in place, which must be among these.
    private mutating func add(
        _ logs: [StoredLog], followedBy kept: StoredLog, continuing earlier: LogCheckpoint
    ) async throws {
        let oldest = logs.first ?? kept
        var (beginsLog, isConnected) = (false, false)
        var reader = AuditLogReader(attestation)
        var last: AuditEntry?
        // The first file can begin with entries of a run whose start it repeats only later.
        var unstarted: CommandFailure?
        for log in logs + [kept] {
            do {
                try await reader.read(.file(log.path), isCopy: log == oldest) { line in
                    if let flaw = line.flaw {
                        guard last == nil, line.lacksEarlierFile else { throw Self.refusal(flaw, line) }
                        unstarted = Self.refusal(flaw, line)
                    }
                    guard let entry = line.entry else { return }
                    if last == nil { beginsLog = entry.previous == Receipt.noEntry }
                    isConnected = isConnected || earlier.contains(entry.receipt)
                    checkpoint.add(entry)
                    last = entry
                    if log == kept, entry.event.kind == .start { throw ReachedStart() }
                }
            } catch is ReachedStart {}
            if let unstarted, reader.check.hasUnstartedRun { throw unstarted }
            checkpoint.endFile()
            if log != kept, let last { plan(log, endingWith: last, in: folder) }
        }
        guard earlier.isEmpty || isConnected else {
            throw CommandFailure.failed(
                "Entries between the checkpoint and \(oldest.path.quoted) are missing. Nothing was archived.",
                hint: "Put the missing file back, from a backup or a peer's copy. If it's lost, move "
                    + "\((auditFile + LogCheckpoint.suffix).quoted) away, keep it as evidence, and try again.")
        }
        if earlier.isEmpty, !beginsLog {
            warnings.append(
                "\(oldest.path.quoted) isn't the beginning of a log. Find the earlier files, and add them to the "
                    + "archive.")
        }
    }

    private static func refusal(_ flaw: CommandFailure, _ line: AuditLine) -> CommandFailure {
        let repair = "Restore the file from a copy. Otherwise, keep it as evidence: move it and older files by hand."
        return .failed(
            "\(flaw.sentence) Nothing was archived.",
            hint: line.harmlessCause == .outdatedQuorumFile ? line.hint ?? repair : repair)
    }

    /// A peer's last two copies stay, because the gateway would fetch them again. So does a copy with a flaw.
    private mutating func addCopies(before time: Int64) async throws {
        let root = auditFile + ".copies"
        var reader = AuditLogReader(attestation)
        for peer in Directory.files(in: root) {
            let copies = try StoredLog.all(in: Directory.path(of: peer, in: root))
            for copy in StoredLog.ended(before: time, among: copies) where !copies.suffix(2).contains(copy) {
                var (extended, last) = (checkpoint, AuditEntry?.none)
                do {
                    try await reader.read(copy: [.file(copy.path)]) { line in
                        if let flaw = line.flaw { throw flaw }
                        guard let entry = line.entry else { return }
                        extended.add(entry)
                        last = entry
                    }
                } catch let flaw as CommandFailure {
                    warnings.append("\(flaw.sentence) This copy wasn't archived.")
                    continue
                }
                guard let last, last.event.time < time else { continue }
                extended.endFile()
                checkpoint = extended
                plan(copy, endingWith: last, in: Directory.path(of: Self.copiesFolder, in: folder))
            }
        }
    }

    /// The name depends only on the content, so a fleet can share one folder.
    private mutating func plan(_ log: StoredLog, endingWith last: AuditEntry, in folder: String) {
        let name = StoredLog.name(at: log.beginsAt, hash: last.receipt.hash)
        moves.append((log, Directory.path(of: "\(name).jsonl", in: folder)))
    }
}

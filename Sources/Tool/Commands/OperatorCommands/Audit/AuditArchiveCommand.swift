// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Operations
import Quorum
import Session
import TextFormats
import VerifiedLog

/// `renclave audit archive`
struct AuditArchiveCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "archive", abstract: "Verify a gateway's old log files, and move them to an archive.",
        discussion: """
            Run it on the gateway's machine, which can keep running. It also moves old copies of peers' logs, \
            copies the rules and the quorum's changes, and leaves a checkpoint from which other commands start. It \
            never moves the current file, or one within the longest budget window. If it's interrupted, run it again.
            """,
        examples: ["renclave audit archive /var/log/renclave/audit.jsonl --to /mnt/archive"])

    @Argument(help: "The gateway's AUDIT_FILE.", completion: .file())
    var file: String

    @Option(help: ArgumentHelp("Move the files to this directory.", valueName: "folder"), completion: .directory)
    var to: String

    @Option(
        help: ArgumentHelp(
            "Move only files that were rotated before this date or time, in UTC. (default: 100 days ago)",
            valueName: "time"))
    var before: Moment?

    @OptionGroup var own: QuorumOptions
    @OptionGroup var accepted: AttestationOptions

    func validate() throws {
        guard !to.isEmpty else { throw ValidationError("--to requires a directory.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let manifests = try await own.logManifests(beside: LogCompanions(ofFiles: [file]), at: nil, in: session)
        var archive = LogArchive(of: file, in: to, try RunAttestation(under: manifests, accepted, in: session))
        let now = session.clock().milliseconds
        let wanted = before?.milliseconds ?? now - LogArchive.keptMilliseconds
        let outcome = try await archive.move(before: wanted, now: now)
        for warning in outcome.warnings { session.output.remark("Warning: \(warning)") }
        let moves = outcome.moved.map { "Verified \($0.from), and moved it to \($0.to)." }
        let reason = outcome.cutoff < min(wanted, now) ? ", because a new grant needs the longest budget window" : ""
        let rest = "Files that were in use since \(Moment(milliseconds: outcome.cutoff).text) stay in place\(reason)."
        try session.output.lines((moves.isEmpty ? ["There is nothing to archive."] : moves) + [rest])
        return .done
    }
}

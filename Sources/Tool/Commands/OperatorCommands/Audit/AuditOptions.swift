// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import AuditLog
import AuditReader
import CommandKit
import GatewayAccess
import Members
import Operations
import Protocol
import Quorum
import Rules
import Session
import VerifiedLog

/// The files of an audit log, and the enclaves that may have written them.
struct AuditOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp(
            "Each gateway's AUDIT_FILE, or the folder of a signer's copy. List an instance's older files first. "
                + "(default: fetch the fleet's logs)",
            valueName: "file"),
        completion: .file())
    var files: [String] = []

    @Option(
        help: ArgumentHelp("Also read this archive, or a signer's copy. Can be repeated.", valueName: "folder"),
        completion: .directory)
    var archive: [String] = []

    @OptionGroup var own: QuorumOptions
    @OptionGroup var accepted: AttestationOptions
    @OptionGroup var gateway: GatewayOptions

    /// What a command needs of the logs. Times are in milliseconds since 1970.
    struct Scope {
        /// Files that end before this time may be missing.
        var since: Int64?
        /// Files that end before this time needn't be fetched, unless they connect an archive with the rest.
        var fetchesSince: Int64 = 0
        var period: PeriodSelection?
        var receipts: [Receipt] = []
        var follows = false
        var checksAllCopies = false
    }

    var companions: LogCompanions { LogCompanions(ofFiles: files, archives: archive) }

    func manifests(in session: CommandSession) async throws -> LogManifests {
        let address = files.isEmpty ? try gateway.address(in: session) : nil
        return try await own.logManifests(beside: companions, at: address, in: session)
    }

    /// Checks each line, and passes it on.
    ///
    /// - Parameter take: also gets the entries of checkpoints, as ``AuditLine/archived``, before all others.
    func read(
        _ scope: Scope, in session: CommandSession, _ take: (AuditLine) throws -> Void
    ) async throws -> (check: AuditCheck, gaps: LogGaps) {
        try await read(
            scope, with: RunAttestation(under: manifests(in: session), accepted, in: session), in: session, take)
    }

    /// The same for a command that needs the attestation too.
    func read(
        _ scope: Scope, with attestation: RunAttestation, in session: CommandSession,
        _ take: (AuditLine) throws -> Void
    ) async throws -> (check: AuditCheck, gaps: LogGaps) {
        var history = LogHistory(
            AuditLogReader(attestation, expecting: scope.receipts, period: scope.period), since: scope.since)
        // A pattern such as audit.jsonl* also names the folder of the copies, and the checkpoint.
        let named = files.filter { !$0.hasSuffix(".copies") && !$0.hasSuffix(LogCheckpoint.suffix) }
        let folders = archive + named.filter(MemberFiles.isDirectory)
        for report in try folders.compactMap({ try LogCopyReport(of: $0) }) {
            session.output.remark("Note: \(report.sentence)")
        }
        guard !files.isEmpty else {
            let gaps = try await GatewayClient.withClients(of: [gateway.address(in: session)], in: session) {
                let logs = try await GatewayLogs(since: archive.isEmpty ? max(0, scope.fetchesSince) : 0, at: $0[0])
                try await history.readCheckpoints(of: logs, take)
                try await history.read(archives: archive, take)
                try await history.read(logs, checksAllCopies: scope.checksAllCopies, take)
                return try await history.finish(take)
            }
            return (history.reader.check, gaps)
        }
        let logs = named.filter { !MemberFiles.isDirectory($0) }
        for path in logs { try await history.readCheckpoint(beside: path, take) }
        try await history.read(archives: folders, take)
        for (index, path) in logs.enumerated() {
            try await history.read(file: path, follows: scope.follows && index == logs.count - 1, take)
        }
        let gaps = try await history.finish(take)
        return (history.reader.check, gaps)
    }
}

extension LogGaps {
    /// A report says each of these.
    var marks: [String] {
        let beginning = start.sentence.map { ["START: \($0) \(LogStart.wayOut)"] } ?? []
        return beginning + all.map { "INCOMPLETE: \($0)" }
    }

    /// An instance that gave no log may return with entries that no copy has.
    func requireAllInstances() throws(CommandFailure) {
        guard let first = missing.first else { return }
        throw .failed(first, hint: "Start that instance. If it is gone for good, remove it from PEERS.")
    }
}

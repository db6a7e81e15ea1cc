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

/// The files of an audit log, and the enclaves that may have written them.
struct AuditOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp(
            "Each gateway's AUDIT_FILE. List an instance's older files first. (default: fetch the fleet's logs)",
            valueName: "file"),
        completion: .file())
    var files: [String] = []

    @OptionGroup var own: QuorumOptions
    @OptionGroup var accepted: AttestationOptions
    @OptionGroup var gateway: GatewayOptions

    /// Checks each line, and passes it on.
    func read(
        expecting receipts: [Receipt] = [], follows: Bool = false, period: PeriodSelection? = nil,
        checksAllCopies: Bool = false, in session: CommandSession, _ take: (AuditLine) throws -> Void
    ) async throws -> (check: AuditCheck, gaps: LogGaps) {
        let manifests = try await own.manifests(in: session)
        guard !manifests.isEmpty else { throw QuorumOptions.missing }
        var reader = AuditLogReader(
            try RunAttestation(under: manifests, accepted, in: session), expecting: receipts, period: period)
        guard !files.isEmpty else {
            let gaps = try await GatewayClient.withClients(of: [gateway.address(in: session)], in: session) {
                try await reader.read(from: $0[0], checksAllCopies: checksAllCopies, take)
            }
            return (reader.check, gaps)
        }
        // A pattern such as audit.jsonl* also names the folder of the copies.
        for (index, path) in files.enumerated() where !path.hasSuffix(".copies") {
            try await reader.read(file: path, follows: follows && index == files.count - 1, take)
        }
        return (reader.check, LogGaps())
    }
}

extension LogGaps {
    /// A report says each of these.
    var marks: [String] { all.map { "INCOMPLETE: \($0)" } }

    /// An instance that gave no log may return with entries that no copy has.
    func requireAllInstances() throws(CommandFailure) {
        guard let first = missing.first else { return }
        throw .failed(first, hint: "Start that instance. If it is gone for good, remove it from PEERS.")
    }
}

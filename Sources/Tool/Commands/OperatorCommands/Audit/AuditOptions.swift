// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import AuditLog
import AuditReader
import CommandKit
import Members
import Operations
import Protocol
import Quorum
import Rules
import Session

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
        expecting receipts: [Receipt] = [], follows: Bool = false, period: PeriodSelection? = nil,
        in session: CommandSession, _ take: (AuditLine) throws -> Void
    ) async throws -> AuditCheck {
        let manifests = try own.manifests(in: session)
        guard !manifests.isEmpty else { throw QuorumOptions.missing }
        var reader = AuditLogReader(
            try RunAttestation(under: manifests, accepted, in: session), expecting: receipts, period: period)
        for (index, path) in files.enumerated() {
            try await reader.read(file: path, follows: follows && index == files.count - 1, take)
        }
        return reader.check
    }
}

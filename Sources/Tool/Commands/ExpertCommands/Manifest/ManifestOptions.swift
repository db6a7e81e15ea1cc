// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Quorum
import QuotedText
import Session

/// The argument for the file of a manifest.
struct ManifestArgument: ParsableArguments {
    @Argument(help: ArgumentHelp("The manifest, or - for standard input.", valueName: "file"), completion: .file())
    var file: String

    /// Catches unexpected arguments: the parser would repeat them in its error, and they may be secrets.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Specify one manifest, or - for standard input.")
        }
    }
}

/// The option for approvals in separate files, the same on every command.
struct ApprovalOptions: ParsableArguments {
    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("Add approvals from files (each a QuorumOS Approval, as JSON).", valueName: "file"),
        completion: .file()
    )
    var approval: [String] = []

    /// The manifest with the approvals from its own file and the other files, without duplicates.
    func joined(with offered: OfferedManifest, in session: CommandSession) throws(CommandFailure) -> ManifestEnvelope {
        var envelope = offered.envelope
        for name in approval {
            let added = try read(name, in: session)
            if !envelope.manifestSetApprovals.contains(added) { envelope.manifestSetApprovals.append(added) }
        }
        return envelope
    }

    private func read(_ name: String, in session: CommandSession) throws(CommandFailure) -> Approval {
        let bytes = try MemberFiles.read(name, "approval", in: session)
        do {
            return try Approval.decode(bytes)
        } catch {
            throw .failed("\(name.quoted) is not an approval: \(error.words).")
        }
    }
}

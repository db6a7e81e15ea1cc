// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Session

/// `renclave manifest show`
struct ManifestShowCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show everything in a manifest.",
        discussion: """
            Names and arguments are in quotation marks, and misleading characters in them are shown as escapes. Keys \
            are shown as fingerprints (SHA-256): compare them with what their owners tell you.
            """
    )

    @OptionGroup var manifest: ManifestArgument

    @OptionGroup var ownCopy: OwnCopyOptions

    @Flag(
        help: """
            Print one JSON object: version, manifest_hash, namespace, quorum_key_fingerprint, manifest_set, share_set, \
            enclave, pivot, patch_set, resolvers, recovery_key_fingerprint, approvals.
            """
    )
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([manifest.file] + ownCopy.files)
        let offered = try OfferedManifest.read(manifest.file, in: session)
        if json {
            try session.output.json(ManifestSummary.json(of: offered).line)
        } else {
            try session.output.lines(ManifestPage(offered).lines)
        }
        try ownCopy.check(offered, asked: ownCopy.readRequest(in: session), in: session)
        return .done
    }
}

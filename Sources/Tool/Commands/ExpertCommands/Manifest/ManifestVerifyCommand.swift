// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave manifest verify`
struct ManifestVerifyCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Check the approvals of a manifest.",
        discussion: """
            Checks each approval, and then the full set under two rules: QuorumOS rejects all approvals if one is \
            invalid, while renclave ignores invalid approvals but requires valid member sets. The exit status is 0 if \
            the manifest is approved under renclave's rule, and 1 otherwise.
            """
    )

    @OptionGroup var manifest: ManifestArgument

    @OptionGroup var approvals: ApprovalOptions

    @Flag(
        help: """
            Print one JSON object: manifest_hash, approved, valid_approvals, threshold, approvals, flaw, quorum_os.
            """
    )
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([manifest.file] + approvals.approval)
        let offered = try OfferedManifest.read(manifest.file, in: session)
        let verdict = ManifestVerdict(try approvals.joined(with: offered, in: session))
        if json {
            try session.output.json(verdict.json.line)
        } else {
            try session.output.lines(verdict.lines)
        }
        return verdict.isApproved ? .done : .failed
    }
}

extension ManifestVerdict {
    /// For a person.
    var lines: [String] {
        var rows = LabelledLines()
        rows.add("Manifest", Hex.encode(manifest.hash()))
        rows.add("Namespace", "\(manifest.namespace.name.quoted), nonce \(manifest.namespace.nonce)")
        rows.add("Approvals", approvals.first?.line ?? "none")
        for verdict in approvals.dropFirst() { rows.addBelow(verdict.line) }
        rows.add("Valid", "\(validCount) (\(manifest.manifestSet.threshold) required)")
        rows.add("Sets", flaw.map { "INVALID: \($0.words(in: manifest))" } ?? "valid")
        rows.add("QuorumOS", quorumOSRefusal.map { "refuses it: \($0.quorumOSName) (\($0.words))" } ?? "accepts it")
        rows.add("Approved", isApproved ? "yes" : "NO")
        return rows.lines
    }
}

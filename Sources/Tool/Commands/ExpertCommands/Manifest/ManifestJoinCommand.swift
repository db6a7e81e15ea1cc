// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Quorum
import Session
import TextFormats

/// `renclave manifest join`
struct ManifestJoinCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Combine a manifest and its approvals into one envelope for booting.",
        discussion: """
            Prints the envelope in QuorumOS format. The command rejects an invalid approval, because it would cause \
            QuorumOS to reject the whole envelope.
            """
    )

    @OptionGroup var manifest: ManifestArgument

    @OptionGroup var approvals: ApprovalOptions

    @OptionGroup var target: OutputOptions

    @Flag(help: "Print one JSON object: manifest_hash, valid_approvals, threshold, output, manifest_envelope.")
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([manifest.file] + approvals.approval, writing: [target.output])
        try target.checkFree()
        let offered = try OfferedManifest.read(manifest.file, toApprove: true, in: session)
        let envelope = try approvals.joined(with: offered, in: session)
        let verdict = ManifestVerdict(envelope)
        if let bad = verdict.approvals.first(where: { $0.flaw != nil }) {
            throw CommandFailure.failed(
                "Can't add an approval: \(bad.line).",
                hint: "Leave out that approval, or replace it with a valid one.")
        }
        let stored = envelope.encoded()
        let path = try target.write(stored, telling: session.output)
        let text = String(decoding: stored, as: UTF8.self)
        if json {
            let hash = JSONValue.hex(offered.hash).line
            try session.output.json(
                #"{"manifest_hash":\#(hash),"valid_approvals":\#(verdict.validCount),"#
                    + #""threshold":\#(envelope.manifest.manifestSet.threshold),"#
                    + #""output":\#((path.map { .string($0) } ?? JSONValue.null).line),"manifest_envelope":\#(text)}"#
            )
        } else if path == nil {
            try session.output.json(text)
        }
        session.output.remark("\(verdict.validCount) of \(envelope.manifest.manifestSet.threshold) approvals")
        return .done
    }
}

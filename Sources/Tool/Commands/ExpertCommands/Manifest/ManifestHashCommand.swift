// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Session
import TextFormats

/// `renclave manifest hash`
struct ManifestHashCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "hash",
        abstract: "Print the manifest hash that approvals sign.",
        discussion: "The hash has 64 hexadecimal digits. Approvals in an envelope don't affect it."
    )

    @OptionGroup var manifest: ManifestArgument

    @Flag(help: "Print one JSON object: manifest_hash.")
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let hash = try OfferedManifest.read(manifest.file, in: session).hash
        if json {
            try session.output.json(#"{"manifest_hash":"\#(Hex.encode(hash))"}"#)
        } else {
            try session.output.lines([Hex.encode(hash)])
        }
        return .done
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Session
import Signer
import TextFormats

/// `renclave payments backup`
struct PaymentsBackupCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Copy a signer's journal, also while the signer runs.",
        discussion: """
            The copy is checked, and marked as a backup. A signer that starts from it signs nothing until you run \
            renclave payments recover.
            """,
        examples: ["renclave payments backup payments-backup.sqlite --force"])

    @Argument(help: ArgumentHelp("Where to write the copy.", valueName: "file"), completion: .file())
    var file: String

    @Option(
        help: ArgumentHelp("The folder or URL of the journal. (default: a signer's)", valueName: "place"),
        completion: .directory)
    var state: String?

    @Flag(help: "Replace the file if it exists.")
    var force = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        guard let location = try JournalOptions.location(named: state, in: session) else {
            throw CommandFailure.misuse("Name the journal's folder with --state.")
        }
        let journal = try JournalReader(at: location)
        guard force || !MemberFiles.exists(file) else {
            throw CommandFailure.failed("The file \(file.quoted) exists.", hint: "Add --force to replace it.")
        }
        let count = try journal.backUp(to: file)
        try session.output.lines(["Copied \(count) \(count == 1 ? "payment" : "payments") to \(file.quoted)."])
        return .done
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import PaymentJournal
import QuotedText
import Session
import Signer
import TextFormats

/// `renclave payments backup`
struct PaymentsBackupCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Back up a signer's journal, even while the signer is running.",
        discussion: """
            The copy is verified and marked as a backup. A signer that starts from a backup first catches up from \
            the audit log.
            """,
        examples: ["renclave payments backup payments-backup.sqlite --force"])

    @Argument(help: ArgumentHelp("Where to write the copy.", valueName: "file"), completion: .file())
    var file: String

    @Option(
        help: ArgumentHelp(
            "The journal's directory or URL. (default: the signer's default location)", valueName: "place"),
        completion: .directory)
    var state: String?

    @Flag(help: "Replace an earlier backup. Any other file with that name is renamed.")
    var force = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        guard let location = try JournalOptions.location(named: state, in: session) else {
            throw CommandFailure.misuse("Specify the journal's directory with --state.")
        }
        let journal = try JournalReader(at: location)
        guard force || !MemberFiles.exists(file) else {
            throw CommandFailure.failed("The file \(file.quoted) already exists.", hint: "Add --force to replace it.")
        }
        let (copy, count) = try journal.backUp(to: file)
        if force, ExistingFile(at: file, isOwn: JournalReader.isJournal) == .ownOutput {
            try copy.publish(replacing: true)
        } else {
            try FileBatch.publish(copy, force: force, remarkingOn: session.output)
        }
        try session.output.lines(["Copied \(count) \(count == 1 ? "payment" : "payments") to \(file.quoted)."])
        return .done
    }
}

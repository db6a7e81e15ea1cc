// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import PaymentJournal
import Session
import Signer
import Timing

/// `renclave payments move`
struct PaymentsMoveCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "move", abstract: "Move a signer's journal from its directory to PostgreSQL.",
        discussion: """
            Stop the signer first. The command compares every row of the copy with the original. It leaves the file \
            in place, but marks its directory as moved, so that no signer or command uses it by mistake.
            """,
        examples: ["renclave payments move --to postgresql://signer@db.internal/payments"])

    @Option(help: ArgumentHelp("The destination database, which must not already contain a journal.", valueName: "url"))
    var to: String

    @Option(
        help: ArgumentHelp("The journal's directory. (default: the signer's default location)", valueName: "directory"),
        completion: .directory)
    var state: String?

    func run(in session: CommandSession) async throws -> CommandStatus {
        guard let url = PostgresURL(to) else { throw CommandFailure.misuse("--to \(PostgresURL.rule).") }
        guard let location = try JournalOptions.location(named: state, in: session) else {
            throw CommandFailure.misuse("Specify the journal's directory with --state.")
        }
        let count = try JournalReader(at: location, allowsUnfinishedMove: true).move(to: url, clock: SystemClock())
        try session.output.lines(["Moved and verified \(count) \(count == 1 ? "payment" : "payments")."])
        session.output.remark("Now start the signer with the database's URL in RENCLAVE_SIGNER_STATE.")
        return .done
    }
}

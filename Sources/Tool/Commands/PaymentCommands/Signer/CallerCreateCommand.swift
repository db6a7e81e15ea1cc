// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Session
import TextFormats

/// `renclave caller create`
struct CallerCreateCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "create", abstract: "Create a caller key in NAME.pem.",
        discussion: """
            Run this on the machine where the calling program runs. It prints the entry to add to "callers" in the \
            rules.
            """,
        examples: ["renclave caller create payouts"])

    @Argument(help: "The caller's name in the rules.")
    var name: String

    func validate() throws {
        guard name.isPlainName else { throw ValidationError("The name must have \(String.plainNameRule).") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let path = "\(name).pem"
        guard !MemberFiles.exists(path) else {
            throw CommandFailure.failed(
                "\(path) already exists. Nothing was written.", hint: "Choose a different name for the new key.")
        }
        try session.output.json(CommandFailure.explaining { try CallerKey.create(name, in: session).entry() }.line)
        session.output.remark("The secret key is in \(path). Add the line above to \"callers\" in the rules.")
        return .done
    }
}

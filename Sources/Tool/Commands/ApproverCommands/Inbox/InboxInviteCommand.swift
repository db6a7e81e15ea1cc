// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Console
import Contract
import GatewayAPI
import Operations
import Session

/// `renclave inbox invite`
struct InboxInviteCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "invite", abstract: "Print the link and QR code with which a person sets up a passkey.",
        discussion: """
            The gateway needs the same address in CONSOLE_URL. On a server, use renclave server invite --console \
            instead.
            """)

    @Argument(help: "The person's name, as the rules will have it.")
    var name: String

    @Option(help: ArgumentHelp("Where the console is hosted.", valueName: "url"))
    var console: String

    @Option(
        help: ArgumentHelp(
            "The gateway's API_TOKENS_FILE, if it has one. The link then has a new token.", valueName: "file"),
        completion: .file())
    var tokens: String?

    func validate() throws {
        _ = try ConsoleInvitation(name, console: console)
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let invitation = try ConsoleInvitation(name, console: console)
        let token = try tokens.map { try TokenList.create(invitation.tokenName, .approver, inFile: $0, in: session) }
        try invitation.show(token: token, on: session.output)
        if token == nil { session.output.remark("The link has no token. If the gateway needs one, add --tokens FILE.") }
        return .done
    }
}

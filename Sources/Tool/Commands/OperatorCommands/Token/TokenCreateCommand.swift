// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import Operations
import Primitives
import SecretMemory
import Session
import TextFormats

/// `renclave token create`
struct TokenCreateCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "create", abstract: "Create a token, and add its hash to a gateway's token file.",
        discussion: "Prints the token, which isn't stored anywhere. To revoke it, delete its line from the file.",
        examples: ["renclave token create prometheus --role monitor --file tokens"])

    @Argument(help: "Who the token is for. This name appears in the gateway's log.")
    var name: String

    @Option(help: "The token's role, which determines what it may call.")
    var role: Role

    @Option(help: ArgumentHelp("The gateway's API_TOKENS_FILE.", valueName: "file"), completion: .file())
    var file: String

    func validate() throws {
        guard name.isPlainName else { throw ValidationError("The name must have \(String.plainNameRule).") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try session.output.lines([TokenList.create(name, role, inFile: file, in: session)])
        return .done
    }
}

extension Role: ExpressibleByArgument {}

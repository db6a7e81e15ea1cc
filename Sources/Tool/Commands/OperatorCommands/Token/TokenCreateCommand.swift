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
        commandName: "create", abstract: "Create a token, and add its hash to a gateway's file of tokens.",
        discussion: "It prints the token, which is stored nowhere. To revoke it, delete its line in the file.",
        examples: ["renclave token create prometheus --role monitor --file tokens"])

    @Argument(help: "Who gets the token. The gateway's log shows this name.")
    var name: String

    @Option(help: "What the token may call.")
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

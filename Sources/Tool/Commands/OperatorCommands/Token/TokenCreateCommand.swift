// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import Operations
import Primitives
import QuotedText
import SecretMemory
import ServerCredentials
import Session
import TextFormats

/// `renclave token create`
struct TokenCreateCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "create", abstract: "Create a token, and add its hash to a gateway's or signer's token file.",
        discussion: "Prints the token, which isn't stored anywhere. To revoke it, delete its line from the file.",
        examples: [
            "renclave token create prometheus --role monitor --file tokens",
            "renclave token create backend --role pay --file signer.tokens",
        ])

    @Argument(help: "Who the token is for. This name appears in the gateway's log.")
    var name: String

    @Option(help: "The token's role, which determines what it may call. A signer has pay, read and repair.")
    var role: TokenRole

    @Option(
        help: ArgumentHelp("The gateway's API_TOKENS_FILE, or the signer's --tokens.", valueName: "file"),
        completion: .file())
    var file: String

    func validate() throws {
        guard name.isPlainName else { throw ValidationError("The name must have \(String.plainNameRule).") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try requireSameKindOfFile(in: session)
        try session.output.lines([TokenList.create(name, role, inFile: file, in: session)])
        if role.isForSigner { session.output.remark("If the signer is running, reload it with SIGHUP.") }
        return .done
    }

    /// A signer doesn't start with a gateway's role in its file, nor a gateway with a signer's.
    private func requireSameKindOfFile(in session: CommandSession) throws(CommandFailure) {
        guard MemberFiles.exists(file) else { return }
        let text = TokenList(try MemberFiles.readText(file, "token file", in: session)).text
        guard let known = TokensFile<TokenRole>(Array(text.utf8)).holders.first?.role,
            known.isForSigner != role.isForSigner
        else { return }
        let roles = TokenRole.allCases.filter { $0.isForSigner == known.isForSigner }.map(\.rawValue)
        let owner = known.isForSigner ? "signer" : "gateway"
        throw .misuse(
            "\(file.quoted) is the token file of a \(owner), which has no \(role.rawValue) role.",
            hint: "Use another file, or one of these roles: \(roles.joined(separator: ", ")).")
    }
}

extension Role: ExpressibleByArgument {}

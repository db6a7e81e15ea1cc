// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import ServerCredentials
import Session
import TextFormats

/// `renclave token list`
struct TokenListCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List a gateway's or signer's token holders and their roles.",
        discussion: """
            Tokens and hashes are never printed. The exit status is 1 if any line in the file is invalid. The example \
            shows the token file's path on a server.
            """,
        examples: ["sudo renclave token list --file /var/lib/renclave/tokens"])

    @Option(
        help: ArgumentHelp("The gateway's API_TOKENS_FILE, or the signer's --tokens.", valueName: "file"),
        completion: .file())
    var file: String

    @Flag(help: "Print one JSON object: tokens, each with name and role.")
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        // A token may be in the place of the file's name, or in an invalid line. So neither is repeated.
        let text = try MemberFiles.readText(file, "token file", isNamed: false, in: session)
        let read = TokensFile<TokenRole>(Array(text.utf8))
        let (holders, invalidLines) = (read.holders, read.invalidLines)
        if json {
            let tokens = holders.map {
                JSONValue.fields(["name": .string($0.name), "role": .string($0.role.rawValue)])
            }
            try session.output.json(JSONValue.fields(["tokens": .array(tokens)]).line)
        } else if holders.isEmpty {
            session.output.remark("The file doesn't contain any tokens. To add one, see: renclave token create --help")
        } else {
            var table = LabelledLines()
            table.add("NAME", "ROLE")
            for holder in holders { table.add(holder.name, holder.role.rawValue) }
            try session.output.lines(table.lines)
        }
        guard let first = invalidLines.first else { return .done }
        let more = invalidLines.count > 1 ? " Invalid lines: \(invalidLines.count)." : ""
        throw CommandFailure.failed(
            "Line \(first) of the token file is invalid and grants no access.\(more)",
            hint: "Each line must contain a name, a role and the SHA-256 of a unique token.")
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import Glibc
import Primitives
import SecretMemory
import TextFormats

/// `renclave caller create`
struct CallerCreateCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "create", abstract: "Create the key of a caller, in NAME.pem.",
        discussion: "Run it where the calling program runs. It prints the entry for \"callers\" in the rules.",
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
                "\(path) already exists. Nothing was written.", hint: "Give a new key a new name.")
        }
        try session.output.json(CommandFailure.explaining { try CallerKey.create(name, in: session).entry() }.line)
        session.output.remark("The secret key is in \(path). Add the line above to \"callers\" in the rules.")
        return .done
    }
}

/// `renclave token create`
struct TokenCreateCommand: MemberCommand {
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

extension TokenList {
    /// Creates a token, and adds its hash to a gateway's file.
    static func create(_ name: String, _ role: Role, inFile file: String, in session: CommandSession) throws -> String {
        var added = TokenList()
        let token = try added.create(name, role)
        let before = MemberFiles.exists(file) ? try MemberFiles.read(file, "file of tokens", in: session) : []
        guard !TokenList(before).has(name) else {
            throw CommandFailure.failed(
                "\(file) already has a token for \(name).", hint: "Delete its line to revoke it, or use another name.")
        }
        let gap = before.last ?? 0x0A == 0x0A ? "" : "\n"
        let line = gap + added.text
        // Appending keeps the file's owner, and works in a container that has the file mounted. Both texts are copied
        // for the calls.
        let descriptor = unsafe open(file, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o644)
        guard descriptor >= 0, unsafe write(descriptor, line, line.utf8.count) == line.utf8.count,
            close(descriptor) == 0
        else {
            throw CommandFailure.system("\(file) cannot be written", errno)
        }
        return token
    }
}

extension Role: ExpressibleByArgument {}

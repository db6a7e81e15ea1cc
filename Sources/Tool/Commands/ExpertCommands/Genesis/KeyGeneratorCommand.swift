// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
package import CommandKit
import Members
import Protocol
import Quorum
import QuotedText
import SecretMemory
package import Session
import TextFormats

/// `genesis_key_generator`: creates the members of a trial quorum and the request for its genesis.
package struct KeyGeneratorCommand: ToolCommand {
    /// The name and the help page.
    package static let configuration = CommandConfiguration(
        commandName: "genesis_key_generator",
        abstract: "Create member keys and a genesis request for a quorum.",
        discussion: """
            Every member approves manifests and gets a share. All keys are created in one place, so use this for \
            trials and tests only. In a real quorum, each member creates their own key with renclave key generate, and \
            no one sees the keys of two members.

            Exit status: 0 success, 1 failed, 2 wrong usage.
            """,
        version: Version.product
    )

    @Option(parsing: .unconditional, help: ArgumentHelp("The number of members, 2 to 255.", valueName: "count"))
    var memberCount: Int

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("The number of members required, from 2 up to the member count.", valueName: "count"))
    var threshold: Int

    @Option(help: ArgumentHelp("Where to write the request.", valueName: "file"), completion: .file())
    var output: String

    @Option(
        help: ArgumentHelp(
            "Where to write the secret keys. (default: the name of --output, with .keys instead of .json)",
            valueName: "dir"
        ),
        completion: .directory
    )
    var keysDir: String?

    @OptionGroup var content: GenesisRequestOptions

    @OptionGroup var writing: NewSecretOptions

    @Flag(help: "Print one JSON object: request_file, keys_directory, members.")
    var json = false

    /// Catches unexpected arguments: the parser would repeat them in its error, and they may be secrets.
    @Argument(help: .hidden) var misplaced: [String] = []

    /// Creates the command without values, which the parser sets.
    package init() {}

    /// Checks the options.
    package func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Secrets are never accepted as arguments.")
        }
        guard (2...CheckedMembers.most).contains(memberCount) else {
            throw ValidationError("--member-count must be between 2 and \(CheckedMembers.most).")
        }
        guard (2...memberCount).contains(threshold) else {
            throw ValidationError("--threshold must be between 2 and \(memberCount), the number of members.")
        }
        guard KeyName("\(content.aliasPrefix)\(memberCount)") != nil else {
            throw ValidationError("Each alias (--alias-prefix followed by a number) \(KeyName.rule).")
        }
    }

    /// Parses one command line of this tool, and runs it.
    ///
    /// - Parameter arguments: What follows the program's name; a leading `--`, which `swift run` may leave there, is
    ///   dropped.
    package static func run(commandLine arguments: [String], in session: CommandSession) async -> CommandStatus {
        await run(arguments.first == "--" ? Array(arguments.dropFirst()) : arguments, in: session)
    }

    package func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([content.drKey, writing.passphraseFile], writing: writtenPaths)
        try writing.demandTerminal(in: session)
        for path in writtenPaths { try writing.demandRoom(for: path) }
        let recoveryKey = try content.recoveryKey(in: session)
        let passphrase = try writing.passphrase(in: session)
        let members = try GeneratedMembers(count: memberCount, prefix: content.aliasPrefix, directory: directory)
        let request = try content.request(of: members.set(threshold: threshold), recoveryKey: recoveryKey)
        let batch = FileBatch(force: writing.force, remarkingOn: session.output)
        try batch.makeDirectory(directory)
        for member in members.all {
            try KeyFile.text(of: member.pair, passphrase: passphrase).withBytes { text throws(CommandFailure) in
                try batch.stage(text, for: member.path, mode: 0o600)
            }
        }
        // Last, so that a request never exists without its keys.
        try batch.stage(request.span, for: output, mode: 0o644)
        try batch.publish()
        try say(members, to: session.output)
        return .done
    }

    private var directory: String {
        if let keysDir { return keysDir }
        return (output.hasSuffix(".json") ? String(output.dropLast(5)) : output) + ".keys"
    }

    /// The paths of the request and all keys.
    private var writtenPaths: [String] {
        let places = GeneratedMembers.places(
            count: memberCount, prefix: content.aliasPrefix, directory: directory)
        return [output] + places.map(\.path)
    }

    private func say(_ members: GeneratedMembers, to screen: CommandOutput) throws(OutputError) {
        guard !json else {
            let list = members.all.map { member in
                JSONValue.fields([
                    "alias": .string(member.alias),
                    "secret_file": .string(member.path),
                    "fingerprint": .hex(member.pair.publicKey.fingerprint),
                ])
            }
            return try screen.json(
                JSONValue.fields([
                    "request_file": .string(output), "keys_directory": .string(directory), "members": .array(list),
                ]).line
            )
        }
        var rows = LabelledLines()
        rows.add("Request", output)
        rows.add("Quorum", "\(threshold) of \(memberCount)")
        rows.add("Secret keys", "\(directory), one file for each member")
        let next =
            "renclave boot genesis --request \(output.shellWord) --keys \(directory.shellWord) --insecure-development "
            + "--output ceremony"
        try screen.lines(rows.lines + ["", "Next, for a trial:", "  \(next)"])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Quorum
import Session
import TextFormats

/// `renclave key generate`
struct KeyGenerateCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "generate",
        abstract: "Create a member's key pair.",
        discussion: """
            Writes NAME.secret, which only you can read, and NAME.pub, which you can give to anyone. The secret key is \
            never displayed. The command asks for a passphrase, so a script needs --passphrase-file or \
            --no-passphrase. A secret file with a passphrase uses renclave's own format, and is useless without that \
            passphrase. QuorumOS can read all other key files.
            """
    )

    @Argument(help: "The base name for the files, usually the member's alias: 1 to 64 bytes, with no slashes or dots.")
    var name: String

    @Option(
        help: ArgumentHelp(
            "Write to this directory, creating it if needed. (default: the current directory)", valueName: "dir"),
        completion: .directory
    )
    var directory: String?

    @OptionGroup var writing: NewSecretOptions

    @Flag(help: "Save the secret key without a passphrase.")
    var noPassphrase = false

    @Flag(help: "Print one JSON object: secret_file, public_key_file, public_key, fingerprint.")
    var json = false

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Secrets are never accepted as arguments.")
        }
        guard KeyName(name) != nil else { throw ValidationError("The name \(KeyName.rule).") }
        try writing.validate(refusingPassphrase: noPassphrase)
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let prefix = directory.map { $0.hasSuffix("/") ? $0 : $0 + "/" } ?? ""
        let (secretPath, publicPath) = ("\(prefix)\(name).secret", "\(prefix)\(name).pub")
        try MemberFiles.demandOneStandardInput([writing.passphraseFile], writing: [secretPath, publicPath])
        try writing.demandTerminal(in: session)
        try writing.demandRoom(for: secretPath)
        try writing.demandRoom(for: publicPath)
        let passphrase = try NewSecretOptions.memberPassphrase(
            file: writing.passphraseFile, isRefused: noPassphrase, in: session)
        let batch = FileBatch(force: writing.force, remarkingOn: session.output)
        if let directory { try batch.makeDirectory(directory) }
        let key = try batch.publishNewKey(secretPath: secretPath, publicPath: publicPath, passphrase: passphrase)
        try say(key, secretPath: secretPath, publicPath: publicPath, to: session.output)
        return .done
    }

    private func say(
        _ key: QuorumPublicKey,
        secretPath: String,
        publicPath: String,
        to output: CommandOutput
    ) throws(OutputError) {
        let fingerprint = Hex.encode(key.fingerprint)
        guard !json else {
            return try output.json(
                JSONValue.fields([
                    "secret_file": .string(secretPath),
                    "public_key_file": .string(publicPath),
                    "public_key": .hex(key.bytes),
                    "fingerprint": .string(fingerprint),
                ]).line
            )
        }
        var rows = LabelledLines()
        rows.add("Secret key", secretPath)
        rows.add("Public key", publicPath)
        rows.add("Fingerprint", fingerprint)
        try output.lines(rows.lines)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import SecretMemory
import Session

/// `renclave key passphrase`
struct KeyPassphraseCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "passphrase",
        abstract: "Set, change or remove the passphrase of a secret key.",
        discussion: """
            The file is replaced atomically. Copies of the old file still use the old passphrase, so destroy them.
            """
    )

    @Argument(help: "The secret key.", completion: .file())
    var file: String

    @Option(
        help: ArgumentHelp("Read the current passphrase from a file.", valueName: "file"), completion: .file())
    var passphraseFile: String?

    @Option(
        help: ArgumentHelp("Read the new passphrase from a file, or - for standard input.", valueName: "file"),
        completion: .file())
    var newPassphraseFile: String?

    @Flag(help: "Remove the passphrase.")
    var remove = false

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Secrets are never accepted as arguments.")
        }
        guard !MemberFiles.isStandardInput(file) else {
            throw ValidationError(
                """
                The secret key can't be read from standard input, because this command replaces its file. Specify \
                a file.
                """)
        }
        guard newPassphraseFile == nil || !remove else {
            throw ValidationError("Use either --new-passphrase-file or --remove, not both.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([passphraseFile, newPassphraseFile])
        guard remove || newPassphraseFile != nil || session.input.isTerminal else {
            throw CommandFailure.misuse(
                "Can't ask for a new passphrase without a terminal.", hint: "Add --new-passphrase-file, or --remove.")
        }
        let pair = try KeyFile.readSeed(file, passphraseFile: passphraseFile, in: session)
        let passphrase = try NewSecretOptions.memberPassphrase(
            file: newPassphraseFile, isRefused: remove, in: session)
        try KeyFile.text(of: pair, passphrase: passphrase).withBytes { text throws(CommandFailure) in
            try StagedFile(text, for: file, mode: 0o600).publish(replacing: true)
        }
        session.output.remark(
            remove ? "The secret key no longer has a passphrase." : "The secret key now uses the new passphrase.")
        return .done
    }
}

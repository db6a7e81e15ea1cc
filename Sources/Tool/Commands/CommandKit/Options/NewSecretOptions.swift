// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import Members
import QuotedText
package import SecretMemory
package import Session

/// How a command writes the secrets that it creates. All such commands have the same options.
package struct NewSecretOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Encrypt new secret keys with the passphrase in a file, or - for standard input.", valueName: "file"
        ),
        completion: .file()
    )
    package var passphraseFile: String?

    @Flag(help: "Ask for a passphrase, twice, without showing it.")
    package var passphrasePrompt = false

    @Flag(help: "Write even if the file exists. The existing file is kept under another name.")
    package var force = false

    /// Refuses options that are invalid, or that contradict each other.
    package func validate() throws {
        guard passphraseFile == nil || !passphrasePrompt else {
            throw ValidationError("Use either --passphrase-file or --passphrase-prompt, not both.")
        }
    }

    /// Refuses a passphrase beside a command's `--no-passphrase`.
    package func validate(refusingPassphrase isRefused: Bool) throws {
        guard !isRefused || passphraseFile == nil && !passphrasePrompt else {
            throw ValidationError("--no-passphrase can't be combined with --passphrase-file or --passphrase-prompt.")
        }
    }

    /// Fails early if a passphrase must be asked for but there is no terminal.
    package func demandTerminal(in session: CommandSession) throws(CommandFailure) {
        if passphrasePrompt { try NewPassphrase.demandTerminal(in: session) }
    }

    /// The passphrase for key files, if one is requested.
    package func passphrase(in session: CommandSession) throws(CommandFailure) -> SecretBytes? {
        try Self.passphrase(file: passphraseFile, prompt: passphrasePrompt, in: session)
    }

    /// The passphrase for a key that a member saves. Without a file, it needs a terminal, unless it's refused.
    package static func memberPassphrase(
        file: String?, isRefused: Bool, in session: CommandSession
    ) throws(CommandFailure) -> SecretBytes? {
        guard !isRefused else { return nil }
        guard file != nil || session.input.isTerminal else {
            throw .misuse(
                "Can't ask for the new key's passphrase without a terminal. No key was created.",
                hint: "Add --passphrase-file FILE, or --no-passphrase if you don't want one.")
        }
        return try passphrase(file: file, prompt: true, in: session)
    }

    private static func passphrase(
        file: String?, prompt: Bool, in session: CommandSession
    ) throws(CommandFailure) -> SecretBytes? {
        guard let text = try NewPassphrase.read(file: file, prompt: prompt, in: session) else { return nil }
        do {
            return try text.withBytes { text throws(SecretInputError) in try KeyPassphrase.spelling(text) }
        } catch {
            throw error.failure(of: "The passphrase")
        }
    }

    /// Refuses an existing file that may not be replaced.
    package func demandRoom(for path: String) throws(CommandFailure) {
        try Self.demandRoom(for: path, force: force)
    }

    /// Refuses an existing file that may not be replaced, before the command asks for or writes anything.
    package static func demandRoom(for path: String, force: Bool) throws(CommandFailure) {
        if MemberFiles.isStandardInput(path) {
            throw .misuse("Specify a file to write to. This command cannot write to standard output (-).")
        }
        if MemberFiles.isDirectory(path) {
            throw .failed("\(path.quoted) is a directory. Nothing was written. Specify a file name instead.")
        }
        if !force, MemberFiles.exists(path) { throw .alreadyThere(path) }
        try MemberFiles.demandReplaceable(path)
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Quorum
import SecretMemory
import Session
import TextFormats

/// `renclave key show`
struct KeyShowCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show a key's public key and fingerprint.",
        discussion: """
            The file can contain a secret key or a public key. For a secret key, only the public half is shown. The \
            fingerprint is the SHA-256 hash of the public key's 130 bytes.
            """
    )

    @Argument(
        help: "The key file, or - for standard input. (default: the key that renclave join created)",
        completion: .file())
    var file: String?

    @Option(
        help: ArgumentHelp("Read the passphrase of the secret key from a file.", valueName: "file"),
        completion: .file()
    )
    var passphraseFile: String?

    @Flag(help: "Print one JSON object: public_key, fingerprint, encryption_point, signing_point.")
    var json = false

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Specify one file, or - for standard input. Secrets are never accepted as arguments.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([file, passphraseFile])
        let key = try publicKey(from: file ?? joinedKeyFile(in: session), in: session)
        let (encryption, signing) = (Hex.encode(key.encryptionPoint), Hex.encode(key.signingPoint))
        let (all, fingerprint) = (Hex.encode(key.bytes), Hex.encode(key.fingerprint))
        if json {
            try session.output.json(
                JSONValue.fields([
                    "public_key": .string(all),
                    "fingerprint": .string(fingerprint),
                    "encryption_point": .string(encryption),
                    "signing_point": .string(signing),
                ]).line
            )
        } else {
            var rows = LabelledLines()
            rows.add("Public key", all)
            rows.add("Fingerprint", fingerprint)
            rows.add("Encryption point", encryption)
            rows.add("Signing point", signing)
            try session.output.lines(rows.lines)
        }
        return .done
    }

    /// The public half, so that no passphrase is needed.
    private func joinedKeyFile(in session: CommandSession) throws(CommandFailure) -> String {
        let files = (try? MemberKeyring(in: session).publicKeyFiles()) ?? []
        guard let only = files.first else {
            throw .misuse(
                "This machine has no key created by renclave join.", hint: "Specify a key file: renclave key show FILE")
        }
        guard files.count == 1 else {
            throw .misuse(
                "This machine has more than one key created by renclave join.",
                hint: "Add one of these files to the command: \(files.sorted().joined(separator: " "))")
        }
        return only
    }

    private func publicKey(from file: String, in session: CommandSession) throws(CommandFailure) -> QuorumPublicKey {
        let text = try MemberFiles.readSecret(file, "key", warning: false, in: session)
        if let onToken = try text.withBytes(TokenKeyFile.read) { return onToken.publicKey }
        let isPublic = text.withBytes { PublicKeyFile.isOne($0) }
        guard isPublic else {
            let pair = try KeyFile.seed(in: text, passphraseFile: passphraseFile, in: session)
            MemberFiles.warnIfOpenToOthers(file, "secret key", in: session)
            return pair.publicKey
        }
        return try text.withBytes { text throws(CommandFailure) in try PublicKeyFile.key(in: text, "public key") }
    }
}

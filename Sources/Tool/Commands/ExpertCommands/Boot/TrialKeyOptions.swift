// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Quorum
import QuotedText
import Session

/// The options for the members' keys of a trial, the same on every command.
struct TrialKeyOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            """
            Continue until the enclave has the key, using the members' secret keys (ALIAS.secret) in this directory. \
            For trials only.
            """,
            valueName: "directory"
        ),
        completion: .directory
    )
    var keys: String?

    @Option(
        help: ArgumentHelp("Read the passphrase for all keys from a file.", valueName: "file"),
        completion: .file()
    )
    var passphraseFile: String?

    @OptionGroup var accepted: AttestationOptions

    @Flag(help: "Seal shares to a key that is not attested. For experiments only.")
    var insecureDevelopment = false

    /// The options for the keys, for a hint that repeats the command.
    var words: String {
        (keys.map { " --keys \($0.shellWord)" } ?? "") + (insecureDevelopment ? " --insecure-development" : "")
    }

    /// All files that are read besides the keys.
    var files: [String?] { [passphraseFile] + accepted.files }

    func validate() throws {
        guard !insecureDevelopment || !accepted.isGiven else {
            throw ValidationError(
                "--insecure-development skips verification, so it can't be used with --root or --policy.")
        }
        guard keys != nil || passphraseFile == nil else {
            throw ValidationError("--passphrase-file requires --keys.")
        }
    }

    /// The keys of as many members as are needed; nil without --keys.
    func read(for members: CheckedMembers, in session: CommandSession) throws(CommandFailure) -> [OwnKey]? {
        guard let keys else { return nil }
        guard insecureDevelopment || accepted.isGiven else {
            throw .failed(
                "The ephemeral key hasn't been verified by an attestation document, so a share sealed to it "
                    + "could be read by anyone.",
                hint: "Add --root or --policy to verify the key. For experiments with throwaway keys, add "
                    + "--insecure-development."
            )
        }
        return try OwnKey.forTrial(from: keys, for: members, passphraseFile: passphraseFile, in: session)
    }
}

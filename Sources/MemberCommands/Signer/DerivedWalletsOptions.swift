// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Protocol

/// The derived wallets of a command that runs unattended, and the passphrase of all its wallets.
struct DerivedWalletsOptions: ParsableArguments {
    @Option(
        name: .customLong("type"),
        help: ArgumentHelp("The type of derived wallets: once for all, or once for each --data.", valueName: "text"))
    var seedTypes: [String] = []

    @Option(name: .customLong("data"), help: ArgumentHelp("Which wallet of this type.", valueName: "text"))
    var seedData: [String] = []

    @Option(help: ArgumentHelp("Bits of entropy of derived wallets. (default: 256)", valueName: "bits"))
    var strength: SeedStrength?

    @Option(
        help: ArgumentHelp("Read the BIP39 passphrase from a file. The gateway sees it.", valueName: "file"),
        completion: .file())
    var passphraseFile: String?

    private var names: [(type: String, data: String)] {
        seedData.enumerated().map { (seedTypes[seedTypes.count == 1 ? 0 : $0], $1) }
    }

    func validate() throws {
        guard seedTypes.count == seedData.count || seedTypes.count == 1 && !seedData.isEmpty,
            strength == nil || !seedData.isEmpty
        else { throw ValidationError("A derived wallet needs --data, and --type once for all or once for each.") }
        for name in names { try WalletOptions.validate(type: name.type, data: name.data) }
    }

    /// The sealed wallets in these files, then the derived ones.
    func read(after files: [String], in session: CommandSession) throws(CommandFailure) -> [WalletSource] {
        var passphrase: RedactedText?
        if let secret = try NewPassphrase.read(file: passphraseFile, prompt: false, in: session) {
            passphrase = RedactedText(secret)
        }
        let sealed = try files.map { path throws(CommandFailure) in
            let file = try WalletFile(path, in: session)
            return WalletSource(sealed: file.sealed, passphrase: passphrase, expected: file.identifier)
        }
        return sealed
            + names.map {
                WalletSource(seedType: $0.type, seedData: $0.data, strength: strength, passphrase: passphrase)
            }
    }
}

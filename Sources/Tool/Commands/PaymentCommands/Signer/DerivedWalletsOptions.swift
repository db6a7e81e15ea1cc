// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Protocol

/// The derived wallets of a command that runs unattended, and the passphrase of all its wallets.
struct DerivedWalletsOptions: ParsableArguments {
    @Option(
        name: .customLong("type"),
        help: ArgumentHelp(
            "The derived wallet type. Pass it once for all wallets, or once for each --data.", valueName: "text"))
    var seedTypes: [String] = []

    @Option(
        name: .customLong("data"),
        help: ArgumentHelp("The seed data that identifies the derived wallet.", valueName: "text"))
    var typedData: [String] = []

    @Option(name: .customLong("data-base64"), help: EncodedSeedData.help)
    var encodedData: [EncodedSeedData] = []

    @Option(help: ArgumentHelp("Bits of entropy of derived wallets. (default: 256)", valueName: "bits"))
    var strength: SeedStrength?

    @Option(
        help: ArgumentHelp("Read the BIP39 passphrase from a file. The gateway sees it.", valueName: "file"),
        completion: .file())
    var passphraseFile: String?

    var seedData: [String] { typedData + encodedData.map(\.text) }

    private var names: [(type: String, data: String)] {
        seedData.enumerated().map { (seedTypes[seedTypes.count == 1 ? 0 : $0], $1) }
    }

    func validate() throws {
        // The order of the wallets matters, and the parser doesn't keep it between two options.
        guard typedData.isEmpty || encodedData.isEmpty else {
            throw ValidationError("Use either --data or --data-base64 for all wallets.")
        }
        guard seedTypes.count == seedData.count || seedTypes.count == 1 && !seedData.isEmpty,
            strength == nil || !seedData.isEmpty
        else {
            throw ValidationError(
                "Derived wallets require --data and --type. Pass --type once for all wallets, or once for each --data.")
        }
        for name in names { try WalletOptions.validate(type: name.type, data: name.data) }
    }

    /// The wallets with these files or names, then the derived ones.
    func read(
        after words: [String], through access: WalletClientOptions, in session: CommandSession
    ) async throws -> [WalletSource] {
        var passphrase: RedactedText?
        if let secret = try NewPassphrase.read(file: passphraseFile, prompt: false, in: session) {
            passphrase = RedactedText(secret)
        }
        var wallets = try await access.wallets(words, in: session)
        wallets += names.map { WalletSource(seedType: $0.type, seedData: $0.data, strength: strength) }
        for place in wallets.indices { try wallets[place].add(passphrase: passphrase) }
        return wallets
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import Primitives
package import Protocol
import Quorum
import QuotedText
package import Session
import TextFormats
import Wallets

/// The file of a sealed wallet: the answer that created it, or only its text.
package struct WalletFile {
    package let sealed: String
    /// The id of the wallet, with the passphrase that it was created with.
    package let identifier: [UInt8]?

    package init(_ path: String, in session: CommandSession) throws(CommandFailure) {
        if !MemberFiles.isStandardInput(path), MemberFiles.isMissing(path) { throw Self.missing(path) }
        let bytes = try MemberFiles.read(path, "wallet", isNamed: false, in: session)
        let json = try? JSONValue(parsing: bytes)
        sealed = (try? json?.member("wallet")?.text()) ?? String(decoding: bytes.withoutLayout, as: UTF8.self)
        // A phrase or a key that was named by mistake must not reach the gateway.
        guard WalletSeal.isSealed(sealed) else {
            throw .failed(
                "This file is not a sealed wallet.",
                hint: "Create one with renclave wallet new or renclave wallet import.")
        }
        do {
            identifier = try json?.member("wallet_id")?.hexBytes(count: SHA256.byteCount)
        } catch {
            throw .failed("The wallet_id in this file is damaged.", hint: "Use your backup of the file.")
        }
    }

    /// Repeats the word only if it's clearly a wallet's name, because it may be a misplaced secret.
    private static func missing(_ path: String) -> CommandFailure {
        let suffix = ".wallet"
        let named = "No wallet file is named \(path.quoted)."
        if MemberFiles.exists(path + suffix) { return .failed(named, hint: "Did you mean \((path + suffix).quoted)?") }
        return .failed(
            path.hasSuffix(suffix) ? named : "No wallet file has this name.",
            hint: "Specify the path of the file that you got when you created or imported the wallet.")
    }
}

/// Which wallet a command uses: a sealed one, or one that is derived from the quorum key.
package struct WalletNameOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp("A sealed wallet file, or a wallet's name in the rules.", valueName: "wallet"),
        completion: .file())
    package var file: String?

    @Option(
        name: .customLong("type"), help: ArgumentHelp("Use a derived wallet of this type instead.", valueName: "text"))
    var seedTypes: [String] = []

    @Option(
        name: .customLong("data"),
        help: ArgumentHelp("The seed data that identifies the derived wallet.", valueName: "text"))
    var typedData: [String] = []

    @Option(name: .customLong("data-base64"), help: EncodedSeedData.help)
    var encodedData: [EncodedSeedData] = []

    @Option(help: ArgumentHelp("Bits of entropy of a derived wallet. (default: 256)", valueName: "bits"))
    package var strength: SeedStrength?

    private var allSeedData: [String] { typedData + encodedData.map(\.text) }

    /// The value of `--type`.
    package var seedType: String? { seedTypes.first }
    /// The value of `--data` or `--data-base64`.
    package var seedData: String? { allSeedData.first }

    /// Refuses options that are invalid, or that contradict each other.
    package func validate() throws {
        try seedTypes.requireOneValue(of: "--type")
        try allSeedData.requireOneValue(of: "--data")
        let isDerived = seedType != nil && seedData != nil
        let describesNoSeed = seedType == nil && seedData == nil && strength == nil
        guard describesNoSeed || isDerived && file == nil else { throw Self.noWallet }
        if let seedType, let seedData { try WalletOptions.validate(type: seedType, data: seedData) }
    }

    /// Refuses a command line that names no wallet.
    package func requireWallet() throws {
        guard file != nil || seedType != nil else { throw Self.noWallet }
    }

    private static var noWallet: ValidationError {
        ValidationError("Specify a wallet file or name, or a derived wallet with --type and --data.")
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Intent
import Networks
import Primitives
import Protocol
import Quorum
import RuleAnalysis
import Rules
import SecretMemory
import Session
import TextFormats
import Wallets

/// A wallet with its passphrase.
struct WalletSourceOptions: ParsableArguments {
    @OptionGroup var name: WalletNameOptions

    @Option(
        help: ArgumentHelp(
            #"Refuse a wallet with a different ID; "any" allows any passphrase. (default: the ID in the wallet file)"#,
            valueName: "hex"))
    var walletId: String?

    @OptionGroup var passphrase: WalletPassphraseOptions

    private static let anyWallet = "any"

    var files: [String?] { [name.file, passphrase.passphraseFile] }

    func validate() throws {
        try name.requireWallet()
        guard walletId.map({ $0 == Self.anyWallet || Hex.decode($0)?.count == SHA256.byteCount }) ?? true else {
            throw ValidationError("--wallet-id must be 64 hexadecimal digits, or any.")
        }
    }

    /// - Parameter access: finds a name in the rules.
    func read(through access: WalletClientOptions, in session: CommandSession) async throws -> WalletSource {
        var source = WalletSource(seedType: name.seedType, seedData: name.seedData, strength: name.strength)
        if let word = name.file { source = try await access.wallets([word], in: session)[0] }
        if let walletId { source.expected = walletId == Self.anyWallet ? nil : Hex.decode(walletId) }
        try source.add(passphrase: passphrase.read(in: session))
        return source
    }
}

extension WalletClientOptions {
    /// The wallets that the words of a command line stand for. A file wins over a name in the rules.
    func wallets(_ words: [String], in session: CommandSession) async throws -> [WalletSource] {
        var rules: SigningRules?
        var wallets: [WalletSource] = []
        for word in words {
            guard Self.isName(word) else {
                let file = try WalletFile(word, in: session)
                wallets.append(WalletSource(sealed: file.sealed, expected: file.identifier))
                continue
            }
            let known = if let rules { rules } else { try await rulesForName(in: session) }
            rules = known
            guard let wallet = known.wallet(named: word) else { throw Self.unknownName(in: known) }
            wallets.append(wallet)
        }
        return wallets
    }

    private static func isName(_ word: String) -> Bool {
        let isFile = MemberFiles.isStandardInput(word) || MemberFiles.exists(word) && !MemberFiles.isDirectory(word)
        return !isFile && Names.KnownWallet.isName(word)
    }

    private func rulesForName(in session: CommandSession) async throws -> SigningRules {
        do {
            return try await rulesInForce(in: session)
        } catch {
            session.output.remark(
                "Note: No wallet file has this name, so the command tried to look it up in the rules.")
            throw error
        }
    }

    /// It does not repeat the word, which may be a secret in the wrong place.
    private static func unknownName(in rules: SigningRules) -> CommandFailure {
        let names = rules.names.wallets.map(\.name)
        let listed = names.prefix(20).joined(separator: ", ") + (names.count > 20 ? ", and more" : "")
        return .failed(
            "There is no such wallet file, and no wallet has this name in version \(rules.version) of the rules.",
            hint: names.isEmpty
                ? "Specify a wallet file. The rules have no named wallets." : "The wallets in the rules are: \(listed)."
        )
    }
}

/// The BIP39 passphrase of a wallet.
struct WalletPassphraseOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("Read the wallet's BIP39 passphrase from a file. The gateway sees it.", valueName: "file"),
        completion: .file())
    var passphraseFile: String?

    @Flag(help: "Prompt for the BIP39 passphrase, without showing it.")
    var passphrasePrompt = false

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a word of a phrase.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Secrets are never accepted as arguments.")
        }
    }

    func read(in session: CommandSession) throws(CommandFailure) -> RedactedText? {
        guard let secret = try NewPassphrase.read(file: passphraseFile, prompt: passphrasePrompt, in: session) else {
            return nil
        }
        return RedactedText(secret)
    }
}

/// Which key of a wallet a command uses.
struct ChainOptions: ParsableArguments {
    @Option(
        name: .customLong("chain"),
        help: ArgumentHelp(
            "The chain. All EVM chains have the same keys. (default: an imported key's chain)", valueName: "chain"))
    var named: ChainWord?

    @Option(
        name: .customLong("path"),
        help: ArgumentHelp(
            "The derivation path, such as m/44h/60h/0h/0/7. (default: the chain's first address)", valueName: "path"))
    var pathText: String?

    private var chain: Network? { named?.network }

    /// Refuses to sign for another EVM chain than the one that `--chain` names.
    func requireNamedChain(in intent: Intent) throws(CommandFailure) {
        guard let named, let stated = intent.chainID else { return }
        let own = ChainWord(intent.network, chainID: stated)
        guard !own.agrees(with: named) else { return }
        throw .failed(
            "This request is for \(own), but --chain is \(named). Nothing was signed.",
            hint: "Correct the request's chain ID, or change --chain.")
    }

    func path() throws(CommandFailure) -> DerivationPath? {
        try CommandFailure.explaining { try pathText.map { try DerivationPath($0) } }
    }

    /// The chain of a command. An imported key has only one, and no path.
    func network(for wallet: WalletSource) throws(CommandFailure) -> Network {
        guard let own = wallet.networkOfKey else {
            guard let chain else { throw .misuse("Specify the chain with --chain, such as --chain ethereum.") }
            return chain
        }
        guard chain == nil || chain == own else {
            throw .failed(
                "This key was imported for \(own.name), and can't be used on another chain.", hint: "Omit --chain.")
        }
        guard pathText == nil else { throw .failed("An imported key has no derivation paths.", hint: "Omit --path.") }
        return own
    }
}

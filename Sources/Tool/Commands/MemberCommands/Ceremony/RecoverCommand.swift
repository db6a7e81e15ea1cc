// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Intent
import KeyImport
import Members
import Protocol
import Quorum
import Rules
import SecretMemory
import SeedWords
import Session
import TextFormats
import Wallets

/// `renclave recover`
struct RecoverCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Recover a wallet's phrase or key from the members' keys, without an enclave.",
        discussion: """
            Use this command if you can no longer start any enclave. The required number of members meet at one \
            offline machine with their secret keys, or the owner of the recovery key runs it alone. The quorum key \
            stays in locked memory. If you don't trust the machine, destroy its disk afterwards.

            Specify a sealed wallet's file, or a derived wallet. A derived wallet is determined by its type, data and \
            strength: any difference, even a capital letter, produces a different wallet. A wallet's passphrase is not \
            part of its phrase.

            If a wallet's file is lost, specify the wallet's name, and use --rules to pass any copy of the rules that \
            includes it.
            """
    )

    @Argument(help: "The quorum file.", completion: .file())
    var file: String

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("Use these members' secret keys, or the recovery key.", valueName: "file"),
        completion: .file())
    var key: [String]

    @OptionGroup var wallet: WalletNameOptions

    @Option(help: ArgumentHelp("Find the wallet by its name in these rules.", valueName: "file"), completion: .file())
    var rules: String?

    @Option(
        help: ArgumentHelp(
            "Use this language's word list for a derived phrase. (default: english)", valueName: "language"))
    var language: SeedLanguage?

    @Option(help: ArgumentHelp("Read the passphrase for all keys from a file.", valueName: "file"), completion: .file())
    var passphraseFile: String?

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Keys can only be read from files, with --key.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([file, wallet.file, passphraseFile] + key)
        let quorum = try QuorumFile.read(file, in: session)
        let source = try source(under: quorum, in: session)
        let keys = try key.map { (name) throws(CommandFailure) in
            try KeyFile.read(name, passphraseFile: passphraseFile, in: session)
        }
        let pair = try quorum.quorumKey(from: keys)
        let namespace = quorum.genesis.manifest.manifest.namespace.name
        if let sealed = source.sealed, WalletSeal.network(ofKey: sealed) != nil {
            guard language == nil else { throw CommandFailure.misuse("--language doesn't apply to an imported key.") }
            let key = try CommandFailure.explaining {
                try WalletSeal(pair, namespaceName: namespace).openKey(sealed, memory: .guarded)
            }
            let plain = try PlainKey.checking(key)
            guard source.expected == nil || source.expected == plain.names.identifier else {
                throw CommandFailure.otherID
            }
            try plain.give(json: false, to: session.output)
            return .done
        }
        let phrase = try CommandFailure.explaining {
            let recovery = try PhraseRecovery(pair, namespace: namespace)
            guard let sealed = source.sealed else {
                return try recovery.phrase(of: source, in: language ?? .english, session.output)
            }
            return try recovery.phrase(of: sealed, source: source, in: language, session.output)
        }
        session.output.remark("Anyone who sees these words can spend the wallet's funds:")
        try session.output.lines([phrase])
        return .done
    }

    private func source(under quorum: QuorumFile, in session: CommandSession) throws(CommandFailure) -> WalletSource {
        if let rules { return try named(in: RulesFile(rules, in: session).rules, under: quorum) }
        guard let path = wallet.file else {
            return WalletSource(seedType: wallet.seedType, seedData: wallet.seedData, strength: wallet.strength)
        }
        guard MemberFiles.exists(path) || !Names.KnownWallet.isName(path) || path == "-" else {
            throw .failed(
                "There is no wallet file with this name.", hint: "To look up a wallet by name, add --rules FILE.")
        }
        let file = try WalletFile(path, in: session)
        return WalletSource(sealed: file.sealed, expected: file.identifier)
    }

    /// The rules may have ended, and need no approvals: a changed sealed text does not open.
    private func named(in rules: SigningRules, under quorum: QuorumFile) throws(CommandFailure) -> WalletSource {
        let manifest = quorum.genesis.manifest
        try CommandFailure.explaining {
            try rules.require(quorumKey: manifest.quorumKey.fingerprint, namespace: manifest.manifest.namespace.name)
        }
        guard let source = wallet.file.flatMap(rules.wallet(named:)) else {
            let names = rules.names.wallets.map(\.name)
            throw .failed(
                "These rules have no wallet with this name.",
                hint: names.isEmpty ? nil : "Available wallets: \(names.joined(separator: ", "))")
        }
        return source
    }
}

extension CommandFailure {
    fileprivate static let otherID = Self.failed(
        "The sealed wallet doesn't match its wallet_id.", hint: "The file has been modified. Use another copy.")
}

/// Gives the phrases of wallets, as an enclave with this quorum key does.
private struct PhraseRecovery {
    private let pair: QuorumKeyPair
    private let namespace: String
    private let arena: SecretArena
    private let library = WordlistLibrary()

    init(_ pair: QuorumKeyPair, namespace: String) throws {
        self.pair = pair
        self.namespace = namespace
        arena = try SecretArena()
    }

    func phrase(of derived: WalletSource, in language: SeedLanguage, _ output: CommandOutput) throws -> String {
        let seeds = try SeedDerivation(from: pair, namespaceName: namespace)
        let mnemonic = try Mnemonic(strength: derived.strength ?? .bits256, arena: arena) {
            secret throws(EnclaveError) in
            secret.withMutableBytes {
                seeds.derive(type: derived.seedType ?? "", data: derived.seedData ?? "", into: &$0)
            }
        }
        if language != .english {
            output.remark("Note: Each language produces a different wallet. The enclave signs with the English phrase.")
        }
        return try text(of: mnemonic, in: language)
    }

    func phrase(
        of sealed: String, source: WalletSource, in wanted: SeedLanguage?, _ output: CommandOutput
    ) throws -> String {
        try WalletSeal(pair, namespaceName: namespace).open(sealed, memory: .arena(arena)) { entropy, facts in
            guard wanted == nil || wanted == facts.language else {
                throw CommandFailure.failed(
                    """
                    This wallet's phrase is in \(facts.language.rawValue). Any other language would produce a \
                    different wallet.
                    """,
                    hint: "Leave out --language.")
            }
            guard let strength = SeedStrength(rawValue: UInt16(8 * entropy.count)) else {
                throw EnclaveError(.internalFailure)
            }
            let mnemonic = try Mnemonic(strength: strength, arena: arena) { secret throws(EnclaveError) in
                secret.withMutableBytes { $0.copy(entropy, at: 0) }
            }
            let words = try mnemonic.phrase(in: library[facts.language], separator: [0x20], arena: arena)
            let plain = try WalletNames(phrase: words, passphrase: [], arena: arena)
            if let identifier = source.expected, identifier != plain.identifier {
                // A wallet with a name has no passphrase.
                guard source.name == nil else { throw CommandFailure.otherID }
                output.remark("This wallet also needs its passphrase. The words alone open a different wallet.")
            }
            return try text(of: mnemonic, in: facts.language)
        }
    }

    private func text(of mnemonic: borrowing Mnemonic, in language: SeedLanguage) throws -> String {
        let list = library[language]
        return try mnemonic.phrase(in: list, separator: list.separator, arena: arena).withBytes { text in
            String(decoding: text.indices.map { text[$0] }, as: UTF8.self)
        }
    }
}

extension QuorumFile {
    /// Opens the quorum key with the recovery key, or with the shares of enough members.
    fileprivate func quorumKey(from keys: [MemberKey]) throws(CommandFailure) -> QuorumKeyPair {
        let damaged = CommandFailure.failed(
            "These keys can't decrypt the quorum key.", hint: "The file may be damaged. Use another member's copy.")
        let pair: QuorumKeyPair
        do {
            if let recoveryKey = genesis.recoveryKey, let wrapped = genesis.record.wrappedQuorumKey,
                let owner = keys.first(where: { $0.publicKey.bytes == recoveryKey })
            {
                let seed = try owner.open(wrapped) { _ in damaged }
                pair = try seed.withBytes { seed throws(QuorumError) in
                    try QuorumKeyPair(seed: seed)
                }
            } else {
                pair = try combineShares(of: keys)
            }
        } catch let failure as CommandFailure {
            throw failure
        } catch {
            throw damaged
        }
        guard pair.publicKey == genesis.manifest.quorumKey else {
            throw .failed(
                "These keys decrypt a quorum key that doesn't match the one in the quorum file. Do not use this file.")
        }
        return pair
    }
}

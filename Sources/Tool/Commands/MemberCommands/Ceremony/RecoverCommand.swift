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
        abstract: "Get the phrase or the key of a wallet from the members' keys, without any enclave.",
        discussion: """
            For the case that no enclave can be started any more. As many members as are needed meet at one machine \
            without a network, with their secret keys; or the owner of the recovery key comes alone. The quorum key \
            stays in locked memory. Destroy the machine's disk afterwards if you do not trust it.

            Name the file of a sealed wallet, or a derived wallet. Type, data and strength decide which one that is: \
            any difference, even a capital letter, gives another one. A wallet's passphrase is not part of its phrase.

            If a wallet's file is lost, give its name, and with --rules any copy of the rules that names it.
            """
    )

    @Argument(help: "The quorum file.", completion: .file())
    var file: String

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("The members' secret keys, or the recovery key.", valueName: "file"), completion: .file())
    var key: [String]

    @OptionGroup var wallet: WalletNameOptions

    @Option(help: ArgumentHelp("Find the wallet by its name in these rules.", valueName: "file"), completion: .file())
    var rules: String?

    @Option(
        help: ArgumentHelp("The word list of a derived phrase. (default: english)", valueName: "language"))
    var language: SeedLanguage?

    @Option(help: ArgumentHelp("Read the passphrase of all keys from a file.", valueName: "file"), completion: .file())
    var passphraseFile: String?

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("There is an unexpected argument. Keys are read from files.")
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
            guard language == nil else { throw CommandFailure.misuse("An imported key has no --language.") }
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
        session.output.remark("Anyone who reads these words can take the wallet:")
        try session.output.lines([phrase])
        return .done
    }

    private func source(under quorum: QuorumFile, in session: CommandSession) throws(CommandFailure) -> WalletSource {
        if let rules { return try named(in: RulesFile(rules, in: session).rules, under: quorum) }
        guard let path = wallet.file else {
            return WalletSource(seedType: wallet.seedType, seedData: wallet.seedData, strength: wallet.strength)
        }
        guard MemberFiles.exists(path) || !Names.KnownWallet.isName(path) || path == "-" else {
            throw .failed("There is no file with this name.", hint: "For a wallet's name, add --rules FILE.")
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
                hint: names.isEmpty ? nil : "They have: \(names.joined(separator: ", "))")
        }
        return source
    }
}

extension CommandFailure {
    fileprivate static let otherID = Self.failed(
        "The sealed wallet is another one than its wallet_id says.", hint: "The file was changed. Use another copy.")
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
            output.remark("Note: Each language gives another wallet. The enclave signs with the English phrase.")
        }
        return try text(of: mnemonic, in: language)
    }

    func phrase(
        of sealed: String, source: WalletSource, in wanted: SeedLanguage?, _ output: CommandOutput
    ) throws -> String {
        try WalletSeal(pair, namespaceName: namespace).open(sealed, memory: .arena(arena)) { entropy, facts in
            guard wanted == nil || wanted == facts.language else {
                throw CommandFailure.failed(
                    "This wallet's phrase is \(facts.language.rawValue). In another language it is another wallet.",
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
                output.remark("This wallet also needs its passphrase. The words alone open another wallet.")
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
            "The keys do not open the quorum key.", hint: "The file may be damaged. Use another member's copy.")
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
                pair = try combined(keys)
            }
        } catch let failure as CommandFailure {
            throw failure
        } catch {
            throw damaged
        }
        guard pair.publicKey == genesis.manifest.quorumKey else {
            throw .failed("The keys open another quorum key than the one in the file. Do not use it.")
        }
        return pair
    }

    private func combined(_ keys: [MemberKey]) throws -> QuorumKeyPair {
        // Keys of members who have left still open the shares of their time.
        let found = splits.reversed().map { split in
            (
                split,
                split.commitments.shares.compactMap { share in
                    keys.first { $0.publicKey.bytes == share.member.publicKey }
                }
            )
        }
        guard let (split, owners) = found.first(where: { $1.count >= $0.commitments.threshold }) else {
            let members = present.manifest.checked.shareSet
            throw CommandFailure.failed(
                "\(found.first?.1.count ?? 0) of the keys belong to members, and \(members.threshold) are needed.",
                hint: genesis.recoveryKey == nil
                    ? "Name the keys of other members too." : "Or use the recovery key alone.")
        }
        var shares = try ShareCollection(capacity: owners.count, shareBytes: ShareCollection.seedShareBytes)
        for owner in owners {
            try split.share(of: owner.publicKey)?.open(with: owner).withBytes { share throws(QuorumError) in
                try shares.append(share)
            }
        }
        return try shares.combined(memory: .guarded).withBytes { seed throws(QuorumError) in
            try QuorumKeyPair(seed: seed)
        }
    }
}

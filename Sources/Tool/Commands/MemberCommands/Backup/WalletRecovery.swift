// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import GatewayAccess
import KeyImport
import Members
import Protocol
import Quorum
import SecretMemory
import SeedWords
import Session
import TextFormats
import Wallets

extension CommandFailure {
    fileprivate static let otherID = Self.failed(
        "The sealed wallet doesn't match its wallet_id.", hint: "The file has been modified. Use another copy.")
}

/// Shows the phrases and keys of wallets, as an enclave with this quorum key would open them.
struct WalletRecovery {
    private let pair: QuorumKeyPair
    private let namespace: String
    private let arena: SecretArena
    private let library = WordlistLibrary()

    init(_ pair: QuorumKeyPair, namespace: String) throws {
        self.pair = pair
        self.namespace = namespace
        arena = try SecretArena()
    }

    func show(_ source: WalletSource, in language: SeedLanguage?, on output: CommandOutput) throws {
        if let sealed = source.sealed, WalletSeal.network(ofKey: sealed) != nil {
            guard language == nil else { throw CommandFailure.misuse("--language doesn't apply to an imported key.") }
            let key = try CommandFailure.explaining {
                try WalletSeal(pair, namespaceName: namespace).openKey(sealed, memory: .guarded)
            }
            let plain = try PlainKey.checking(key)
            guard source.expected == nil || source.expected == plain.names.identifier else {
                throw CommandFailure.otherID
            }
            return try plain.give(json: false, to: output)
        }
        let words = try CommandFailure.explaining {
            guard let sealed = source.sealed else { return try phrase(of: source, in: language ?? .english, output) }
            return try phrase(of: sealed, source: source, in: language, output)
        }
        output.remark("Anyone who sees these words can spend the wallet's funds:")
        try output.lines([words])
    }

    private func phrase(of derived: WalletSource, in language: SeedLanguage, _ output: CommandOutput) throws -> String {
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

    private func phrase(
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
    func quorumKey(from keys: [MemberKey]) throws(CommandFailure) -> QuorumKeyPair {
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

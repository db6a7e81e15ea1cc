// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Primitives
import Protocol
import Quorum
import SecretMemory
import SeedWords
import Wallets

/// What a wallet is made from.
enum WalletSecret {
    case phrase(SeedOrder)
    case key(ImportedKey)
}

/// Turns the source of a call into its secret and its keys. Its functions throw ``RequestError`` and failures of the
/// machine.
struct WalletOpener: Sendable {
    let source: WalletSource
    /// nil only for a plain phrase in development.
    let key: ProvisionedKey?
    /// nil only in development, without a manifest.
    let liveKey: QuorumKeyPair?
    private let enclave: Enclave
    private let name: WalletCache.Name?

    /// - Parameter seals: whether the wallet is sealed afterwards, which needs the quorum key for every source.
    init(_ source: WalletSource, seals: Bool, in enclave: Enclave) throws {
        guard !source.isPlain || !enclave.identity.policy.rules.sealsSeeds else {
            throw RequestError(
                .sealedSeedRequired, "seed_phrase", "is not accepted in production, because the gateway can read it",
                hint: "use renclave wallet import, with a phrase that no gateway has seen")
        }
        (key, liveKey) = try enclave.read { state throws(EnclaveError) in
            if seals || !source.isPlain { try state.machine.admit(.deriveSeed) }
            return (state.holdings.key, state.holdings.bootKeys?.live)
        }
        self.source = source
        self.enclave = enclave
        name = key?.wallets.name(of: source)
    }

    // MARK: Keys

    /// The wallet, if it was used a short while ago.
    func keptWallet() throws -> Wallet? {
        guard let name, let wallet = try key?.wallets.wallet(named: name, memory: .arena(enclave.arena)) else {
            return nil
        }
        return try expected(wallet)
    }

    /// The wallet; only on a worker.
    func wallet(_ scratch: inout SecretBuffer) throws -> Wallet {
        try keptWallet() ?? wallet(of: secret(), &scratch)
    }

    /// The wallet of what ``secret()`` gave; only on a worker.
    func wallet(of secret: WalletSecret, _ scratch: inout SecretBuffer) throws -> Wallet {
        let wallet = try enclave.wallet(of: secret, passphrase: source.passphrase, &scratch)
        if let name { key?.wallets.keep(wallet, as: name) }
        return try expected(wallet)
    }

    /// Every passphrase gives a valid wallet, so only the id shows a wrong one.
    private func expected(_ wallet: Wallet) throws -> Wallet {
        guard let expected = source.expectedID, expected != wallet.names.identifier else { return wallet }
        throw RequestError(
            .badWallet, "wallet_id", "doesn't match this wallet's ID",
            hint: source.passphrase == nil ? "send the wallet's passphrase" : "check the passphrase")
    }

    // MARK: The secret

    /// The wallet's key, or what its phrase is made from.
    func secret() throws -> WalletSecret {
        switch (source.kind, key) {
        case (.fresh, _):
            var entropy = try enclave.arena.lend(source.strength.entropyBytes)
            try enclave.entropy.draw(into: &entropy)
            return .phrase(try entropy.withBytes { try enclave.order(of: $0, source.language ?? .english) })
        case (.derived(let origin), let key?):
            return .phrase(
                SeedOrder(
                    source: .derived(key.seeds, type: origin.type, data: origin.data), strength: source.strength,
                    language: .english))
        case (.sealed(let text, let field), let key?): return try enclave.open(text, field: field, with: key.seal)
        case (.plain(let phrase), _): return .phrase(try read(phrase, source.language, field: "seed_phrase"))
        case (.importedPhrase(let envelope), _): return .phrase(try importedPhrase(envelope))
        case (.importedKey(let envelope), _): return .key(try importedKey(envelope))
        case (_, nil): throw EnclaveError(.internalFailure)
        }
    }

    private func read(_ phrase: LentSecret, _ language: SeedLanguage?, field: String) throws -> SeedOrder {
        var validation = try PhraseValidation(library: enclave.library, arena: enclave.arena)
        guard let language = phrase.withBytes({ try? validation.verdict(on: $0, language: language).language }) else {
            throw RequestError(
                .badPhrase, field, "is not a valid BIP39 phrase", hint: "run renclave seed validate to find out why")
        }
        return try validation.withEntropy { try enclave.order(of: $0, language) }
    }

    /// The envelope holds what an export does: JSON with `seed_phrase`, and perhaps `language`.
    private func importedPhrase(_ envelope: [UInt8]) throws -> SeedOrder {
        let refusal = RequestError(
            .badPhrase, "sealed_phrase", "is not a phrase that was encrypted to this enclave's live key",
            hint: "run renclave wallet import against a single instance, not a load balancer")
        guard let liveKey, envelope.count <= 32_768 else { throw refusal }
        let keys = WalletCalls.source
        do {
            return try liveKey.open(envelope, memory: .guarded).withBytes { text in
                let body = try JSONBody(locked: text, Fields([keys.phrase, keys.language]), .answer)
                guard let phrase = try body.secret(keys.phrase, in: text, arena: enclave.arena) else { throw refusal }
                return try read(phrase, source.language ?? body[keys.language], field: "sealed_phrase")
            }
        } catch let error as QuorumError where !error.isOfTheMachine {
            throw refusal
        } catch let error as RequestError where error.reason != .badPhrase {
            // The reader's words would tell the gateway about the secret text.
            throw refusal
        }
    }

    private func importedKey(_ envelope: [UInt8]) throws -> ImportedKey {
        let refusal = RequestError(
            .badPhrase, "sealed_key",
            "is not an ethereum, tron or solana key that was encrypted to this enclave's live key",
            hint: "run renclave wallet import against a single instance, not a load balancer")
        guard let liveKey, envelope.count <= 4096 else { throw refusal }
        do {
            let text = try liveKey.open(envelope, memory: .guarded)
            guard let key = try text.withBytes({ try KeyText.read($0, memory: .arena(enclave.arena)) }) else {
                throw refusal
            }
            return key
        } catch let error as QuorumError where !error.isOfTheMachine {
            throw refusal
        }
    }
}

extension Enclave {
    /// Opens a sealed phrase or a sealed key.
    func open(_ text: String, field: String, with seal: WalletSeal) throws -> WalletSecret {
        guard WalletSeal.network(ofKey: text) == nil else {
            return .key(try seal.openKey(text, field: field, memory: .arena(arena)))
        }
        return .phrase(try seal.open(text, field: field, memory: .arena(arena)) { try order(of: $0, $1.language) })
    }

    fileprivate func order(of entropy: borrowing Span<UInt8>, _ language: SeedLanguage) throws -> SeedOrder {
        guard let strength = SeedStrength(rawValue: UInt16(8 * entropy.count)) else {
            throw EnclaveError(.internalFailure)
        }
        let copy = LentSecret(try SecretSupply.arena(arena).copy(entropy))
        return SeedOrder(source: .known(copy), strength: strength, language: language)
    }

    /// The keys of a secret without a passphrase. A phrase takes about a millisecond, so only on a worker.
    func wallet(of secret: WalletSecret) throws -> Wallet {
        switch secret {
        case .phrase(let seed): try wallet(ofSeed: SeedStretching.seed(phrase: words(of: seed), arena: arena))
        case .key(let key): try key.secret.withBytes { try Wallet(key: $0, on: key.network, memory: .arena(arena)) }
        }
    }

    /// The same with a passphrase, which only a phrase can have.
    fileprivate func wallet(
        of secret: WalletSecret, passphrase: LentSecret?, _ scratch: inout SecretBuffer
    ) throws -> Wallet {
        guard let passphrase else { return try wallet(of: secret) }
        guard case .phrase(let seed) = secret else { throw RequestError.notForKey("passphrase") }
        let copy = try passphrase.withBytes { try SecretSupply.arena(arena).copy($0) }
        return try wallet(
            ofSeed: SeedStretching.seed(phrase: words(of: seed), passphrase: copy, scratch: &scratch, arena: arena))
    }

    private func words(of seed: SeedOrder) throws -> SecretBytes {
        try mnemonic(seed).phrase(in: library[seed.language], separator: [0x20], arena: arena)
    }

    private func wallet(ofSeed seed: borrowing SecretBytes) throws -> Wallet {
        try seed.withBytes { try Wallet(seed: $0, memory: .arena(arena)) }
    }
}

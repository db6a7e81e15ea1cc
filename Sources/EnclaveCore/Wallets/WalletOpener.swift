// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import Protocol
import Quorum
import SecretMemory
import SeedWords
import Wallets

/// Turns the source of a call into a phrase and its keys. Its functions throw ``RequestError`` and failures of the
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
        try keptWallet() ?? wallet(of: seed(), &scratch)
    }

    /// The wallet of what ``seed()`` gave; only on a worker.
    func wallet(of seed: SeedOrder, _ scratch: inout SecretBuffer) throws -> Wallet {
        let wallet = try enclave.wallet(of: seed, passphrase: source.passphrase, &scratch)
        if let name { key?.wallets.keep(wallet, as: name) }
        return try expected(wallet)
    }

    /// Every passphrase gives a valid wallet, so only the id shows a wrong one.
    private func expected(_ wallet: Wallet) throws -> Wallet {
        guard let expected = source.expectedID, expected != wallet.names.identifier else { return wallet }
        throw RequestError(
            .badWallet, "wallet_id", "is not the id of this wallet",
            hint: source.passphrase == nil ? "send the wallet's passphrase" : "check the passphrase")
    }

    // MARK: The phrase

    /// What the wallet's phrase is made from.
    func seed() throws -> SeedOrder {
        switch (source.phrase, key) {
        case (.fresh, _):
            var entropy = try enclave.arena.lend(source.strength.entropyBytes)
            try enclave.entropy.draw(into: &entropy)
            return try entropy.withBytes { try known($0, source.language ?? .english) }
        case (.derived(let origin), let key?):
            return SeedOrder(
                source: .derived(key.seeds, type: origin.type, data: origin.data), strength: source.strength,
                language: .english)
        case (.sealed(let text, let field), let key?):
            return try key.seal.open(text, field: field, memory: .arena(enclave.arena)) { try known($0, $1.language) }
        case (.plain(let phrase), _): return try read(phrase, source.language, field: "seed_phrase")
        case (.imported(let envelope), _): return try imported(envelope)
        case (_, nil): throw EnclaveError(.internalFailure)
        }
    }

    private func known(_ entropy: borrowing Span<UInt8>, _ language: SeedLanguage) throws -> SeedOrder {
        guard let strength = SeedStrength(rawValue: UInt16(8 * entropy.count)) else {
            throw EnclaveError(.internalFailure)
        }
        let copy = LentSecret(try SecretSupply.arena(enclave.arena).copy(entropy))
        return SeedOrder(source: .known(copy), strength: strength, language: language)
    }

    private func read(_ phrase: LentSecret, _ language: SeedLanguage?, field: String) throws -> SeedOrder {
        var validation = try PhraseValidation(library: enclave.library, arena: enclave.arena)
        guard let language = phrase.withBytes({ try? validation.verdict(on: $0, language: language).language }) else {
            throw RequestError(
                .badPhrase, field, "is not a valid BIP39 phrase", hint: "renclave seed validate says why")
        }
        return try validation.withEntropy { try known($0, language) }
    }

    /// The envelope holds what an export does: JSON with `seed_phrase`, and perhaps `language`.
    private func imported(_ envelope: [UInt8]) throws -> SeedOrder {
        let refusal = RequestError(
            .badPhrase, "sealed_phrase", "is not a phrase that was encrypted to this enclave's live key",
            hint: "run renclave wallet import with the address of one instance, not of a load balancer")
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
}

extension Enclave {
    /// The keys of a phrase; takes about a millisecond, so only on a worker.
    func wallet(of seed: SeedOrder, passphrase: LentSecret?, _ scratch: inout SecretBuffer) throws -> Wallet {
        let memory = SecretSupply.arena(arena)
        let stretched = try SeedStretching.seed(
            phrase: mnemonic(seed).phrase(in: library[seed.language], separator: [0x20], arena: arena),
            passphrase: (passphrase ?? LentSecret(memory.take(0))).withBytes { try memory.copy($0) },
            scratch: &scratch, arena: arena)
        return try stretched.withBytes { try Wallet(seed: $0, memory: memory) }
    }
}

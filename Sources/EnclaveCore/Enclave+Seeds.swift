// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
import Quorum
import SecretMemory
import SeedWords

/// A phrase, its entropy and its seed, in locked memory until they have been sent.
struct GeneratedSeed: ~Copyable {
    let mnemonic: Mnemonic
    let phrase: SecretBytes
    let seed: SecretBytes?
    let language: SeedLanguage

    /// The message that announces the secrets, in the order in which they must follow.
    var result: SeedResult {
        SeedResult(
            strength: mnemonic.strength,
            language: language,
            phrase: SecretField(count: phrase.count),
            entropy: SecretField(count: mnemonic.strength.entropyBytes),
            seed: hasSeed ? SecretField(count: SeedStretching.seedBytes) : nil
        )
    }

    private var hasSeed: Bool {
        switch seed {
        case .some: true
        case .none: false
        }
    }

    /// Lends the BIP39 seed, if there is one.
    func withSeed(_ body: (borrowing Span<UInt8>) -> Void) {
        switch seed {
        case .some(let seed): seed.withBytes(body)
        case .none: break
        }
    }
}

/// What a phrase is made from, and its strength and language.
struct SeedOrder: Sendable {
    enum Source: Sendable {
        case fresh
        case derived(SeedDerivation, type: String, data: String)
        /// The entropy itself.
        case known(LentSecret)
    }

    let source: Source
    let strength: SeedStrength
    let language: SeedLanguage
    /// The passphrase for the BIP39 seed, as a position in the request's frame.
    let passphrase: SecretField?

    init(source: Source, strength: SeedStrength, language: SeedLanguage, passphrase: SecretField? = nil) {
        self.source = source
        self.strength = strength
        self.language = language
        self.passphrase = passphrase
    }

    /// A phrase from fresh entropy.
    init(_ request: GenerateSeedRequest) {
        source = .fresh
        strength = request.strength
        language = request.language
        passphrase = request.passphrase
    }

    /// A phrase derived from a quorum key.
    init(_ request: DeriveSeedRequest, from seeds: SeedDerivation) {
        source = .derived(seeds, type: request.seedType, data: request.seedData)
        strength = request.strength
        language = request.language
        passphrase = request.passphrase
    }
}

extension Enclave {
    /// Checks a request for a random seed.
    ///
    /// - Throws: ``EnclaveError/Code/sealedSeedRequired`` if the rules forbid phrases in plain text.
    func order(_ request: GenerateSeedRequest) throws(EnclaveError) -> SeedOrder {
        guard !identity.policy.rules.sealsSeeds else { throw EnclaveError(.sealedSeedRequired) }
        return SeedOrder(request)
    }

    /// Checks a request for a derived seed.
    ///
    /// - Throws: ``EnclaveError/Code/outOfRange``, ``EnclaveError/Code/wrongState`` if no key is held,
    ///   ``EnclaveError/Code/sealedSeedRequired`` if the rules forbid phrases in plain text.
    func order(_ request: DeriveSeedRequest) throws(EnclaveError) -> SeedOrder {
        let key = try read { state throws(EnclaveError) in
            try state.machine.admit(.deriveSeed)
            // A plain phrase would be an export that no rule has permitted.
            guard !state.holdings.hasHadRules, !state.holdings.isFrozen else { throw EnclaveError(.sealedSeedRequired) }
            return state.holdings.key
        }
        guard !identity.policy.rules.sealsSeeds else { throw EnclaveError(.sealedSeedRequired) }
        guard let key else { throw EnclaveError(.internalFailure) }
        guard Limits.seedTypeBytes.contains(request.seedType.utf8.count) else {
            throw EnclaveError(.outOfRange, field: "seed_type")
        }
        guard Limits.seedDataBytes.contains(request.seedData.utf8.count) else {
            throw EnclaveError(.outOfRange, field: "seed_data")
        }
        return SeedOrder(request, from: key.seeds)
    }

    /// Creates a phrase; takes a few microseconds.
    ///
    /// - Throws: ``EnclaveError/Code/entropyFailed``, ``EnclaveError/Code/outOfSecureMemory``.
    func seed(_ order: SeedOrder) throws(EnclaveError) -> GeneratedSeed {
        let list = library[order.language]
        let mnemonic = try mnemonic(order)
        let phrase = try mnemonic.phrase(in: list, separator: list.separator, arena: arena)
        return GeneratedSeed(mnemonic: mnemonic, phrase: phrase, seed: nil, language: order.language)
    }

    /// Creates a phrase and its BIP39 seed; takes about a millisecond, so only on a worker.
    ///
    /// - Parameters:
    ///   - passphrase: UTF-8 as received. It changes the seed, not the words.
    ///   - scratch: the worker's scratch memory.
    /// - Throws: ``EnclaveError/Code/outOfRange`` for a passphrase that is not UTF-8 or too long, and what
    ///   ``seed(_:)`` throws.
    func seed(
        _ order: SeedOrder,
        passphrase: borrowing SecretBytes,
        scratch: inout SecretBuffer
    ) throws(EnclaveError) -> GeneratedSeed {
        let list = library[order.language]
        let mnemonic = try mnemonic(order)
        // NFKD turns the ideographic space into a plain one; the words are already in NFKD.
        let normalized = try mnemonic.phrase(in: list, separator: [0x20], arena: arena)
        let seed = try SeedStretching.seed(
            phrase: normalized,
            passphrase: passphrase,
            scratch: &scratch,
            arena: arena
        )
        let phrase = try mnemonic.phrase(in: list, separator: list.separator, arena: arena)
        return GeneratedSeed(mnemonic: mnemonic, phrase: phrase, seed: seed, language: order.language)
    }

    /// Validates a phrase.
    ///
    /// - Throws: ``EnclaveError/Code/outOfRange`` for a phrase that is empty or not UTF-8.
    func validateSeed(
        _ request: ValidateSeedRequest,
        phrase: borrowing Span<UInt8>
    ) throws(EnclaveError) -> SeedVerdict {
        var validation = try PhraseValidation(library: library, arena: arena)
        return try validation.verdict(on: phrase, language: request.language)
    }

    func mnemonic(_ order: SeedOrder) throws(EnclaveError) -> Mnemonic {
        try Mnemonic(strength: order.strength, arena: arena) { secret throws(EnclaveError) in
            switch order.source {
            case .fresh:
                do throws(PrimitiveError) {
                    try entropy.draw(into: &secret)
                } catch {
                    throw EnclaveError(lower: error)
                }
            case .derived(let seeds, let type, let data):
                secret.withMutableBytes { seeds.derive(type: type, data: data, into: &$0) }
            case .known(let known):
                known.withBytes { known in secret.withMutableBytes { $0.copy(known, at: 0) } }
            }
        }
    }
}

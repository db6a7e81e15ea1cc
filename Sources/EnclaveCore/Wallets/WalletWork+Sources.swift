// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
import Quorum
import SecretMemory
import SeedWords
import Wallets

extension WalletWork {
    /// What the wallet's phrase is made from.
    func seedOrder() throws -> SeedOrder {
        switch (order.source, key) {
        case (.fresh, _):
            var entropy = try enclave.arena.lend(order.strength.entropyBytes)
            try enclave.entropy.draw(into: &entropy)
            return try entropy.withBytes { try known($0, order.language ?? .english) }
        case (.derived(let origin), let key?):
            return SeedOrder(
                source: .derived(key.seeds, type: origin.type, data: origin.data), strength: order.strength,
                language: .english)
        case (.sealed(let text, let field), let key?):
            return try key.seal.open(text, field: field, memory: .arena(enclave.arena)) { try known($0, $1.language) }
        case (.phrase(let phrase), _): return try read(phrase, order.language, field: "seed_phrase")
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
            throw WalletRefusal(
                .badPhrase, field, "is not a valid BIP39 phrase", hint: "renclave seed validate says why")
        }
        return try validation.withEntropy { try known($0, language) }
    }

    /// The envelope holds what an export does: JSON with `seed_phrase`, and perhaps `language`.
    private func imported(_ envelope: [UInt8]) throws -> SeedOrder {
        let refusal = WalletRefusal(
            .badPhrase, "sealed_phrase", "is not a phrase that was encrypted to this enclave's live key",
            hint: "run renclave wallet import with the address of one instance, not of a load balancer")
        guard let liveKey, envelope.count <= 32_768 else { throw refusal }
        do {
            return try liveKey.open(envelope, memory: .guarded).withBytes { text in
                let body = try ClientBody(text, fields: ["seed_phrase", "language"], passesOver: true)
                guard
                    let phrase = try body.secret(
                        "seed_phrase", atMost: Limits.walletPhraseBytes, in: text, arena: enclave.arena)
                else { throw refusal }
                return try read(phrase, order.language ?? body.language(in: text), field: "sealed_phrase")
            }
        } catch let error as QuorumError where !error.isOfTheMachine {
            throw refusal
        } catch let error as EnclaveError where error.reason == .badBody {
            throw refusal
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Networks
import Primitives
import Protocol
import Quorum
import SecretMemory
import Wallets

/// To whom a phrase goes, and what its encrypted answer says besides.
struct PhraseDelivery: Sendable {
    let recipient: QuorumPublicKey
    /// The word list that the answer names; English if it names none.
    let language: SeedLanguage?
    /// With it, the answer has the BIP39 seed.
    let passphrase: LentSecret?
    let origin: WalletOrigin?
    /// SHA-256 of the client's JSON, which the proof covers.
    let requestDigest: [UInt8]
}

extension SigningPipeline {
    /// Encrypts the phrase or the key of a wallet to a recipient, if that is permitted; only on a worker.
    func export(
        _ secret: WalletSecret, _ delivery: PhraseDelivery, approvals: BroughtApprovals, withoutRules: WithoutRules,
        _ scratch: inout SecretBuffer
    ) throws -> CallOutcome<SealedPhrase> {
        // The phrase also opens the wallet without the passphrase, so that is the one whose export must be permitted.
        let walletID = try enclave.wallet(of: secret).names.identifier
        var operation = WalletOperation(exportTo: delivery.recipient, origin: delivery.origin, walletID: walletID)
        if case .key = secret { operation.use.isImported = true }
        return perform(operation, walletID: walletID, approvals: approvals, withoutRules: withoutRules) {
            (try enclave.seal(secret, delivery, &scratch), nil)
        }
    }

    /// `POST /generate-seed` with a recipient; only on a worker. A derived phrase is an export. A random one belongs to
    /// no one yet, and needs no permission.
    func generateSeed(_ call: SealedSeedCall, _ scratch: inout SecretBuffer) throws -> CallOutcome<SealedPhrase> {
        let origin = call.delivery.origin
        let holdings = try enclave.read { state throws(EnclaveError) in
            try state.machine.admit(.sealSeed)
            if origin != nil { try state.machine.admit(.deriveSeed) }
            return state.holdings
        }
        // Without a live key, nothing could sign the proof.
        guard holdings.bootKeys != nil || !enclave.identity.policy.rules.sealsSeeds else {
            throw EnclaveError(.noManifest)
        }
        guard let origin else {
            let fresh = SeedOrder(source: .fresh, strength: call.strength, language: .english)
            let phrase = try enclave.seal(.phrase(fresh), call.delivery, &scratch)
            return CallOutcome(end: .done(phrase), record: CallRecord(decision: bareDecision))
        }
        guard let key = holdings.key else { throw EnclaveError(.internalFailure) }
        // The enclave signs with the English phrase, so the audit log names that wallet, whatever words are asked for.
        let seed = SeedOrder(
            source: .derived(key.seeds, type: origin.type, data: origin.data), strength: call.strength,
            language: .english)
        return try export(.phrase(seed), call.delivery, approvals: call.approvals, withoutRules: .manifestSet, &scratch)
    }
}

extension Enclave {
    /// Encrypts the answer with a secret. The live key signs the proof; development without a manifest has none.
    fileprivate func seal(
        _ secret: WalletSecret, _ delivery: PhraseDelivery, _ scratch: inout SecretBuffer
    ) throws -> SealedPhrase {
        let text: SecretBytes
        switch secret {
        case .phrase(let order): text = try SeedAnswerText.text(of: seed(order, delivery, &scratch), for: delivery)
        case .key(let key): text = try key.secret.withBytes { try KeyText.write($0, on: key.network, memory: .guarded) }
        }
        let envelope = try text.withBytes {
            try Envelope.seal($0, to: delivery.recipient, entropy: entropy, memory: .arena(arena))
        }
        let message = AnswerProof.message(requestDigest: delivery.requestDigest, envelope: envelope)
        return SealedPhrase(envelope: envelope, proof: try read { $0.holdings.bootKeys?.live }?.sign(message))
    }

    private func seed(
        _ order: SeedOrder, _ delivery: PhraseDelivery, _ scratch: inout SecretBuffer
    ) throws -> GeneratedSeed {
        let worded = SeedOrder(source: order.source, strength: order.strength, language: delivery.language ?? .english)
        guard let passphrase = delivery.passphrase else { return try seed(worded) }
        let copy = try passphrase.withBytes { try SecretSupply.arena(arena).copy($0) }
        return try seed(worded, passphrase: copy, scratch: &scratch)
    }
}

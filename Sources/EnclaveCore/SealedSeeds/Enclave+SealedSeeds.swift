// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Rules
import Attestation
import Primitives
import Protocol
import Quorum
import SecretMemory

extension Enclave {
    /// Gives out a phrase. A derived one is an export: rules decide once the key has had any, and the account tells it.
    func sealSeed(_ order: SealedSeedOrder, _ watch: CallGuard, scratch: inout SecretBuffer) throws -> SealSeedResult {
        guard let origin = order.origin else { return try sealSeed(order, scratch: &scratch) }
        let export = WalletOperation(
            seed: (origin.type, origin.data, order.strength.rawValue), walletID: nil, .export(to: order.recipient))
        let hasRules = try read { $0.holdings.hasHadRules }
        if hasRules { _ = try watch.permit(export, approvals: order.approvals, validUntil: order.validUntil) }
        let result = try sealSeed(order, isPermitted: hasRules, scratch: &scratch)
        // Either way, all approvals were verified.
        if result.phrase != nil {
            _ = try watch.enter(export, approvedBy: Set(order.approvals.map(\.memberAlias)).sorted())
        }
        return result
    }

    /// Creates or derives a phrase, and encrypts the answer to the client's key; only on a worker.
    ///
    /// - Parameter isPermitted: whether a rule has decided, in place of the manifest set's threshold.
    /// - Throws: ``EnclaveError/Reason/wrongState``; ``EnclaveError/Reason/noManifest`` if the rules require a proof,
    ///   and there is no live key to sign it; what ``MemberApprovals`` throws, or a failure of the machine.
    func sealSeed(
        _ order: SealedSeedOrder, isPermitted: Bool = false, scratch: inout SecretBuffer
    ) throws(EnclaveError) -> SealSeedResult {
        let holdings = try read { state throws(EnclaveError) in
            try state.machine.admit(.sealSeed)
            if order.origin != nil { try state.machine.admit(.deriveSeed) }
            return state.holdings
        }
        let rules = identity.policy.rules
        guard holdings.bootKeys != nil || !rules.sealsSeeds else { throw EnclaveError(.noManifest) }
        let source: SeedOrder.Source
        if let origin = order.origin {
            guard let manifest = holdings.members, let key = holdings.key else { throw EnclaveError(.internalFailure) }
            let approvals = MemberApprovals(manifest: manifest.checked, now: try trustedMilliseconds())
            if !isPermitted,
                let wanted = try approvals.missing(in: order, from: origin, areRequired: rules.requiresExportApprovals)
            {
                return SealSeedResult(wanted)
            }
            source = .derived(key.seeds, type: origin.type, data: origin.data)
        } else {
            source = .fresh
        }
        var result = SealSeedResult(try seal(source, for: order, by: holdings.bootKeys?.live, scratch: &scratch))
        result.usesKey = order.origin != nil
        return result
    }

    private func seed(
        _ source: SeedOrder.Source, _ order: SealedSeedOrder, scratch: inout SecretBuffer
    ) throws(EnclaveError) -> GeneratedSeed {
        let plain = SeedOrder(source: source, strength: order.strength, language: order.language ?? .english)
        guard let passphrase = order.passphrase else { return try seed(plain) }
        let copy = try passphrase.withBytes { passphrase throws(EnclaveError) in
            try SecretSupply.arena(arena).copy(passphrase)
        }
        return try seed(plain, passphrase: copy, scratch: &scratch)
    }

    /// - Parameter liveKey: signs the proof; nil in development without a manifest.
    func seal(
        _ source: SeedOrder.Source, for order: SealedSeedOrder, by liveKey: QuorumKeyPair?, scratch: inout SecretBuffer
    ) throws(EnclaveError) -> SealedPhrase {
        let text = try SeedAnswerText.text(of: seed(source, order, scratch: &scratch), for: order)
        do throws(QuorumError) {
            let envelope = try text.withBytes { text throws(QuorumError) in
                try Envelope.seal(text, to: order.recipient, entropy: entropy, memory: .arena(arena))
            }
            let message = AnswerProof.message(requestDigest: order.digest, envelope: envelope)
            return SealedPhrase(envelope: envelope, proof: try liveKey?.sign(message))
        } catch {
            throw EnclaveError(lower: error)
        }
    }

    /// The security module's time, which the host cannot set on hardware.
    func trustedMilliseconds() throws(EnclaveError) -> Int64 {
        do {
            return try module.milliseconds()
        } catch {
            throw EnclaveError(module: error)
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import AuditLog
import Primitives
package import Protocol
package import Quorum
import Rules
import SecretMemory
import TextFormats

extension Enclave {
    /// A nonce with which another enclave's document proves that it is fresh.
    ///
    /// - Throws: ``EnclaveError/Code/entropyFailed``.
    func exportChallenge() throws(EnclaveError) -> ExportChallenge {
        let nonce: [UInt8]
        do {
            nonce = try entropy.bytes(ExportChallenges.nonceBytes)
        } catch {
            throw EnclaveError(lower: error)
        }
        challenges.open(nonce)
        return ExportChallenge(
            nonce: nonce, expiresAt: wallMilliseconds + Limits.exportChallengeMilliseconds)
    }

    /// Exports the quorum key, encrypted to the key of the enclave that a document attests.
    ///
    /// - Throws: what ``ExportChecks`` throws, in its order, or a failure of the machine. The challenge then stays
    ///   open.
    func exportKey(_ request: ExportKeyRequest) throws(EnclaveError) -> ExportedKey {
        let (manifest, key) = try read { state throws(EnclaveError) in
            try state.machine.admit(.exportKey)
            guard let manifest = state.holdings.members, let key = state.holdings.key else {
                throw EnclaveError(.internalFailure)
            }
            return (manifest, key)
        }
        // No later removal waits for a machine that is removed, so its list may be out of date.
        if identity.policy.isServer, !manifest.checked.manifest.enclave.roots.contains(module.rootCertificate) {
            throw EnclaveError(.removedMachine)
        }
        let checks = ExportChecks(identity: identity, module: module, challenges: challenges, manifest: manifest)
        let receiver = try checks.receiver(of: request)
        let exported = try export(key.pair, with: read { $0.holdings }, to: receiver.key)
        // Close the challenge only now: a refusal does not use it up, and of two requests with the same challenge one
        // succeeds.
        if let challenge = receiver.challenge, !challenges.close(challenge) {
            throw EnclaveError(.badNonce, field: "attestation_doc.nonce")
        }
        note(
            "forwarded the quorum key to the enclave with the setup key \(Hex.encode(receiver.key.fingerprint))",
            kind: .export)
        return exported
    }

    /// Encrypts the key to a receiver that has passed the checks.
    func export(
        _ pair: QuorumKeyPair, with holdings: Holdings, to key: QuorumPublicKey
    ) throws(EnclaveError) -> ExportedKey {
        do throws(QuorumError) {
            let ciphertext = try pair.withSeed { seed throws(QuorumError) in
                try Envelope.seal(seed, to: key, entropy: entropy, memory: .arena(arena))
            }
            return ExportedKey(
                ciphertext: ciphertext, signature: try pair.sign(ciphertext),
                rules: try forwardedRules(of: holdings, to: key))
        } catch {
            throw EnclaveError(lower: error)
        }
    }

    /// Loads the quorum key that another enclave encrypted to this one's setup key. Repeating the request returns the
    /// same answer.
    ///
    /// - Throws: ``EnclaveError/Code/badSignature``, ``EnclaveError/Code/badCiphertext``,
    ///   ``EnclaveError/Code/keyMismatch``, or a failure of the machine; nothing has changed then.
    func injectKey(_ request: InjectKeyRequest) throws(EnclaveError) -> InjectKeyResult {
        let result = InjectKeyResult(phase: .applicationReady)
        return try change(for: .injectKey, again: { $0.holdings.forwarded == request ? result : nil }) {
            state throws(EnclaveError) in
            guard let manifest = state.holdings.manifest, let keys = state.holdings.bootKeys,
                let setupKey = keys.setup
            else { throw EnclaveError(.internalFailure) }
            try Self.checkSignature(of: request, by: manifest.checked.quorumKey)
            guard Limits.forwardedKeyBytes.contains(request.ciphertext.count),
                let pair = try open(request.ciphertext, with: setupKey)
            else {
                throw EnclaveError(.badCiphertext, field: "encrypted_quorum_key")
            }
            guard pair.publicKey == manifest.checked.quorumKey else {
                throw EnclaveError(.keyMismatch, field: "encrypted_quorum_key")
            }
            let received = try receivedRules(request.rules, from: pair.publicKey, to: setupKey.publicKey)
            var holdings = state.holdings
            holdings.forwarded = request
            holdings.learn(received)
            return try providing(pair, to: holdings, result)
        }
    }

    /// Whether a manifest is for this build, level and machine.
    package func matches(_ manifest: HeldManifest) -> Bool {
        (try? ManifestAdmission(identity: identity).admit(manifest.manifestEnvelope, commitments: nil)) != nil
    }

    /// Boots a manifest with its quorum key, which is already in this process. No request leads here.
    package func boot(_ manifest: HeldManifest, with pair: QuorumKeyPair) throws(EnclaveError) {
        _ = try shareManifest(
            ShareManifestRequest(
                manifestEnvelope: manifest.manifestEnvelope, commitments: manifest.commitments,
                expectedKey: pair.publicKey.fingerprint))
        try change(for: .injectKey) { state throws(EnclaveError) in try providing(pair, to: state.holdings, ()) }
    }

    /// Adds the key to holdings that wait for it, and erases their setup key.
    private func providing<Value>(
        _ pair: QuorumKeyPair, to waiting: Holdings, _ value: Value
    ) throws(EnclaveError) -> Change<Value> {
        guard let name = waiting.manifest?.checked.manifest.namespace.name else { throw EnclaveError(.internalFailure) }
        var holdings = waiting
        holdings.bootKeys = waiting.bootKeys?.provisioned
        do throws(QuorumError) {
            holdings.key = try ProvisionedKey(pair, namespaceName: name, shelf: shelf)
        } catch {
            throw EnclaveError(lower: error)
        }
        return Change(value: value) { [holdings] state, now throws(EnclaveError) in
            try state.machine.enter(.quorumKeyProvisioned, at: now)
            try state.machine.enter(.applicationReady, at: now)
            state.holdings = holdings
        }
    }

    private static func checkSignature(
        of request: InjectKeyRequest, by key: QuorumPublicKey
    ) throws(EnclaveError) {
        do {
            try key.verify(request.signature, of: request.ciphertext)
        } catch {
            if error.isOfTheMachine { throw EnclaveError(lower: error) }
            throw EnclaveError(.badSignature, field: "signature")
        }
    }

    /// The key pair of the encrypted master seed; `nil` if the seed is invalid.
    private func open(
        _ ciphertext: [UInt8], with setupKey: QuorumKeyPair
    ) throws(EnclaveError) -> QuorumKeyPair? {
        do throws(QuorumError) {
            let seed = try setupKey.open(ciphertext, memory: .arena(arena))
            return try seed.withBytes { seed throws(QuorumError) in try QuorumKeyPair(seed: seed) }
        } catch {
            if error.isOfTheMachine { throw EnclaveError(lower: error) }
            return nil
        }
    }
}

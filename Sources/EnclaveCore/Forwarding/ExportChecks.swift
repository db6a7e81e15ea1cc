// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Protocol
import Quorum

/// Everything that must be true before the quorum key leaves this enclave: first about the document, then about the
/// manifest, in the order of the REST API. A server begins with the manifest, because that lists the roots.
struct ExportChecks {
    /// The key to which the quorum key may be encrypted.
    struct Receiver {
        let key: QuorumPublicKey
        /// The open challenge that the document answers.
        let challenge: [UInt8]?
    }

    let identity: EnclaveIdentity
    let module: any SecurityModule
    let challenges: ExportChallenges
    /// The manifest of the present members.
    let manifest: AdoptedManifest

    private var rules: TrustRules { identity.policy.rules }

    /// Returns the receiver if it may have the key.
    ///
    /// - Throws: for the document ``EnclaveError/Code/badAttestation``, ``EnclaveError/Code/untrustedAttestation``,
    ///   ``EnclaveError/Code/expiredAttestation``, ``EnclaveError/Code/badNonce``,
    ///   ``EnclaveError/Code/staleAttestation``, ``EnclaveError/Code/notASetupDocument``; for both
    ///   ``EnclaveError/Code/manifestMismatch``, ``EnclaveError/Code/measurementMismatch``; for the manifest what
    ///   ``SuccessorChecks`` throws, and ``EnclaveError/Code/debugEnclave``.
    ///   On a server also ``EnclaveError/Code/otherLevel``, ``EnclaveError/Code/unlistedMachine`` and
    ///   ``EnclaveError/Code/ownMachine``.
    func receiver(of request: ExportKeyRequest) throws(EnclaveError) -> Receiver {
        if identity.policy.isServer { return try listedMachine(of: request) }
        let attested = try verify(request.document, under: [identity.attestationRoot])
        let challenge = try checkFreshness(attested)
        let setup = try SetupDocument(attested.document)
        let envelope = try ManifestAdmission.read(request.manifestEnvelope)
        try compare(attested, setup, with: envelope.manifest)
        let key = try setup.attestedKey()
        try checkApprovals(of: envelope, in: request)
        try checkHardware(attested.document)
        return Receiver(key: key, challenge: challenge)
    }

    private func listedMachine(of request: ExportKeyRequest) throws(EnclaveError) -> Receiver {
        let envelope = try ManifestAdmission.read(request.manifestEnvelope)
        try checkApprovals(of: envelope, in: request)
        try envelope.manifest.enclave.requireLevel(of: identity)
        let attested = try verify(request.document, under: envelope.manifest.enclave.rootFingerprints)
        // Only a copy of this machine can show such a document.
        guard attested.root != identity.attestationRoot else {
            throw EnclaveError(.ownMachine, field: "attestation_doc")
        }
        guard attested.document.registers[3] == identity.measurements.pcr3 else {
            throw EnclaveError(.otherLevel, field: "attestation_doc.pcrs[3]")
        }
        let challenge = try checkFreshness(attested)
        let setup = try SetupDocument(attested.document)
        try compare(attested, setup, with: envelope.manifest)
        try checkHardware(attested.document)
        return Receiver(key: try setup.attestedKey(), challenge: challenge)
    }

    // MARK: The manifest

    private func checkApprovals(of envelope: ManifestEnvelope, in request: ExportKeyRequest) throws(EnclaveError) {
        let isOwn = hash(of: envelope.manifest) == manifest.checked.hash
        let candidate = isOwn ? manifest.checked : try ManifestAdmission.check(envelope.manifest)
        let told = try request.succession?.decoded().successions ?? []
        try SuccessorChecks(held: manifest, rules: rules, successions: told)
            .check(candidate, approvals: envelope.manifestSetApprovals)
    }

    private func hash(of offered: Manifest) -> [UInt8] {
        offered == manifest.checked.manifest ? manifest.checked.hash : offered.hash()
    }

    // MARK: The document

    private func verify(
        _ document: [UInt8], under roots: [RootFingerprint]
    ) throws(EnclaveError) -> VerifiedAttestation {
        guard Limits.attestationDocumentBytes.contains(document.count) else {
            throw EnclaveError(.outOfRange, field: "attestation_doc")
        }
        let verifier = AttestationVerifier(policy: AttestationPolicy(roots: roots))
        do {
            return try verifier.verifyHere(document, at: .documentTime)
        } catch {
            if identity.policy.isServer, error == .untrusted(.otherRoot) {
                throw EnclaveError(.unlistedMachine, field: "attestation_doc")
            }
            throw EnclaveError(attestation: error)
        }
    }

    /// - Returns: the challenge that the document answers, if any.
    private func checkFreshness(_ attested: VerifiedAttestation) throws(EnclaveError) -> [UInt8]? {
        let challenge = attested.document.nonce
        if let challenge {
            guard challenges.isOpen(challenge) else {
                throw EnclaveError(.badNonce, field: "attestation_doc.nonce")
            }
        } else if rules.requiresChallenge {
            throw EnclaveError(.badNonce, field: "attestation_doc.nonce")
        }
        let now: Int64
        do {
            now = try module.milliseconds()
        } catch {
            throw EnclaveError(module: error)
        }
        let tolerance = Limits.attestationAgeMilliseconds
        let timestamp = Int64(clamping: attested.document.timestamp)
        let isRecent = timestamp >= now - tolerance && timestamp <= now + Limits.clockSkewMilliseconds
        guard challenge != nil || isRecent else {
            throw EnclaveError(.staleAttestation, field: "attestation_doc.timestamp")
        }
        // The certificates must also be valid now: a key that leaks later could still sign documents dated within its
        // validity.
        let validity = attested.validity
        guard now <= validity.upperBound + tolerance, now >= validity.lowerBound - tolerance else {
            throw EnclaveError(.expiredAttestation, field: "attestation_doc.certificate")
        }
        return challenge
    }

    // MARK: Both

    private func compare(
        _ attested: VerifiedAttestation, _ setup: SetupDocument, with offered: Manifest
    ) throws(EnclaveError) {
        guard setup.manifestHash == hash(of: offered) else {
            throw EnclaveError(.manifestMismatch, field: "manifest_envelope")
        }
        let registers = (0...3).map { attested.document.registers[$0] ?? [] }
        if let field = offered.enclave.firstDifference(from: registers) {
            throw EnclaveError(.measurementMismatch, field: field)
        }
        guard offered.enclave.rootFingerprints.contains(attested.root) else {
            throw EnclaveError(.measurementMismatch, field: NitroConfig.rootField)
        }
    }

    /// Checks that only hardware can support.
    private func checkHardware(_ document: AttestationDocument) throws(EnclaveError) {
        func isZero(_ index: Int) -> Bool { document.registers[index]?.allSatisfy { $0 == 0 } ?? true }
        if rules.requiresRole {
            guard !isZero(3), document.registers[3] == identity.measurements.pcr3 else {
                throw EnclaveError(.measurementMismatch, field: "attestation_doc.pcrs[3]")
            }
        }
        if rules.refusesDebugEnclaves, (0...2).contains(where: isZero) {
            throw EnclaveError(.debugEnclave, field: "attestation_doc.pcrs")
        }
    }
}

extension NitroConfig {
    fileprivate var rootFingerprints: [RootFingerprint] { roots.map { RootFingerprint(ofCertificate: $0) } }
}

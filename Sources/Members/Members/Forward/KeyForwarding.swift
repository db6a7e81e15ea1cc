// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Contract
import GatewayAPI
package import GatewayAccess
import Protocol
package import Quorum
import QuotedText
import Session
import TextFormats

/// The exchange that gives one enclave the quorum key of another.
///
/// It can be interrupted and started again at any point: a target that already has the manifest keeps its key for the
/// exchange, each challenge is valid for one document only, and a target that has the quorum key is skipped.
package struct KeyForwarding: Sendable {
    package let source: ForwardingSource
    /// nil if only the source verifies the documents.
    package let vouching: EnclaveVouching?
    /// Manifests that a server with the key may still attest.
    private let earlier: [CheckedManifest]

    /// - Parameter confirmed: all manifests that the members have stood behind.
    package init(source: ForwardingSource, vouching: EnclaveVouching?, confirmed: [CheckedManifest] = []) {
        earlier = confirmed.filter { $0.level.isServer && $0.hasMembers(of: source.manifest) }
        self.source = source
        self.vouching = vouching
    }

    /// The kinds of success.
    package enum Outcome: String, Sendable {
        case forwarded
        /// The target already had the same key.
        case alreadyHeld = "already_held"
    }

    /// Forwards the key.
    ///
    /// - Throws: ``CommandFailure`` with the first check that failed, and what `report` throws.
    package func forward(
        from giver: GatewayClient,
        to taker: GatewayClient,
        telling report: inout some ForwardingProgress
    ) async throws -> Outcome {
        let standing = try await EnclaveStanding.ask(taker)
        if let held = standing.key {
            try await confirm(held, standing, of: taker, telling: &report)
            return .alreadyHeld
        }
        let (new, waiting) = (Phase.waitingForBootInstruction.rawValue, Phase.waitingForForwardedKey.rawValue)
        guard [new, waiting].contains(standing.state) else {
            throw CommandFailure.failed(
                "The enclave is in state \(standing.quotedState) and cannot receive a forwarded key.",
                hint: "Restart the enclave: it must be in state \(new) or \(waiting).")
        }
        try report.tell("In state \(standing.state)")
        do {
            try await exchange(from: giver, to: taker, telling: &report)
            return .forwarded
        } catch let failure as CommandFailure where failure.mayBeOfAnotherForwarding {
            // The target's own gateway may have loaded the key in the meantime.
            guard let now = try? await EnclaveStanding.ask(taker), let held = now.key else { throw failure }
            try await confirm(held, now, of: taker, telling: &report)
            return .alreadyHeld
        }
    }

    /// The exchange itself, with an enclave that waits for the key.
    private func exchange(
        from giver: GatewayClient,
        to taker: GatewayClient,
        telling report: inout some ForwardingProgress
    ) async throws {
        let ephemeralKey = try await shareManifest(with: taker)
        try report.tell("Received the manifest and computed the same hash, \(Hex.encode(source.manifest.hash))")
        let nonce = try await challenge(by: giver)
        try report.tell("Received a challenge from the source: a nonce that is valid for one attestation document")
        let document = try await taker.attestation(nonce: nonce)
        try await check(document, nonce: nonce, ephemeralKey, telling: &report)
        let exported = try await export(to: document, by: giver)
        try report.tell("Exported: the source accepted the document, and the quorum key signed the sealed key")
        try await inject(exported, into: taker)
        let after = try await EnclaveStanding.ask(taker)
        guard let held = after.key, after.state.utf8.elementsEqual(ForwardingSource.ready.utf8) else {
            throw CommandFailure.failed(
                """
                The enclave is in state \(after.quotedState) and doesn't have the quorum key. Restart it, and run the \
                command again.
                """)
        }
        try check(held)
        try report.tell("\(after.state): holds the same quorum key, with the same fingerprint and key check")
        if let problem = after.rulesProblem { report.warn("This enclave can't sign anything. \(problem)") }
    }

    /// Checks whether a target already holds the source's key: by its gateway's report, and, with --root or --policy,
    /// by an attestation document.
    private func confirm(
        _ held: EnclaveKeyReport,
        _ standing: EnclaveStanding,
        of taker: GatewayClient,
        telling report: inout some ForwardingProgress
    ) async throws {
        try check(held)
        try report.tell("\(standing.state): already holds the same quorum key, with the same fingerprint and key check")
        if let hash = standing.manifestHash, hash != source.manifest.hash {
            try report.tell(
                "Has a different manifest, \(Hex.encode(hash)); an enclave accepts a new one only after a restart")
        }
        guard let vouching else { return report.remarkUnverified() }
        let vouched = try await EnclaveTrust(vouching, manifest: source.manifest, confirmed: earlier).liveKey(
            from: taker)
        try report.tell("Document: contains a fresh nonce, the manifest's hash, and PCR0 to PCR3 of the manifest")
        try report.tell("Document: PCR17 binds the key of an enclave that holds the quorum key to the manifest")
        try report.tell("Document: verified locally against \(vouched.attestation.authority)")
    }

    /// Checks that a key is the source's.
    private func check(_ held: EnclaveKeyReport) throws(CommandFailure) {
        guard held.fingerprint.utf8.elementsEqual(source.key.fingerprint.utf8) else {
            throw .failed(
                "The enclave holds a different quorum key: \(held.fingerprint.quoted).",
                hint: "The source holds \(source.key.fingerprint).")
        }
        guard held.keyCheck.utf8.elementsEqual(source.key.keyCheck.utf8) else {
            throw .failed(
                "The enclave has a different key check, \(held.keyCheck.quoted), so it does not hold the "
                    + "same quorum key.",
                hint: "The source has \(source.key.keyCheck).")
        }
    }
}

// MARK: - The calls

extension KeyForwarding {
    /// - Returns: the ephemeral key that the gateway gives.
    private func shareManifest(with taker: GatewayClient) async throws(CommandFailure) -> QuorumPublicKey {
        let request = ShareManifestRequest(
            manifestEnvelope: source.envelope.json.compact(),
            commitments: source.commitments.map { CommitmentsText(json: $0) })
        let answer = try await taker.call(ShareManifest.call, request.json)
        let (hash, key) = try answer.read(ShareManifest.call, from: taker.address) { body throws(RequestError) in
            (try body[ShareManifest.answer.manifestHash], try body.key(ShareManifest.answer.ephemeralKey))
        }
        guard hash == source.manifest.hash else {
            throw .failed(
                """
                The enclave accepted a different manifest: \(Hex.encode(hash)). Restart the enclave, and run the \
                command again.
                """)
        }
        return key
    }

    private func challenge(by giver: GatewayClient) async throws(CommandFailure) -> [UInt8] {
        try await giver.call(ExportChallengeCall.call)
            .read(ExportChallengeCall.call, from: giver.address) { body throws(RequestError) in
                try body[ExportChallengeCall.answer.nonce]
            }
    }

    /// Checks the content of a document, and with --root or --policy also verifies it.
    private func check(
        _ bytes: [UInt8],
        nonce: [UInt8],
        _ told: QuorumPublicKey,
        telling report: inout some ForwardingProgress
    ) async throws {
        let vouched = try await vouching?.setupKey(in: bytes, under: source.manifest, nonce: nonce)
        let key = try vouched?.key ?? key(in: bytes, nonce: nonce)
        guard key == told else { throw CommandFailure.otherEphemeralKey(than: key) }
        for line in [
            "Document: contains the nonce", "Document: contains the manifest's hash",
            "Document: PCR0 to PCR3 match the manifest",
            "Document: the key matches the gateway's response, \(Hex.encode(told.fingerprint))",
            "Document: PCR16 binds the key to the manifest",
        ] {
            try report.tell(line)
        }
        try report.tell(
            (vouched?.attestation).map { "Document: verified locally against \($0.authority)" }
                ?? "Document: verified only by the source. To verify it locally, add --root or --policy")
    }

    /// The key in an unverified document.
    private func key(in bytes: [UInt8], nonce: [UInt8]) throws(CommandFailure) -> QuorumPublicKey {
        let document: AttestationDocument
        do {
            document = try AttestationDocument(parsing: bytes)
        } catch {
            throw .failed(
                "The attestation document cannot be read: \(error.words).",
                hint: "Check that the URL points to a renclave gateway.")
        }
        return try KeyClaim(commitment: .setup, manifest: source.manifest, nonce: nonce).key(in: document)
    }

    /// Requests the quorum key sealed to the attested key, in the target's format.
    private func export(
        to document: [UInt8],
        by giver: GatewayClient
    ) async throws(CommandFailure) -> InjectKeyRequest {
        let request = ExportKeyRequest(
            manifestEnvelope: source.envelope.json.compact(), document: document,
            succession: source.hasOtherMembers ? source.commitments.map { CommitmentsText(json: $0) } : nil)
        let exported = try await giver.call(ExportKey.call, request.json)
            .read(ExportKey.call, from: giver.address, InjectKeyRequest.init)
        do {
            try source.manifest.quorumKey.verify(exported.signature, of: exported.ciphertext)
        } catch {
            throw .failed(
                """
                The key that the source exported is not signed by the quorum key. Do not trust the source's gateway. \
                Contact its operators.
                """)
        }
        return exported
    }

    private func inject(_ exported: InjectKeyRequest, into taker: GatewayClient) async throws(CommandFailure) {
        _ = try await taker.call(InjectKey.call, exported.json).read(InjectKey.call, from: taker.address) { $0 }
    }
}

/// Follows the forwarding of the key to one target.
package protocol ForwardingProgress: Sendable {
    /// A check has passed.
    mutating func tell(_ line: String) throws

    /// Something is wrong that doesn't stop the forwarding.
    func warn(_ text: String)

    /// Only the gateway says that the target holds the key.
    func remarkUnverified()
}

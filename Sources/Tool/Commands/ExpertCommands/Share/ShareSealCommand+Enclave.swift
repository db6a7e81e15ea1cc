// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import Session
import TextFormats

extension ShareSealCommand {
    /// The key of the enclave that receives the share, with the answer that contained it.
    struct EnclaveKey: Sendable {
        let key: QuorumPublicKey
        /// The unchanged answer; empty if there is none.
        let bytes: [UInt8]
        let answer: CeremonyAnswer?
        /// The verified attestation document; nil if nothing was verified.
        var attestation: VerifiedAttestation?

        /// Who attests the key, as the end of a sentence.
        var voucher: String {
            attestation.map { "attested by \($0.authority)" }
                ?? "NOT verified by an attestation document"
        }
    }

    /// Whether the files lack something that the gateway must provide.
    var asksGateway: Bool {
        let asksDocument = !insecureDevelopment && document == nil
        return asksDocument || asksAnswer
    }

    /// Whether the gateway must provide the genesis answer, for the key or the share.
    private var asksAnswer: Bool {
        guard ephemeralKey == nil, answer == nil else { return false }
        return insecureDevelopment || share == nil && genesis == nil
    }

    /// The enclave's key, checked against the member's own manifest.
    ///
    /// - Parameter vouching: nil for experiments, which accept any key without verification.
    func enclave(
        under manifest: CheckedManifest,
        by vouching: EnclaveVouching?,
        in session: CommandSession
    ) async throws -> EnclaveKey {
        let told = try await told(under: manifest, in: session)
        guard let vouching else {
            guard let told else {
                throw CommandFailure.misuse("The enclave's ephemeral key is missing. Use --ephemeral-key or --answer.")
            }
            return told
        }
        let vouched = try await vouched(under: manifest, by: vouching, in: session)
        if let told, told.key != vouched.key { throw CommandFailure.otherEphemeralKey(than: vouched.key) }
        return EnclaveKey(
            key: vouched.key, bytes: told?.bytes ?? [], answer: told?.answer, attestation: vouched.attestation)
    }

    private func vouched(
        under manifest: CheckedManifest,
        by vouching: EnclaveVouching,
        in session: CommandSession
    ) async throws -> VouchedKey {
        guard let document else {
            let address = try gateway.address(in: session)
            return try await GatewayClient.withClient(of: address, in: session) { client in
                try await vouching.setupKey(from: client, under: manifest)
            }
        }
        let bytes = try AttestationForm.document(
            in: MemberFiles.read(document, "attestation document", in: session))
        let nonce = nonce.flatMap(AttestationNonce.read)
        if nonce == nil {
            session.output.remark(
                """
                Not compared: the nonce. The document could be from an enclave that has since stopped. To check \
                this, add --nonce.
                """)
        }
        return try await vouching.setupKey(in: bytes, under: manifest, nonce: nonce)
    }

    /// The key from the files or from the gateway; nil if only the attestation document provides it.
    private func told(
        under manifest: CheckedManifest,
        in session: CommandSession
    ) async throws -> EnclaveKey? {
        if let ephemeralKey {
            let key = try PublicKeyFile.read(ephemeralKey, "ephemeral key", in: session)
            return EnclaveKey(key: key, bytes: [], answer: nil)
        }
        if let answer {
            return try Self.key(in: MemberFiles.read(answer, "answer", in: session), under: manifest)
        }
        guard asksAnswer else { return nil }
        return try Self.key(in: try await askGateway(in: session), under: manifest)
    }

    private func askGateway(in session: CommandSession) async throws -> [UInt8] {
        let address = try gateway.address(in: session)
        let answer = try await GatewayClient.withClient(of: address, in: session) { client in
            try await client.call(GenesisBoot.again)
        }
        guard GatewayRefusal(answer)?.reason != Reason.noGenesis.rawValue else {
            throw CommandFailure.failed(
                "This enclave did not run the genesis, so its gateway has neither your share nor the ephemeral key.",
                hint: "Pass the genesis response with --genesis, and the boot standard response with --answer."
            )
        }
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        return answer.body
    }

    /// The key in an answer, which must match the member's own manifest.
    private static func key(in bytes: [UInt8], under manifest: CheckedManifest) throws(CommandFailure) -> EnclaveKey {
        let answer = try CeremonyAnswer(bytes)
        guard let key = answer.ephemeralKey else {
            throw .failed("The gateway's response doesn't contain ephemeral_key.")
        }
        guard let hash = answer.manifestHash ?? answer.envelope?.manifest.hash() else {
            throw .failed("The gateway's response doesn't say which manifest the enclave has.")
        }
        guard hash == manifest.hash else {
            throw .failed(
                "The enclave has a different manifest than yours: \(Hex.encode(hash)).",
                hint: "Yours is \(Hex.encode(manifest.hash))."
            )
        }
        if let key = answer.quorumKey, key != manifest.quorumKey {
            throw .failed(
                "The gateway's response has a different quorum key than your manifest: \(Hex.encode(key.fingerprint)).",
                hint: "Yours is \(Hex.encode(manifest.quorumKey.fingerprint)).")
        }
        try answer.checkCommitments(of: manifest)
        return EnclaveKey(key: key, bytes: bytes, answer: answer)
    }
}

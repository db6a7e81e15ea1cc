// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
package import Quorum
package import Session

/// A gateway's answer in a ceremony: to a genesis, to a boot, or to a request for the manifest. Each has only some of
/// the fields. None of them is secret.
///
/// Everything that can be checked is checked: the fields must agree with the manifest in the answer.
package struct CeremonyAnswer: Sendable {
    /// A member's share, sealed to the member.
    struct EncryptedShare: Equatable, Sendable {
        let member: QuorumMember
        let envelope: [UInt8]
        /// SHA-512 of the plain share, 64 bytes.
        let shareHash: [UInt8]
    }

    package let envelope: ManifestEnvelope?
    /// 32 bytes, as the gateway gives it.
    package let manifestHash: [UInt8]?
    package let quorumKey: QuorumPublicKey?
    package let ephemeralKey: QuorumPublicKey?
    let encryptedShares: [EncryptedShare]?
    package let commitments: ShareCommitments?
    /// The commitments unchanged, to be sent again.
    package let commitmentsText: [UInt8]?
    package let threshold: UInt32?
    let genesisOutput: GenesisOutput?
    /// The output unchanged; an attestation document of the genesis contains its hash.
    let genesisOutputBytes: [UInt8]?
    /// The master seed, sealed to the recovery key.
    let recoveryWrappedKey: [UInt8]?
    /// Not checked here.
    let attestationDocument: [UInt8]?

    /// Reads an answer.
    ///
    /// - Throws: ``CommandFailure`` for a field that is malformed or contradicts the manifest.
    package init(_ text: [UInt8]) throws(CommandFailure) {
        let keys = GenesisBoot.answer
        do throws(RequestError) {
            let body = try JSONBody(answer: text, GenesisBoot.again)
            manifestHash = try body[keys.manifestHash.optional]
            threshold = try body[keys.threshold.optional]
            commitmentsText = try body[keys.commitments.optional]
            genesisOutputBytes = try body[keys.output.optional]
            recoveryWrappedKey = try body[keys.recovery]
            attestationDocument = try body[keys.document]
            envelope = try Self.read(keys.manifest, of: body) { (text) throws(QuorumError) in
                try ManifestEnvelope.decode(text)
            }
            quorumKey = try Self.read(keys.quorumKey, of: body, QuorumPublicKey.init)
            ephemeralKey = try Self.read(keys.ephemeralKey, of: body, QuorumPublicKey.init)
            genesisOutput = try Self.read(keys.output, of: body, GenesisOutput.decode)
            encryptedShares = try body[keys.shares.optional].map { (shares) throws(RequestError) in
                var encrypted: [EncryptedShare] = []
                for share in shares { encrypted.append(try EncryptedShare(share)) }
                return encrypted
            }
        } catch {
            throw .failed("This is not a valid gateway response. \(error.message)")
        }
        do {
            commitments = try commitmentsText.map(ShareCommitments.decode)
        } catch {
            throw .failed(
                "The field \"share_commitments\" in the gateway's response is invalid: \(error.words).",
                hint: "Don't use this response. Get an undamaged copy from the person who ran the ceremony.")
        }
        try checkAgreement()
    }

    /// Reads a field that may be absent.
    private static func read<Value>(
        _ field: Field<some Form<[UInt8]>>, of body: JSONBody, _ read: ([UInt8]) throws(QuorumError) -> Value
    ) throws(RequestError) -> Value? {
        guard let bytes = try body[field.optional] else { return nil }
        do {
            return try read(bytes)
        } catch {
            throw RequestError(
                .outOfRange, field: field.name, message: "The field \"\(field.name)\" is invalid: \(error.words).")
        }
    }

    private func checkAgreement() throws(CommandFailure) {
        guard let envelope else { return }
        if let manifestHash, manifestHash != envelope.manifest.hash() {
            throw .contradiction("manifest_hash doesn't match the manifest")
        }
        let key = envelope.manifest.namespace.quorumKey
        if let quorumKey, quorumKey.bytes != key {
            throw .contradiction("quorum_public_key is not the manifest's quorum key")
        }
        if let genesisOutput, genesisOutput.quorumKey != key {
            throw .contradiction("genesis_output and the manifest have different quorum keys")
        }
        if let encryptedShares, encryptedShares.map(\.member) != envelope.manifest.shareSet.members {
            throw .contradiction("encrypted_shares do not match the manifest's share members and their order")
        }
    }

    /// Checks the commitments, if present, against the manifest.
    ///
    /// - Throws: ``CommandFailure`` also if the hashes beside the shares differ from the committed ones.
    package func checkCommitments(of manifest: CheckedManifest) throws(CommandFailure) {
        guard let commitments else { return }
        do {
            try commitments.check(against: manifest)
        } catch {
            throw .contradiction("share_commitments are not signed by the manifest's quorum key")
        }
        if let encryptedShares, encryptedShares.map(\.shareHash) != commitments.shares.map(\.shareHash) {
            throw .contradiction("encrypted_shares and share_commitments have different hashes")
        }
    }

    /// SHA-512 of a member's plain share, if the answer contains it.
    func shareHash(of member: QuorumMember) -> [UInt8]? {
        commitments?.shares.first { $0.member == member }?.shareHash
            ?? encryptedShares?.first { $0.member == member }?.shareHash
    }
}

extension CommandFailure {
    /// An answer whose parts contradict each other.
    fileprivate static func contradiction(_ words: String) -> Self {
        .failed(
            "The gateway's response is inconsistent: \(words).",
            hint: "Don't use this response. Find out where it came from.")
    }
}

extension CeremonyAnswer.EncryptedShare {
    init(_ share: JSONBody) throws(RequestError) {
        let keys = GenesisBoot.Share.keys
        let member = try share[keys.member]
        self.init(
            member: QuorumMember(
                alias: try member[MemberKeys.keys.alias], publicKey: try member[MemberKeys.keys.publicKey]),
            envelope: try share[keys.ciphertext],
            shareHash: try share[keys.hash]
        )
    }
}

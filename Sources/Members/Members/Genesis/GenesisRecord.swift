// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Quorum
package import Session
import TextFormats

/// The result of a genesis as the members get it: consistent, but not yet compared with the request.
///
/// It is read from the answer to a genesis, or from QuorumOS's `genesis_output`, which has neither the namespace nor
/// the manifest set.
package struct GenesisRecord: Sendable {
    /// The disaster recovery key, to which the seed is sealed too.
    package enum RecoveryKey: Equatable, Sendable {
        case none
        /// 130 bytes.
        case key([UInt8])
        /// Present, but the older layout of a genesis output does not say which.
        case unnamed

        init(of output: GenesisOutput) {
            switch output.layout {
            case .current(_, let key): self = key.map { .key($0) } ?? .none
            case .legacy: self = output.wrappedQuorumKey == nil ? .none : .unnamed
            }
        }
    }

    /// nil if the record was read from a `genesis_output`.
    package let manifest: CheckedManifest?
    package let quorumKey: QuorumPublicKey
    /// The members who hold shares; a member's position, from 1, is the share's x.
    package let shareSet: CheckedMembers
    /// One for each of ``shareSet``, in its order.
    package let shares: [GenesisMemberOutput]
    package let recoveryKey: RecoveryKey
    /// The master seed, encrypted to the recovery key.
    package let wrappedQuorumKey: [UInt8]?
    /// SHA-256 of the unchanged genesis output, which the attestation document contains.
    let outputHash: [UInt8]
    /// Not checked here; nil if the record has none.
    let attestationDocument: [UInt8]?

    package init(
        manifest: CheckedManifest?, quorumKey: QuorumPublicKey, shareSet: CheckedMembers, shares: [GenesisMemberOutput],
        recoveryKey: RecoveryKey, wrappedQuorumKey: [UInt8]?, outputHash: [UInt8], attestationDocument: [UInt8]?
    ) {
        self.manifest = manifest
        self.quorumKey = quorumKey
        self.shareSet = shareSet
        self.shares = shares
        self.recoveryKey = recoveryKey
        self.wrappedQuorumKey = wrappedQuorumKey
        self.outputHash = outputHash
        self.attestationDocument = attestationDocument
    }
}

// MARK: - Reading

extension GenesisRecord {
    /// Reads an answer in JSON or a genesis output in Borsh.
    ///
    /// - Throws: ``CommandFailure`` for anything else, and for a genesis that contradicts itself.
    package init(reading bytes: [UInt8]) throws(CommandFailure) {
        if let output = try? GenesisOutput.decode(bytes) {
            try self.init(output, hash: SHA256.digest(bytes))
            return
        }
        guard bytes.beginsAsObject else {
            throw .failed("This is neither a gateway's genesis response (JSON) nor a QuorumOS genesis_output file.")
        }
        try self.init(CeremonyAnswer(bytes))
    }

    /// Reads a genesis output without an answer.
    private init(_ output: GenesisOutput, hash: [UInt8]) throws(CommandFailure) {
        let set =
            switch output.layout {
            case .current(let members, _): members
            case .legacy(let threshold):
                MemberSet(threshold: threshold, members: output.memberOutputs.map(\.member))
            }
        recoveryKey = RecoveryKey(of: output)
        wrappedQuorumKey = output.wrappedQuorumKey
        do {
            quorumKey = try QuorumPublicKey(output.quorumKey)
            shareSet = try CheckedMembers(set, as: .shareSet)
        } catch let error as QuorumError {
            throw .failed(
                "The genesis has an invalid quorum key: \(error.words).",
                hint: "Get an unmodified copy of the gateway's response to the genesis request.")
        } catch let flaw as ManifestFlaw {
            throw .failed(
                "The genesis has an invalid member list: \(flaw.error.words).",
                hint: "Get an unmodified copy of the gateway's response to the genesis request.")
        } catch {
            throw .failed(
                "The genesis cannot be read.",
                hint: "Get an unmodified copy of the gateway's response to the genesis request.")
        }
        manifest = nil
        shares = output.memberOutputs
        outputHash = hash
        attestationDocument = nil
        try check(output)
    }

    /// Reads an answer, which must be complete.
    package init(_ answer: CeremonyAnswer) throws(CommandFailure) {
        guard let envelope = answer.envelope, answer.manifestHash != nil, answer.quorumKey != nil,
            let output = answer.genesisOutput, let bytes = answer.genesisOutputBytes,
            let encrypted = answer.encryptedShares,
            let commitments = answer.commitments
        else {
            throw .failed(
                "This genesis response is incomplete.",
                hint: "GET /enclave/genesis returns the complete response until the key is provisioned."
            )
        }
        let manifest: CheckedManifest
        do {
            manifest = try CheckedManifest(envelope.manifest)
        } catch {
            throw .failed(
                "The genesis has an invalid manifest: \(error.error.words).",
                hint: "Get an unmodified copy of the gateway's response to the genesis request.")
        }
        try answer.checkCommitments(of: manifest)
        self.manifest = manifest
        quorumKey = manifest.quorumKey
        shareSet = manifest.shareSet
        shares = output.memberOutputs
        recoveryKey = RecoveryKey(of: output)
        wrappedQuorumKey = output.wrappedQuorumKey
        outputHash = SHA256.digest(bytes)
        attestationDocument = answer.attestationDocument
        try check(output)
        try check(commitments, of: manifest)
        try Self.check(answer, beside: output, encrypted)
    }
}

// MARK: - Consistency

extension GenesisRecord {
    private func check(_ output: GenesisOutput) throws(CommandFailure) {
        if case .current(let set, _) = output.layout, set != shareSet.set {
            throw .inconsistent("the genesis output has a different share set")
        }
        guard output.memberOutputs.map(\.member) == shareSet.set.members else {
            throw .inconsistent("the shares do not match the members and their order")
        }
        guard (output.wrappedQuorumKey == nil) == (recoveryKey == .none) else {
            throw .inconsistent("either the disaster recovery key or the seed sealed to it is missing")
        }
        guard output.recoveryPermutations.isEmpty else {
            throw .inconsistent("the genesis output contains unencrypted shares")
        }
        do {
            try quorumKey.verify(output.testMessageSignature, of: output.testMessage)
        } catch {
            throw .inconsistent("the quorum key did not sign the test message")
        }
    }

    private func check(_ commitments: ShareCommitments, of manifest: CheckedManifest) throws(CommandFailure) {
        guard commitments.manifestHash == manifest.hash,
            commitments.namespaceNonce == manifest.manifest.namespace.nonce
        else { throw .inconsistent("share_commitments belong to a different genesis") }
        guard commitments.shares.map(\.shareHash) == shares.map(\.shareHash) else {
            throw .inconsistent("share_commitments and genesis_output have different hashes")
        }
    }

    /// Compares the parts that an answer contains twice.
    private static func check(
        _ answer: CeremonyAnswer,
        beside output: GenesisOutput,
        _ encrypted: [CeremonyAnswer.EncryptedShare]
    ) throws(CommandFailure) {
        let listed = encrypted.map { share in [share.envelope, share.shareHash] }
        guard listed == output.memberOutputs.map({ [$0.encryptedShare, $0.shareHash] }) else {
            throw .inconsistent("encrypted_shares and genesis_output have different shares")
        }
        guard answer.threshold == output.threshold else {
            throw .inconsistent("threshold differs from genesis_output")
        }
        guard answer.recoveryWrappedKey == output.wrappedQuorumKey else {
            throw .inconsistent("dr_key_wrapped_quorum_key differs from genesis_output")
        }
    }
}

extension CommandFailure {
    /// A genesis whose parts contradict each other.
    fileprivate static func inconsistent(_ words: String) -> Self {
        .failed("The genesis is inconsistent: \(words).", hint: "Don't use this genesis. Find out where it came from.")
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
package import Session
import TextFormats

/// A manifest as a member gets it: alone, in its envelope, or in a gateway's answer.
package struct OfferedManifest: Sendable {
    /// Without approvals if the manifest came alone.
    package let envelope: ManifestEnvelope
    /// 32 bytes.
    package let hash: [UInt8]
    /// The gateway's answer, if the manifest came in one.
    package let answer: CeremonyAnswer?
    /// The genesis, if the answer contains one; it is consistent.
    package let genesis: GenesisRecord?

    /// For a proposal from a quorum file: the nonce of the present manifest.
    package private(set) var proposedAfter: UInt32?
    /// The quorum file that it came in, if it is there to be approved.
    package private(set) var file: QuorumFile?
    /// From a quorum file: all manifests that the members have stood behind.
    package private(set) var confirmed: [CheckedManifest] = []

    package var manifest: Manifest { envelope.manifest }

    /// The disaster recovery key that the genesis names; nil if there is none, or if it is unknown.
    package var recoveryKey: [UInt8]? {
        guard case .key(let key)? = genesis?.recoveryKey else { return nil }
        return key
    }

    /// Reads a file, or standard input for `-`.
    ///
    /// - Parameter toApprove: whether a quorum file gives its newest manifest, even if that is only a proposal.
    package static func read(
        _ name: String, toApprove: Bool = false, in session: any ToolSession
    ) throws(CommandFailure) -> OfferedManifest {
        let bytes = try MemberFiles.read(name, "manifest", in: session)
        guard let json = try json(bytes), QuorumFile.isOne(json) else { return try OfferedManifest(bytes) }
        let file = try QuorumFile(bytes, in: session)
        var offered = try OfferedManifest((toApprove ? file.newest : file.presentManifest(in: session)).envelope)
        if toApprove {
            offered.file = file
            offered.proposedAfter = file.nonceBeforeProposal
            try file.requireLevel(of: file.newest.checked)
        }
        offered.confirmed = file.confirmed.map(\.checked)
        return offered
    }

    /// - Parameter bytes: a manifest or an envelope in Borsh or in any version of its JSON, or an answer in JSON with
    ///   `manifest_envelope`, or a quorum file, whose present manifest counts.
    /// - Throws: ``CommandFailure`` also for an answer that contradicts its manifest, and for one with an incomplete
    ///   genesis.
    package init(_ bytes: [UInt8]) throws(CommandFailure) {
        let json = try Self.json(bytes)
        if let json, QuorumFile.isOne(json) {
            self.init(try QuorumFile(bytes).present.manifest.envelope)
            return
        }
        if let json, json.member("manifest_envelope") != nil {
            let answer = try CeremonyAnswer(bytes)
            guard let envelope = answer.envelope else {
                throw .failed("The response has no manifest: manifest_envelope is null.")
            }
            self.init(envelope, answer: answer, genesis: try Self.genesis(in: answer))
            return
        }
        do {
            self.init(try Self.envelope(bytes, json))
        } catch {
            throw .failed(
                "This is not a manifest: \(error.words).",
                hint:
                    """
                    Use a quorum file, a manifest, a manifest envelope, or a gateway response that contains \
                    manifest_envelope.
                    """
            )
        }
    }

    /// - Returns: nil if the bytes do not begin like a JSON object.
    private static func json(_ bytes: [UInt8]) throws(CommandFailure) -> JSONValue? {
        guard bytes.beginsAsObject else { return nil }
        do {
            return try JSONValue(parsing: bytes)
        } catch {
            // In Borsh, the first byte can have any value.
            if (try? Manifest.decode(bytes)) != nil || (try? ManifestEnvelope.decode(bytes)) != nil { return nil }
            throw .failed("This is not a manifest: \(error.words(in: bytes.span)).")
        }
    }

    package init(_ envelope: ManifestEnvelope, answer: CeremonyAnswer? = nil, genesis: GenesisRecord? = nil) {
        self.envelope = envelope
        hash = envelope.manifest.hash()
        self.answer = answer
        self.genesis = genesis
    }

    /// A genesis must be complete: a missing part could hide a recovery key.
    private static func genesis(in answer: CeremonyAnswer) throws(CommandFailure) -> GenesisRecord? {
        guard answer.genesisOutput != nil || answer.encryptedShares != nil || answer.recoveryWrappedKey != nil else {
            return nil
        }
        return try GenesisRecord(answer)
    }

    private static func envelope(_ bytes: [UInt8], _ json: JSONValue?) throws(QuorumError) -> ManifestEnvelope {
        if let json {
            guard json.member("manifest") == nil else { return try ManifestEnvelope.decode(bytes) }
            return ManifestEnvelope(manifest: try Manifest.decode(bytes))
        }
        // Borsh does not name its type, but at most one of the two ends exactly at the last byte.
        if let envelope = try? ManifestEnvelope.decode(bytes) { return envelope }
        return ManifestEnvelope(manifest: try Manifest.decode(bytes))
    }

    /// Checks the manifest.
    ///
    /// - Throws: ``CommandFailure`` with what is wrong and where.
    package func checked() throws(CommandFailure) -> CheckedManifest {
        do {
            return try CheckedManifest(manifest)
        } catch {
            throw .failed("The manifest is invalid: \(error.words(in: manifest)).")
        }
    }
}

extension ManifestFlaw {
    /// What is wrong and where, as the end of a sentence.
    package func words(in manifest: Manifest) -> String {
        switch place {
        case .quorumKey: "\(error.words) (see the quorum key)"
        case .threshold(let role):
            "the threshold of the \(role.words) is \(role.set(of: manifest).threshold), which isn't valid for "
                + "\(role.set(of: manifest).members.count) members"
        case .memberAlias(let role, let index), .memberKey(let role, let index):
            "\(error.words) (see member \(index + 1) of the \(role.words))"
        }
    }

    /// What is wrong, for a script.
    package var name: String {
        switch place {
        case .quorumKey: "quorum_key"
        case .threshold(.manifestSet): "manifest_threshold"
        case .threshold(.shareSet): "share_threshold"
        case .memberAlias(.manifestSet, _), .memberKey(.manifestSet, _): "manifest_members"
        case .memberAlias(.shareSet, _), .memberKey(.shareSet, _): "share_members"
        }
    }
}

extension CheckedMembers.Role {
    fileprivate var words: String {
        switch self {
        case .manifestSet: "manifest set"
        case .shareSet: "share set"
        }
    }

    fileprivate func set(of manifest: Manifest) -> MemberSet {
        switch self {
        case .manifestSet: manifest.manifestSet
        case .shareSet: manifest.shareSet
        }
    }
}

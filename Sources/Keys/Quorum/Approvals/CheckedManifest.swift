// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives

/// A valid manifest with its hash and keys. Only the check creates one.
package struct CheckedManifest: Equatable, Sendable {
    package let manifest: Manifest
    /// 32 bytes.
    package let hash: [UInt8]
    package let quorumKey: QuorumPublicKey
    package let manifestSet: CheckedMembers
    package let shareSet: CheckedMembers
    private let hashedBytes: [UInt8]

    /// Checks both sets and the quorum key.
    ///
    /// - Throws: ``ManifestFlaw``.
    package init(_ manifest: Manifest) throws(ManifestFlaw) {
        try self.init(
            manifest,
            manifestSet: CheckedMembers(manifest.manifestSet, as: .manifestSet),
            shareSet: CheckedMembers(manifest.shareSet, as: .shareSet)
        )
    }

    /// Checks a manifest whose sets have already been checked.
    ///
    /// - Throws: ``ManifestFlaw``, also for a share set that was only checked as a manifest set.
    init(_ manifest: Manifest, manifestSet: CheckedMembers, shareSet: CheckedMembers) throws(ManifestFlaw) {
        guard manifestSet.set == manifest.manifestSet else {
            throw ManifestFlaw(.malformedManifest, at: .threshold(.manifestSet))
        }
        guard shareSet.set == manifest.shareSet else {
            throw ManifestFlaw(.malformedManifest, at: .threshold(.shareSet))
        }
        guard shareSet.threshold >= CheckedMembers.Role.shareSet.lowestThreshold else {
            throw ManifestFlaw(.badThreshold, at: .threshold(.shareSet))
        }
        do {
            quorumKey = try QuorumPublicKey(manifest.namespace.quorumKey)
        } catch {
            throw ManifestFlaw(error, at: .quorumKey)
        }
        self.manifest = manifest
        self.manifestSet = manifestSet
        self.shareSet = shareSet
        hashedBytes = manifest.hashedBytes()
        hash = SHA256.digest(hashedBytes)
    }

    /// The encoded envelope of this manifest with approvals of the manifest set.
    package func envelope(with approvals: [Approval]) -> [UInt8] {
        let envelope = ManifestEnvelope(manifest: manifest, manifestSetApprovals: approvals)
        return manifest.version == .v2 ? envelope.canonical(around: hashedBytes) : envelope.encoded()
    }

    /// The valid ones of some approvals, one for each member.
    ///
    /// QuorumOS refuses an envelope for one bad approval among enough good ones; here an added invalid approval does no
    /// harm. Members are named as the manifest spells them.
    package func valid(_ approvals: [Approval]) -> [Approval] {
        var seen: Set<Int> = []
        return approvals.compactMap { approval in
            guard let index = manifestSet.index(of: approval.member), !seen.contains(index),
                (try? manifestSet.keys[index].verify(approval.signature, of: hash)) != nil
            else { return nil }
            seen.insert(index)
            return Approval(signature: approval.signature, member: manifestSet.set.members[index])
        }
    }
}

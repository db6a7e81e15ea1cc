// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol
package import Quorum

/// Decides whether the enclave of another manifest may have this one's quorum key: its manifest must be the same, an
/// update that the same members approved, or one whose other members the quorum key has confirmed.
struct SuccessorChecks {
    let held: AdoptedManifest
    let rules: TrustRules
    /// Changes of members, oldest first, not yet checked.
    var successions: [Succession] = []

    /// Checks a manifest.
    ///
    /// The content is compared before the approvals are counted, so that the error names the actual cause.
    ///
    /// - Parameter approvals: not yet checked.
    /// - Throws: ``EnclaveError/Code/otherQuorumKey``, ``EnclaveError/Code/otherNamespace``,
    ///   ``EnclaveError/Code/otherManifestSet``, ``EnclaveError/Code/shareSetChanged``,
    ///   ``EnclaveError/Code/lowerNonce``, ``EnclaveError/Code/notEnoughApprovals``.
    func check(_ candidate: CheckedManifest, approvals: [Approval]) throws(EnclaveError) {
        guard candidate.hash != held.checked.hash else {
            guard rules.requiresApprovals, !held.isApproved else { return }
            var known = held
            known.add(candidate.valid(approvals))
            guard known.isApproved else { throw Self.notEnoughApprovals }
            return
        }
        try compare(candidate)
        // The candidate has the members of this manifest, or those whom they have confirmed.
        guard candidate.valid(approvals).count >= candidate.manifestSet.threshold else {
            throw Self.notEnoughApprovals
        }
    }

    private static let notEnoughApprovals = EnclaveError(
        .notEnoughApprovals, field: "manifest_envelope.manifestSetApprovals")

    private func compare(_ candidate: CheckedManifest) throws(EnclaveError) {
        let own = held.checked
        try candidate.demandKey(of: own)
        let isConfirmed = successions.lead(from: own.hash, to: candidate.hash, by: own.quorumKey)
        guard isConfirmed || candidate.manifestSet.set.isSame(as: own.manifestSet.set) else {
            throw EnclaveError(.otherManifestSet, field: "manifest_envelope.manifest.manifestSet")
        }
        // Order matters: a member's position is the x of their share.
        guard isConfirmed || candidate.shareSet.set.hasSamePeople(as: own.shareSet.set) else {
            throw EnclaveError(.shareSetChanged, field: "manifest_envelope.manifest.shareSet")
        }
        try candidate.demandHigherNonce(than: own)
        guard !candidate.mayRestoreMachine(after: own) else {
            throw EnclaveError(.lowerNonce, field: "manifest_envelope.manifest.enclave.qosCommit")
        }
    }
}

/// What every manifest that follows another one must have.
extension CheckedManifest {
    /// - Throws: ``EnclaveError/Code/otherQuorumKey``, ``EnclaveError/Code/otherNamespace``.
    package func demandKey(of held: CheckedManifest) throws(EnclaveError) {
        guard quorumKey == held.quorumKey else {
            throw EnclaveError(.otherQuorumKey, field: "manifest_envelope.manifest.namespace.quorumKey")
        }
        guard manifest.namespace.name.utf8.elementsEqual(held.manifest.namespace.name.utf8) else {
            throw EnclaveError(.otherNamespace, field: "manifest_envelope.manifest.namespace.name")
        }
    }

    /// - Throws: ``EnclaveError/Code/lowerNonce``.
    func demandHigherNonce(than held: CheckedManifest) throws(EnclaveError) {
        guard manifest.namespace.nonce > held.manifest.namespace.nonce else {
            throw EnclaveError(.lowerNonce, field: "manifest_envelope.manifest.namespace.nonce")
        }
    }
}

extension MemberSet {
    /// Whether another set has the same threshold and members, in any order. Each member is in a set only once.
    fileprivate func isSame(as other: MemberSet) -> Bool {
        threshold == other.threshold && members.count == other.members.count
            && members.allSatisfy { member in other.members.contains { $0.isSamePerson(as: member) } }
    }
}

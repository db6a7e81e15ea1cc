// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum

/// Decides whether an enclave may split its quorum key among the members of another manifest.
struct MemberChangeChecks {
    /// The manifest of the present members.
    let held: CheckedManifest
    /// Milliseconds since 1970, UTC.
    let now: Int64

    /// Checks a request.
    ///
    /// - Parameter envelope: from the request.
    /// - Returns: the new manifest.
    /// - Throws: ``EnclaveError/Code/badManifest``, ``EnclaveError/Code/otherQuorumKey``,
    ///   ``EnclaveError/Code/otherNamespace``, ``EnclaveError/Code/lowerNonce``,
    ///   ``EnclaveError/Code/measurementMismatch`` for a manifest that also changes the program,
    ///   ``EnclaveError/Code/badApprovalTime``, ``EnclaveError/Code/unknownApprover``,
    ///   ``EnclaveError/Code/badApproval``, ``EnclaveError/Code/notEnoughApprovals``.
    func check(
        _ request: ChangeMembersRequest, _ envelope: ManifestEnvelope
    ) throws(EnclaveError) -> CheckedManifest {
        let next = try ManifestAdmission.check(envelope.manifest)
        try compare(next)
        guard request.validUntil > now, request.validUntil - now <= Limits.longestApprovalMilliseconds else {
            throw EnclaveError(.badApprovalTime, field: "valid_until_ms")
        }
        try checkPresent(
            request.approvals,
            of: MemberChange(before: held.hash, after: next.hash, validUntil: UInt64(request.validUntil)))
        try checkNew(next, next.valid(envelope.manifestSetApprovals))
        return next
    }

    private func compare(_ next: CheckedManifest) throws(EnclaveError) {
        try next.demandKey(of: held)
        try next.demandHigherNonce(than: held)
        guard next.manifest.pivot == held.manifest.pivot, next.manifest.enclave == held.manifest.enclave else {
            throw EnclaveError(.measurementMismatch, field: "manifest_envelope.manifest.enclave")
        }
    }

    /// Enough of the present members must approve in each role: those who decide, and those who hold shares.
    private func checkPresent(
        _ approvals: [ChangeMembersRequest.Approval], of change: MemberChange
    ) throws(EnclaveError) {
        guard approvals.count <= 4 * CheckedMembers.most else { throw EnclaveError(.outOfRange, field: "approvals") }
        var deciding: Set<Int> = []
        var sharing: Set<Int> = []
        for (index, approval) in approvals.enumerated() {
            guard let role = CheckedMembers.Role(number: approval.role) else {
                throw EnclaveError(.outOfRange, field: "approvals", index: index, "role")
            }
            let members = held.members(as: role)
            guard let place = members.index(ofAlias: approval.memberAlias) else {
                throw EnclaveError(.unknownApprover, field: "approvals", index: index, "member_alias")
            }
            do {
                try members.keys[place].verify(approval.signature, of: change.message(as: role))
            } catch {
                if error.isOfTheMachine { throw EnclaveError(lower: error) }
                throw EnclaveError(.badApproval, field: "approvals", index: index, "signature")
            }
            if role == .manifestSet { deciding.insert(place) } else { sharing.insert(place) }
        }
        guard deciding.count >= held.manifestSet.threshold, sharing.count >= held.shareSet.threshold else {
            throw EnclaveError(.notEnoughApprovals, field: "approvals")
        }
    }

    /// Enough of the new members must approve the new manifest, and among them everyone who joins: they show that they
    /// have their keys.
    private func checkNew(_ next: CheckedManifest, _ approvals: [Approval]) throws(EnclaveError) {
        let known = Set((held.manifestSet.keys + held.shareSet.keys).map(\.bytes))
        let approved = Set(approvals.map(\.member.publicKey))
        let joining = (next.manifestSet.keys + next.shareSet.keys).map(\.bytes).filter { !known.contains($0) }
        guard approvals.count >= next.manifestSet.threshold, approved.isSuperset(of: joining) else {
            throw EnclaveError(.notEnoughApprovals, field: "manifest_envelope.manifestSetApprovals")
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
package import Quorum

/// A manifest and its valid approvals, one for each member who approved.
package struct ApprovedManifest: Equatable, Sendable {
    package let checked: CheckedManifest
    /// Those that are valid.
    package private(set) var approvals: [Approval] = []

    init(_ checked: CheckedManifest) {
        self.checked = checked
    }

    /// Adds those that are valid. A member who approved twice counts once, and the earlier approval stays.
    mutating func add(_ others: [Approval]) {
        let new = others.filter { other in !approvals.contains { $0.member.isSamePerson(as: other.member) } }
        approvals += checked.valid(new)
    }

    var hash: [UInt8] { checked.hash }

    package var envelope: ManifestEnvelope {
        ManifestEnvelope(manifest: checked.manifest, manifestSetApprovals: approvals)
    }

    /// How many more members must approve.
    package var missing: Int { max(0, checked.manifestSet.threshold - approvals.count) }

    /// Whether enough members of an earlier manifest have approved it, at a level that the key can get.
    func isUpdate(of earlier: CheckedManifest) -> Bool {
        missing == 0 && checked.nonce >= earlier.nonce && checked.hasMembers(of: earlier)
            && earlier.place.mayMove(to: checked.place)
    }

    /// The members who have not approved yet.
    package var silent: [String] {
        checked.manifestSet.set.members.filter { member in !approvals.contains { $0.member == member } }.map(\.alias)
    }
}

extension CheckedManifest {
    /// Whether both have the same people and thresholds, in both sets.
    package func hasMembers(of other: CheckedManifest) -> Bool {
        manifestSet.set == other.manifestSet.set && shareSet.set == other.shareSet.set
    }

    package var nonce: UInt32 { manifest.namespace.nonce }

    /// The base that it names. A change of members has none, and neither has a proposal by an earlier release.
    var link: ManifestLink? { ManifestLink(in: manifest).flatMap { $0.nonce == nonce ? $0 : nil } }

    /// Whether it's a pending change that only renews the shares, and so looks like an approved update. Anyone can
    /// claim that a change is pending, so this holds back only one that changes nothing else.
    func awaitsSplit(after parent: CheckedManifest, pending: Set<[UInt8]>) -> Bool {
        pending.contains(hash) && manifest.enclave == parent.manifest.enclave && manifest.pivot == parent.manifest.pivot
    }

    /// Whether this change of release or machines directly continues a chain, whatever its approvals.
    ///
    /// One that names no base does so only until the first that does, and only if it doesn't visibly undo another.
    func continues(_ chain: [CheckedManifest]) -> Bool {
        guard let head = chain.last, nonce > head.nonce, hasMembers(of: head) else { return false }
        if let link { return link.baseHash == head.hash && link.baseNonce == head.nonce }
        guard (chain + [self]).allSatisfy({ ManifestLink(in: $0.manifest) == nil }) else { return false }
        let restoresMachine = chain.formerMachines.contains(where: machines.contains)
        // No command changes both, except for a move to Nitro.
        let changesBoth = !hasBuild(of: head) && machines != head.machines && level != .nitro
        return !restoresMachine && !changesBoth
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
package import Protocol
package import Quorum
package import Session
import TextFormats

/// Everything about a quorum key that its members need, in one file without secrets: the genesis with the encrypted
/// shares, the manifests with their approvals, and the answers to drills.
package struct QuorumFile: Sendable {
    /// The answer to the genesis.
    package let genesis: StoredGenesis
    /// The manifest of each release and each change of members, oldest first, with valid approvals only. There is at
    /// least one.
    package private(set) var manifests: [ApprovedManifest]
    /// The shares of the genesis, then those of each change of members.
    package private(set) var splits: [SplitShares]
    /// A change of members that waits for approvals.
    package private(set) var change: ApprovedChange?
    /// The last answer of each member.
    package private(set) var drills: [DrillAnswer] = []
    /// The attestation document of the enclave that waits for shares, for members who do not reach its gateway.
    package var document: [UInt8]?
    /// Whether an earlier release wrote it, in another format.
    package var isEarlier = false

    /// - Parameter envelopes: manifests for the key of the genesis, in any order.
    /// - Throws: ``CommandFailure`` for a manifest that is invalid or belongs to another key.
    package init(_ genesis: StoredGenesis, _ envelopes: [ManifestEnvelope]) throws(CommandFailure) {
        self.genesis = genesis
        manifests = [ApprovedManifest(genesis.manifest)]
        splits = [SplitShares(genesis)]
        for envelope in envelopes { try add(envelope) }
    }

    /// The newest manifest, which may be a proposal that anyone has added. It is only for approving.
    package var newest: ApprovedManifest { manifests[manifests.count - 1] }

    /// The nonce of the present manifest, if the newest one is only a proposal.
    package var nonceBeforeProposal: UInt32? {
        let present = present.manifest.checked
        return present.hash == newest.checked.hash ? nil : present.nonce
    }

    /// The change of members that the newest manifest needs. A later manifest replaces a change that was not finished.
    package var pendingChange: ApprovedChange? {
        change.flatMap { $0.change.after == newest.checked.hash ? $0 : nil }
    }

    /// The manifests that the members stand behind, the oldest first: an enclave has split the key for it, or the
    /// members of that time have approved it. Any other is only a proposal, and so is one with a level that the key
    /// cannot get.
    package var confirmed: [ApprovedManifest] {
        var confirmed: [ApprovedManifest] = []
        for candidate in manifests {
            let checked = candidate.checked
            let isSplit = splits.contains { $0.commitments.manifestHash == checked.hash && $0.fit(checked) }
            let isUpdate = candidate.missing == 0 && confirmed.last?.checked.hasMembers(of: checked) == true
            let mayMove = (confirmed.last?.checked ?? genesis.manifest).place.mayMove(to: checked.place)
            if isSplit || isUpdate, mayMove { confirmed.append(candidate) }
        }
        return confirmed
    }

    /// The newest confirmed manifest, and its shares.
    package var present: (manifest: ApprovedManifest, shares: SplitShares) {
        let manifest = confirmed.last ?? ApprovedManifest(genesis.manifest)
        return (manifest, shares(for: manifest.checked) ?? splits[0])
    }

    /// The last finished change of members: its manifest, and the shares that an enclave made for it.
    var lastChange: (manifest: ApprovedManifest, shares: SplitShares)? {
        for manifest in manifests.reversed() {
            if let shares = splits.last(where: { $0.commitments.proveChange(to: manifest.checked) }) {
                return (manifest, shares)
            }
        }
        return nil
    }

    /// The shares that enclaves accept for a manifest.
    package func shares(for manifest: CheckedManifest) -> SplitShares? {
        splits.last { $0.fit(manifest) }
    }

    /// The newest confirmed manifest for an executable, given by its SHA-256.
    package func manifest(forApplication hash: [UInt8]) -> ApprovedManifest? {
        confirmed.last { $0.checked.manifest.pivot.hash == hash }
    }

    /// The manifest with this hash.
    package func manifest(withHash hash: [UInt8]) -> ApprovedManifest? {
        manifests.first { $0.checked.hash == hash }
    }
}

/// A manifest and its valid approvals, one for each member who approved.
package struct ApprovedManifest: Equatable, Sendable {
    package let checked: CheckedManifest
    /// Those that are valid.
    package fileprivate(set) var approvals: [Approval] = []

    fileprivate init(_ checked: CheckedManifest) {
        self.checked = checked
    }

    package var envelope: ManifestEnvelope {
        ManifestEnvelope(manifest: checked.manifest, manifestSetApprovals: approvals)
    }

    /// How many more members must approve.
    package var missing: Int { max(0, checked.manifestSet.threshold - approvals.count) }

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
}

// MARK: - Adding

extension QuorumFile {
    /// Adds a manifest with its approvals, or only the approvals that are missing. Invalid approvals are left out.
    ///
    /// - Throws: ``CommandFailure`` for a manifest that is invalid or belongs to another key.
    package mutating func add(_ envelope: ManifestEnvelope) throws(CommandFailure) {
        let hash = envelope.manifest.hash()
        if let place = manifests.firstIndex(where: { $0.checked.hash == hash }) {
            return add(envelope.manifestSetApprovals, at: place)
        }
        let checked = try OfferedManifest(envelope).checked()
        let own = genesis.manifest
        guard checked.quorumKey == own.quorumKey,
            checked.manifest.namespace.name.utf8.elementsEqual(own.manifest.namespace.name.utf8)
        else { throw .otherQuorum }
        let place =
            manifests.firstIndex { $0.checked.manifest.namespace.nonce > checked.manifest.namespace.nonce }
            ?? manifests.count
        manifests.insert(ApprovedManifest(checked), at: place)
        add(envelope.manifestSetApprovals, at: place)
    }

    private mutating func add(_ approvals: [Approval], at place: Int) {
        let known = manifests[place].approvals
        // A member who approved twice counts once, and the earlier approval stays.
        manifests[place].approvals = manifests[place].checked.valid(known + approvals)
    }

    /// Adds an approval to the manifest that it signs.
    ///
    /// - Throws: ``CommandFailure`` if it is not a valid approval of any of them.
    package mutating func add(_ approval: Approval) throws(CommandFailure) {
        guard let place = manifests.lastIndex(where: { !$0.checked.valid([approval]).isEmpty }) else {
            throw .failed(
                "The approval from \(approval.member.alias.quoted) is not for this quorum file.",
                hint: "Ask this member to run renclave approve with the same file.")
        }
        add([approval], at: place)
    }

    /// Adds a change of members, or the approvals that are missing. The change to the later manifest replaces the other
    /// one.
    package mutating func add(_ other: ApprovedChange, _ approvals: [ChangeMembersRequest.Approval]) {
        guard let before = manifest(withHash: other.change.before)?.checked,
            let after = manifest(withHash: other.change.after)?.checked
        else { return }
        var merged = other
        if let change, change.change != other.change {
            let known = manifest(withHash: change.change.after)?.checked.manifest.namespace.nonce ?? 0
            guard
                (known, change.change.validUntil) < (after.manifest.namespace.nonce, other.change.validUntil)
            else { return }
        } else if let change {
            merged = change
        }
        merged.add(approvals, before)
        change = merged
    }

    /// Adds the shares that an enclave made for other members. The change is then done.
    ///
    /// - Throws: ``CommandFailure`` if they are for none of the manifests.
    package mutating func add(_ split: SplitShares) throws(CommandFailure) {
        guard let manifest = manifest(withHash: split.commitments.manifestHash), split.fit(manifest.checked) else {
            throw .otherQuorum
        }
        if !splits.contains(where: { $0.commitments == split.commitments }) {
            splits.append(split)
            // If two enclaves made the same change, all copies of the file must prefer the same shares.
            splits.sort { $0.order.lexicographicallyPrecedes($1.order) }
        }
        if change?.change.after == manifest.checked.hash { change = nil }
    }

    /// Adds the answer to a drill, unless there is a later one.
    ///
    /// - Throws: ``CommandFailure`` if the member did not sign it for their share.
    package mutating func add(_ answer: DrillAnswer) throws(CommandFailure) {
        guard let entry = splits.lazy.flatMap(\.commitments.shares).last(where: { answer.isValid(for: $0) }) else {
            throw .failed(
                """
                The drill response from \(answer.alias.quoted) is not valid for this quorum file. Ask this member to \
                run renclave drill with the same file.
                """)
        }
        if let known = drills.firstIndex(where: { $0.isValid(for: entry) }) {
            guard drills[known].moment.milliseconds < answer.moment.milliseconds else { return }
            drills.remove(at: known)
        }
        drills.append(answer)
    }

    /// Puts another copy of a split in its place. No signature covers the encrypted shares, so only their owners can
    /// tell a damaged copy from a whole one.
    mutating func replace(_ split: SplitShares) {
        guard let place = splits.firstIndex(where: { $0.commitments == split.commitments }), place > 0 else { return }
        splits[place] = split
    }

    /// The file as it was when this was its present manifest: without later manifests, and so without proposals.
    package func through(_ last: CheckedManifest) -> QuorumFile {
        var earlier = self
        earlier.manifests = confirmed.filter { $0.checked.nonce <= last.nonce }
        if earlier.manifests.isEmpty { earlier.manifests = [ApprovedManifest(genesis.manifest)] }
        let kept = earlier.manifests.map(\.checked.hash)
        earlier.splits.removeAll { $0.json != nil && !kept.contains($0.commitments.manifestHash) }
        let shares = earlier.splits.flatMap(\.commitments.shares)
        earlier.drills.removeAll { answer in !shares.contains(where: answer.isValid) }
        earlier.change = nil
        return earlier
    }

    /// Adds everything that another copy has and this one lacks.
    ///
    /// - Throws: ``CommandFailure`` for the file of another quorum key.
    package mutating func add(_ other: QuorumFile) throws(CommandFailure) {
        for manifest in other.manifests { try add(manifest.envelope) }
        if let change = other.change { add(ApprovedChange(change.change), change.approvals) }
        for split in other.splits where split.json != nil { try add(split) }
        for answer in other.drills { try add(answer) }
        document = other.document ?? document
    }
}

extension CommandFailure {
    /// A file that belongs to another ceremony.
    static var otherQuorum: Self {
        .failed(
            "These files are for different quorum keys. Nothing was changed. Use only copies of the same quorum file.")
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
package import Protocol
package import Quorum
import QuotedText
package import Session

/// Everything about a quorum key that its members need, in one file without secrets: the genesis, the chain of
/// manifests with their approvals, the encrypted shares, and the answers to drills. ``Following`` decides what it
/// adopts.
package struct QuorumFile: Sendable {
    /// The answer to the genesis.
    package let genesis: StoredGenesis
    /// The manifests that the members stand behind, from the genesis on.
    package internal(set) var confirmed: [ApprovedManifest]
    /// Manifests that anyone may have added, in the order of their nonces.
    var proposed: [ApprovedManifest] = []
    /// Completed changes on branches that were given up.
    package internal(set) var abandoned: [ApprovedManifest] = []
    /// The members' decisions at forks. They're verified when they're counted.
    var choices: [BranchChoice] = []
    /// The shares of the genesis, then those of each change of members, including abandoned ones.
    package internal(set) var shareSets: [ShareSet]
    /// A change of members that waits for approvals.
    package internal(set) var change: ApprovedChange?
    /// The attestation document of the enclave that waits for shares, for members who do not reach its gateway.
    package var document: [UInt8]?
    /// The identifier of the set that this enclave expects, if the members have several.
    var expectedShares: [UInt8]?
    /// Whether an earlier release wrote it, in another format.
    package var isEarlier = false

    /// A file with nothing but the genesis.
    package init(_ genesis: StoredGenesis) {
        self.genesis = genesis
        confirmed = [ApprovedManifest(genesis.manifest)]
        shareSets = [ShareSet(SplitShares(genesis))]
    }

    /// The confirmed manifests and the proposals, oldest first.
    package var manifests: [ApprovedManifest] { (confirmed + proposed).sorted { $0.checked.nonce < $1.checked.nonce } }

    /// The end of the chain.
    package var head: ApprovedManifest { confirmed[confirmed.count - 1] }

    /// The newest manifest, which may be a proposal. It is only for approving.
    package var newest: ApprovedManifest { proposed.last { $0.checked.nonce >= head.checked.nonce } ?? head }

    /// The nonce of the present manifest, if the newest one is only a proposal.
    package var nonceBeforeProposal: UInt32? { head.hash == newest.hash ? nil : head.checked.nonce }

    /// The change of members that the newest manifest needs. A later manifest replaces a change that was not finished.
    package var pendingChange: ApprovedChange? {
        change.flatMap { $0.change.after == newest.checked.hash ? $0 : nil }
    }

    /// The newest confirmed manifest for an executable, given by its SHA-256.
    package func manifest(forApplication hash: [UInt8]) -> ApprovedManifest? {
        confirmed.last { $0.checked.manifest.pivot.hash == hash }
    }

    /// The confirmed or proposed manifest with this hash.
    package func manifest(withHash hash: [UInt8]) -> ApprovedManifest? {
        (confirmed + proposed).first { $0.hash == hash }
    }

    /// Whether a manifest is in the chain.
    package func hasConfirmed(_ hash: [UInt8]) -> Bool { confirmed.contains { $0.hash == hash } }

    /// The file as it was when this was its present manifest: without later manifests, and so without proposals.
    package func through(_ last: CheckedManifest) -> QuorumFile {
        var earlier = self
        if let end = confirmed.firstIndex(where: { $0.hash == last.hash }) {
            earlier.confirmed = Array(confirmed[...end])
        }
        let kept = Set((earlier.confirmed + abandoned).map(\.hash))
        earlier.shareSets.removeAll { !kept.contains($0.commitments.manifestHash) }
        earlier.proposed = []
        earlier.change = nil
        return earlier
    }

    /// Some of its manifests, with their shares, drills and pending change.
    func offer(of manifests: [ApprovedManifest]) -> QuorumOffer {
        let hashes = Set(manifests.map(\.hash))
        let sets = shareSets.filter { hashes.contains($0.commitments.manifestHash) }
        var offer = QuorumOffer(
            envelopes: manifests.map(\.envelope), splits: sets.flatMap(\.bestCopiesFirst).filter { $0.json != nil },
            drills: sets.flatMap(\.drills))
        if let change, hashes.contains(change.change.after) { offer.changes = [(change, change.approvals)] }
        return offer
    }

    /// All that it has, for another copy.
    package var offer: QuorumOffer { offer(of: manifests + abandoned) + QuorumOffer(choices: choices) }
}

// MARK: - Adding

extension QuorumFile {
    /// Follows what the user has passed to a command.
    ///
    /// - Throws: ``CommandFailure`` for a part that is invalid or belongs to another key. Nothing has changed then.
    @discardableResult
    package mutating func add(_ offer: QuorumOffer) throws(CommandFailure) -> Following {
        let following = Following(self, offer, by: .file)
        if let rejection = following.rejections.first { throw rejection }
        self = following.file
        return following
    }

    /// Follows another copy.
    @discardableResult
    package mutating func add(_ other: QuorumFile) throws(CommandFailure) -> Following {
        let following = try add(other.offer)
        if other.document != nil {
            document = other.document
            expectedShares = other.expectedShares
        }
        return following
    }

    /// Adds a manifest with its approvals, or only the approvals that are missing. Invalid approvals are left out.
    package mutating func add(_ envelope: ManifestEnvelope) throws(CommandFailure) {
        try add(QuorumOffer(envelopes: [envelope]))
    }

    /// Adds the shares that an enclave made for other members. The change is then done.
    package mutating func add(_ split: SplitShares) throws(CommandFailure) { try add(QuorumOffer(splits: [split])) }

    /// Adds an approval to the manifest that it signs.
    ///
    /// - Throws: ``CommandFailure`` if it is not a valid approval of any of them.
    package mutating func add(_ approval: Approval) throws(CommandFailure) {
        guard let signed = manifests.last(where: { !$0.checked.valid([approval]).isEmpty }) else {
            throw .failed(
                "The approval from \(approval.member.alias.quoted) is not for this quorum file.",
                hint: "Ask this member to run renclave approve with the same file.")
        }
        try add(ManifestEnvelope(manifest: signed.checked.manifest, manifestSetApprovals: [approval]))
    }

    /// Adds a change of members, or the approvals that are missing. The change to the later manifest replaces the other
    /// one.
    package mutating func add(_ other: ApprovedChange, _ approvals: [ChangeMembersRequest.Approval]) {
        guard let before = manifest(withHash: other.change.before)?.checked,
            let after = proposed.first(where: { $0.hash == other.change.after })?.checked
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
}

extension CommandFailure {
    /// A file that belongs to another ceremony.
    static var otherQuorum: Self {
        .failed(
            "These files are for different quorum keys. Nothing was changed. Use only copies of the same quorum file.")
    }
}

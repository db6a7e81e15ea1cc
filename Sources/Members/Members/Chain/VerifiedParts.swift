// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Session

/// The manifests, approvals, shares and drills of one quorum key whose signatures are valid, on any branch.
struct VerifiedParts: Sendable {
    /// In the order of their arrival, so the genesis is first.
    private(set) var manifests: [ApprovedManifest]
    private(set) var shareSets: [ShareSet]
    /// Why offered parts were left out.
    private(set) var rejections: [CommandFailure] = []
    /// The manifests that are claimed to be pending changes of members. That claim isn't verified.
    private(set) var pendingChanges: Set<[UInt8]>
    private var positions: [[UInt8]: Int] = [:]

    init(of file: QuorumFile) {
        manifests = file.confirmed + file.proposed + file.abandoned
        shareSets = file.shareSets
        pendingChanges = Set([file.change?.change.after].compactMap(\.self))
        for (position, manifest) in manifests.enumerated() { positions[manifest.hash] = position }
    }

    /// For a reader who has only manifests.
    init(chain: [CheckedManifest]) {
        manifests = chain.map(ApprovedManifest.init)
        shareSets = []
        pendingChanges = []
        for (position, manifest) in manifests.enumerated() { positions[manifest.hash] = position }
    }

    subscript(hash: [UInt8]) -> ApprovedManifest? { positions[hash].map { manifests[$0] } }

    /// For each change of members, the base that the quorum key has signed.
    var splitBases: [[UInt8]: [UInt8]] {
        let steps = shareSets.compactMap(\.commitments.successions.last)
        return Dictionary(steps.map { ($0.after, $0.before) }) { first, _ in first }
    }

    mutating func add(_ offer: QuorumOffer) {
        pendingChanges.formUnion(offer.changes.map(\.change.change.after))
        for envelope in offer.envelopes {
            do { try add(envelope) } catch { rejections.append(error) }
        }
        // Signed copies come first, because they make unsigned ones unnecessary.
        for split in offer.splits.filter(\.isSigned) + offer.splits.filter({ !$0.isSigned }) {
            do { try add(split) } catch { rejections.append(error) }
        }
        // An answer that fits no set may be for shares that this tool hasn't seen.
        for place in shareSets.indices {
            for answer in offer.drills { shareSets[place].add(answer) }
        }
    }

    private mutating func add(_ envelope: ManifestEnvelope) throws(CommandFailure) {
        let offered = OfferedManifest(envelope)
        let position = positions[offered.hash] ?? manifests.count
        if position == manifests.count {
            let (checked, own) = (try offered.checked(), manifests[0].checked)
            guard checked.quorumKey == own.quorumKey,
                checked.manifest.namespace.name.utf8.elementsEqual(own.manifest.namespace.name.utf8)
            else { throw .otherQuorum }
            manifests.append(ApprovedManifest(checked))
            positions[offered.hash] = position
        }
        manifests[position].add(envelope.manifestSetApprovals)
    }

    private mutating func add(_ split: SplitShares) throws(CommandFailure) {
        guard split.commitments.epoch > 0 else { throw .damagedShares }
        if let place = shareSets.firstIndex(where: { $0.hasCommitments(of: split) }) {
            guard shareSets[place].commitments == split.commitments || provesChange(split) else { throw .damagedShares }
            return shareSets[place].add(split)
        }
        guard provesChange(split) else { throw .damagedShares }
        shareSets.append(ShareSet(split))
    }

    private func provesChange(_ split: SplitShares) -> Bool {
        self[split.commitments.manifestHash].map { split.commitments.proveChange(to: $0.checked) } == true
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
package import Session
package import TextFormats

/// What a quorum file becomes after an offer. This is the only way in which its chain changes, and it does no I/O.
///
/// The chain advances by changes that name its end as their base. At a fork it stays on its own branch, unless enough
/// members who are on both branches have chosen the other.
package struct Following: Sendable {
    /// How an offer has arrived.
    package enum Transport: Sendable {
        /// Anyone may have sent it, so the file takes no proposals and only a few unproven copies of shares.
        case gateway
        /// The user has passed it to the command.
        case file
    }

    /// The updated file.
    package private(set) var file: QuorumFile
    /// Every rival of the file's branch, including those that are settled.
    package private(set) var forks: [QuorumFork] = []

    private let earlier: QuorumFile
    private let offer: QuorumOffer
    private let transport: Transport
    private let parts: VerifiedParts
    private let tree: ManifestTree
    private var head: [UInt8]
    private var abandoned: Set<[UInt8]>
    private var choices: [BranchChoice]

    /// - Parameter isPreferred: picks among continuations that arrive together, as the file's own proposal does.
    package init(
        _ file: QuorumFile, _ offer: QuorumOffer, by transport: Transport,
        preferring isPreferred: (CheckedManifest) -> Bool = { _ in false }
    ) {
        self.offer = transport == .gateway ? offer.about(file.genesis.manifest.quorumKey) : offer
        var parts = VerifiedParts(of: file)
        parts.add(self.offer)
        self.parts = parts
        self.file = file
        self.transport = transport
        earlier = file
        tree = ManifestTree(
            chain: file.confirmed.map(\.checked), others: parts.manifests,
            splitBases: parts.splitBases, pending: parts.pendingChanges)
        head = file.head.hash
        abandoned = Set(file.abandoned.map(\.hash))
        choices = file.choices + offer.choices
        advance { $0.hash == file.proposed.last?.hash || isPreferred($0) }
        rebuildFile()
    }

    /// The forks about which the user must be told.
    package var openForks: [QuorumFork] { forks.filter { !$0.isSettled(given: abandoned) } }

    /// Why offered parts were left out as forged, damaged or foreign.
    package var rejections: [CommandFailure] { parts.rejections }

    /// The valid sets of shares on all branches.
    var offeredShareSets: [ShareSet] { parts.shareSets }

    // MARK: Moving

    /// Each move abandons a change or goes deeper, so this ends.
    private mutating func advance(preferring isPreferred: (CheckedManifest) -> Bool) {
        while true {
            head = tree.end(after: head, avoiding: abandoned, preferring: isPreferred)
            findForks()
            guard let destination = forks.compactMap({ $0.destination(avoiding: abandoned) }).first else { break }
            move(to: destination.hash)
        }
        for fork in forks where fork.isSettled(given: abandoned) { abandoned.formUnion(fork.other.map(\.hash)) }
    }

    private mutating func findForks() {
        forks = tree.leaves.compactMap { QuorumFork(in: tree, head: head, leaf: $0, choices: choices) }
    }

    private mutating func move(to destination: [UInt8]) {
        abandoned.formUnion(tree.chain(to: head).map(\.hash))
        abandoned.subtract(tree.chain(to: destination).map(\.hash))
        head = destination
    }

    /// The last manifest of each branch, starting with the file's own.
    package var branches: [CheckedManifest] { [file.head.checked] + forks.map(\.rival) }

    /// Takes one of ``branches``, whose words the user has confirmed, and abandons the others.
    package func choosing(_ chosen: CheckedManifest) -> Following {
        var next = self
        next.abandoned.formUnion(forks.flatMap(\.other).map(\.hash))
        next.move(to: chosen.hash)
        next.findForks()
        next.rebuildFile()
        return next
    }

    /// The same, with a member's signature for the other tools.
    package func choosing(
        _ chosen: CheckedManifest, as member: OwnKey, at now: Moment
    ) throws(CommandFailure) -> Following {
        let ownTimes = choices.filter { $0.isSigned(by: member.pair.publicKey) }.map { $0.time + 1 }
        let dropped = branches.map(\.hash).filter { $0 != chosen.hash }.prefix(BranchChoice.mostDropped)
        let choice = try BranchChoice(
            keeping: chosen.hash, dropping: Array(dropped), at: ownTimes.reduce(now.milliseconds, max), by: member)
        var next = self
        next.choices.append(choice)
        next.file.choices.append(choice)
        return next.choosing(chosen)
    }

    // MARK: The resulting file

    private mutating func rebuildFile() {
        file.confirmed = tree.chain(to: head).compactMap { parts[$0.hash] }
        let chain = Set(file.confirmed.map(\.hash))
        abandoned.subtract(chain)
        file.abandoned = parts.manifests.filter { abandoned.contains($0.hash) }
        let kept = chain.union(abandoned)
        file.shareSets = parts.shareSets.filter { kept.contains($0.commitments.manifestHash) }.map { set in
            transport == .file ? set : set.limitingCopies(beyond: earlier.shareSets)
        }
        // Each member's latest choice replaces their earlier one for the same manifest.
        for choice in forks.filter({ abandoned.contains($0.rival.hash) }).flatMap(\.choices)
        where !file.choices.contains(choice) {
            file.choices.removeAll { $0.alias == choice.alias && $0.kept == choice.kept }
            file.choices.append(choice)
        }
        let proposals = transport == .file ? parts.manifests : earlier.proposed.compactMap { parts[$0.hash] }
        file.proposed = proposals.filter(isStillProposed).sorted { $0.checked.nonce < $1.checked.nonce }
        if let change = file.change, !file.proposed.contains(where: { $0.hash == change.change.after }) {
            file.change = nil
        }
        for (change, approvals) in offer.changes where transport == .file {
            file.add(ApprovedChange(change.change), approvals)
        }
        // A file holds one pending change. Without it, a renewal of the shares would be read as an update.
        let (present, pending) = (file.head.checked, file.change?.change.after)
        file.proposed.removeAll { $0.isUpdate(of: present) && $0.hash != pending }
    }

    /// A completed rival must not stay in the file, where a later reader would take it for the next change.
    private func isStillProposed(_ proposal: ApprovedManifest) -> Bool {
        guard !tree.contains(proposal.hash), !abandoned.contains(proposal.hash),
            proposal.checked.nonce > file.head.checked.nonce
        else { return false }
        if let link = proposal.checked.link, link.baseHash != head { return false }
        return !proposal.isUpdate(of: file.head.checked)
            || proposal.checked.awaitsSplit(after: file.head.checked, pending: parts.pendingChanges)
    }
}

// MARK: - What the user is told

extension Following {
    /// A sentence for each thing that the user must know.
    package var warnings: [String] {
        var warnings: [String] = []
        let (old, new) = (earlier.head.checked, file.head.checked)
        if abandoned.contains(old.hash) {
            let wasChosen = forks.contains { $0.other.contains { $0.hash == old.hash } }
            warnings.append(
                wasChosen
                    ? "Warning: The members have chosen manifest \(new.nonce) instead of manifest \(old.nonce), which "
                        + "your quorum file had. Your file now follows their choice."
                    : "Warning: A change of members that completed at the same time has undone a release update. "
                        + "Propose it again with renclave ceremony update.")
        }
        if !openForks.isEmpty {
            warnings.append(
                "Warning: A completed change conflicts with your quorum file, so it wasn't applied. It may bring back "
                    + "a removed member or machine. Talk to the members, then run: renclave ceremony choose")
        }
        return warnings
    }
}

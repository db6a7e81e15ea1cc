// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Protocol
package import Quorum
import Session
package import TextFormats

// What a user's own quorum file takes from the copies at a gateway. These functions decide everything, and do no I/O.

extension QuorumFile {
    /// Adds what follows from this file by signatures alone: later manifests that its members have approved or that the
    /// quorum key was split for, their approvals, and answers to drills. It adds no proposal, and never goes back.
    package mutating func follow(_ copies: [QuorumFile]) {
        let known = present.manifest.checked
        var all = self
        for copy in related(copies) {
            for manifest in copy.manifests {
                // An earlier manifest could make a later one seem to have the wrong members or level.
                guard manifest.checked.nonce > known.nonce || self.manifest(withHash: manifest.checked.hash) != nil
                else { continue }
                try? all.add(manifest.envelope)
            }
            for split in copy.splits where split.json != nil { try? all.add(split) }
        }
        let confirmed = all.confirmed
        guard confirmed.contains(where: { $0.checked.hash == known.hash }) else { return }
        for manifest in confirmed { try? add(manifest.envelope) }
        for split in all.splits where split.json != nil { try? add(split) }
        for answer in related(copies).flatMap(\.drills) where !drills.contains(answer) { try? add(answer) }
    }

    /// This file without its proposals.
    package var settled: QuorumFile { through(present.manifest.checked) }

    /// One file for each open proposal in this one and the copies, with all its approvals, the oldest first.
    ///
    /// A proposal counts only if a present member has approved it, so a gateway can't make one up. None replaces
    /// another, so a member can't block their own removal.
    package func proposals(among copies: [QuorumFile], at now: Moment) -> [QuorumFile] {
        let (base, sources) = (settled, related([self] + copies))
        var found: [QuorumFile] = []
        for source in sources where source.newest.checked.nonce > base.newest.checked.nonce {
            let hash = source.newest.checked.hash
            var candidate = base
            for same in sources { if let known = same.manifest(withHash: hash) { try? candidate.add(known.envelope) } }
            for change in sources.compactMap(\.pendingChange) where change.change == source.pendingChange?.change {
                candidate.add(ApprovedChange(change.change), change.approvals)
            }
            guard candidate.openProposal(at: now)?.checked.hash == hash else { continue }
            // The same change of members can come with several deadlines, whose approvals don't add up.
            if let place = found.firstIndex(where: { $0.newest.checked.hash == hash }) {
                if found[place].progressOfChange < candidate.progressOfChange { found[place] = candidate }
            } else {
                found.append(candidate)
            }
        }
        return found.sorted { $0.newest.checked.nonce < $1.newest.checked.nonce }
    }

    private var progressOfChange: (Int, UInt64) {
        (pendingChange?.approvals.count ?? 0, pendingChange?.change.validUntil ?? 0)
    }

    /// The first digits of the newest manifest's hash, by which a member chooses among proposals.
    package var proposalName: String { String(Hex.encode(newest.checked.hash).prefix(8)) }

    private func related(_ copies: [QuorumFile]) -> [QuorumFile] {
        copies.filter { $0.genesis.manifest.hash == genesis.manifest.hash }
    }

    /// The newest manifest, if a present member has approved it, and others still can.
    package func openProposal(at now: Moment) -> ApprovedManifest? {
        let present = present.manifest.checked
        guard newest.checked.nonce > present.nonce, (try? requireSoundProposal()) != nil,
            (try? requireLevel(of: newest.checked)) != nil
        else { return nil }
        if let change = pendingChange {
            return !change.approvals.isEmpty && (try? change.demandTime(at: now)) != nil ? newest : nil
        }
        return newest.checked.hasMembers(of: present) && !newest.approvals.isEmpty ? newest : nil
    }

    /// The members whose approval of the newest manifest is missing and would count.
    package var awaitedApprovers: [String] {
        let unapproved = newest.checked.manifestSet.set.members.filter { member in
            !newest.approvals.contains { $0.member == member }
        }
        guard let change = pendingChange, let before = manifest(withHash: change.change.before)?.checked else {
            return newest.missing > 0 ? unapproved.map(\.alias) : []
        }
        let present = before.manifestSet.set.members
        let ofManifest = unapproved.filter { newest.missing > 0 || !present.contains($0) }.map(\.alias)
        guard !change.isComplete(before) else { return ofManifest }
        let ofChange = present.map(\.alias).filter { name in !change.approvals.contains { $0.memberAlias == name } }
        let staying = ofChange.filter { newest.checked.manifestSet.index(ofAlias: $0) != nil }
        let needsLeavers = present.count - ofChange.count + staying.count < before.manifestSet.threshold
        return ofManifest + (needsLeavers ? ofChange : staying).filter { !ofManifest.contains($0) }
    }

    /// Whether enough present members, and all who join, have approved a change of members.
    package var hasAllApprovalsOfChange: Bool { pendingChange != nil && awaitedApprovers.isEmpty }

    /// The settled files that the copies add up to, one for each genesis, the last upload's first. Nothing vouches for
    /// them until a person has compared their words.
    package static func unconfirmed(in copies: [QuorumFile]) -> [QuorumFile] {
        var files: [QuorumFile] = []
        for copy in copies.reversed() where !files.contains(where: { $0.genesis.json == copy.genesis.json }) {
            guard var file = try? QuorumFile(copy.genesis, []) else { continue }
            file.follow(copies)
            files.append(file)
        }
        return files
    }

    /// Whether a key belongs to a member of any manifest in the file.
    package func knows(_ key: QuorumPublicKey) -> Bool { confirmed.contains { $0.checked.shareSet.keys.contains(key) } }
}

extension QuorumFile {
    /// What the newest manifest is about, in a few words. Only `renclave approve` shows all that it changes.
    package var subjectOfNewest: String {
        let new = newest.checked
        guard let old = manifest(before: new) else { return "The new key" }
        if !new.hasMembers(of: old) { return "A change of members" }
        return new.hasPlace(of: old) ? "A new release" : "A change of servers"
    }
}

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
        let (known, knownEpoch) = (present.manifest.checked, epoch)
        let laterSplits = related(copies).flatMap(\.splits).filter { $0.commitments.epoch > epoch }
        // An earlier manifest could make a later one seem to have the wrong members or level. But a change of members
        // that an enclave has made counts, even if the old members have meanwhile approved something else.
        func isAdmitted(_ other: CheckedManifest) -> Bool {
            other.nonce > known.nonce || manifest(withHash: other.hash) != nil
                || laterSplits.contains { $0.commitments.proveChange(to: other) }
        }
        var all = self
        for copy in related(copies) {
            for manifest in copy.manifests where isAdmitted(manifest.checked) { try? all.add(manifest.envelope) }
            for split in copy.splits where split.json != nil { try? all.add(split) }
        }
        let confirmed = all.confirmed
        guard all.epoch > epoch || confirmed.contains(where: { $0.checked.hash == known.hash }) else { return }
        for manifest in confirmed { try? add(manifest.envelope) }
        for split in all.splits where split.json != nil { try? add(split) }
        for answer in related(copies).flatMap(\.drills) where !drills.contains(answer) { try? add(answer) }
        // The new members' next manifest can have the nonce of one that their change has overtaken.
        if epoch > knownEpoch { follow(copies) }
    }

    /// Set if a change of members has overtaken this manifest, which was the present one.
    package func warning(ifOvertaken earlier: CheckedManifest) -> String? {
        guard !confirmed.contains(where: { $0.checked.hash == earlier.hash }) else { return nil }
        let lost =
            earlier.machines == present.manifest.checked.machines
            ? "a release update. Propose it again with renclave ceremony update"
            : "a change of machines, so a removed machine may be trusted again. "
                + "Propose it again with renclave ceremony machines"
        return "Warning: A change of members that completed at the same time has undone \(lost)."
    }

    /// How often the members have changed.
    package var epoch: UInt32 { present.shares.commitments.epoch }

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

    /// An enclave accepts only a change that starts from its newest manifest, so that comes first.
    private var progressOfChange: (UInt32, Int, UInt64) {
        guard let pending = pendingChange else { return (0, 0, 0) }
        let start = manifest(withHash: pending.change.before)?.checked.nonce ?? 0
        return (start, pending.approvals.count, pending.change.validUntil)
    }

    /// The first digits of the newest manifest's hash, by which a member chooses among proposals.
    package var proposalName: String { String(Hex.encode(newest.checked.hash).prefix(16)) }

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
            guard let before = manifest(withHash: change.change.before)?.checked, newest.checked.hasBuild(of: before),
                newest.checked.hasPlace(of: before)
            else { return nil }
            return !change.approvals.isEmpty && (try? change.demandTime(at: now)) != nil ? newest : nil
        }
        // No command changes both, so it was proposed beside a change that has finished, and would undo that.
        let changesBoth = !newest.checked.hasBuild(of: present) && newest.checked.machines != present.machines
        guard !changesBoth || newest.checked.level == .nitro else { return nil }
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

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Protocol
import Quorum
import QuotedText
import Session
package import TextFormats

extension QuorumFile {
    /// This file without its proposals.
    package var settled: QuorumFile { through(head.checked) }

    /// One file for each open proposal in this one and in an offer, with all its approvals, the oldest first.
    ///
    /// A proposal counts only if a present member has approved it, so a gateway can't make one up. None replaces
    /// another, so a member can't block their own removal.
    package func proposals(in offered: QuorumOffer, at now: Moment) -> [QuorumFile] {
        let later = (proposed.map(\.envelope) + offered.envelopes).filter {
            $0.manifest.namespace.nonce > head.checked.nonce
        }
        guard !later.isEmpty else { return [] }
        let changes = offer(of: proposed).changes + offered.changes
        let pending = Following(settled, QuorumOffer(envelopes: later, changes: changes), by: .file).file.proposed
        return pending.compactMap { proposal in
            var plain = settled
            plain.proposed = [proposal]
            // The same change of members can come with several deadlines, whose approvals don't add up.
            let variants = changes.map(\.change.change).filter { $0.after == proposal.hash }.map { terms in
                var candidate = plain
                candidate.add(ApprovedChange(terms), changes.filter { $0.change.change == terms }.flatMap(\.approvals))
                return candidate
            }
            return (variants + [plain]).filter { $0.hasOpenProposal(at: now) }.max {
                $0.progressOfChange < $1.progressOfChange
            }
        }
    }

    /// An enclave accepts only a change that starts from its newest manifest, so that comes first.
    private var progressOfChange: (UInt32, Int, UInt64) {
        guard let pending = pendingChange else { return (0, 0, 0) }
        let start = manifest(withHash: pending.change.before)?.checked.nonce ?? 0
        return (start, pending.approvals.count, pending.change.validUntil)
    }

    /// The first digits of the newest manifest's hash, by which a member chooses among proposals.
    package var proposalName: String { String(Hex.encode(newest.checked.hash).prefix(16)) }

    /// Whether a present member has approved the newest manifest, and others still can.
    private func hasOpenProposal(at now: Moment) -> Bool {
        do {
            try requireSoundProposal()
            try requireLevel(of: newest.checked)
            try pendingChange?.demandTime(at: now)
        } catch {
            return false
        }
        guard let change = pendingChange else {
            return newest.checked.hasMembers(of: head.checked) && !newest.approvals.isEmpty
        }
        guard let before = manifest(withHash: change.change.before)?.checked else { return false }
        return newest.checked.hasBuild(of: before) && newest.checked.hasPlace(of: before) && !change.approvals.isEmpty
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

    /// A sentence for each power that the newest manifest takes from today's members and machines.
    package var removalsOfNewest: [String] {
        let (old, new) = (head.checked, newest.checked)
        var found: Set<String> = []
        for (before, after) in [(old.manifestSet.set, new.manifestSet.set), (old.shareSet.set, new.shareSet.set)] {
            let keys = after.members.map(\.publicKey)
            for member in before.members where !keys.contains(member.publicKey) {
                found.insert("It removes the key of \(member.alias.quoted).")
            }
            if after.threshold > before.threshold { found.insert("It requires \(after.threshold) members.") }
        }
        for machine in old.machines where !new.machines.contains(machine) {
            found.insert("It removes the machine \(machine.name.quoted).")
        }
        return found.sorted()
    }

    /// What the newest manifest is about, in a few words. Only `renclave approve` shows all that it changes.
    package var subjectOfNewest: String {
        let new = newest.checked
        guard let old = manifest(before: new) else { return "The new key" }
        if !new.hasMembers(of: old) { return "A change of members" }
        return new.hasPlace(of: old) ? "A new release" : "A change of servers"
    }
}

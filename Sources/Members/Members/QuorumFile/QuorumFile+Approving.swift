// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
package import Quorum
package import Session
import TextFormats

extension QuorumFile {
    /// Who may approve the newest manifest: its members, and for a change of members also the present ones.
    package var approvers: [CheckedMembers] {
        guard let before = pendingChange.flatMap({ manifest(withHash: $0.change.before) })?.checked else {
            return [newest.checked.manifestSet]
        }
        return [newest.checked.manifestSet, before.manifestSet, before.shareSet]
    }

    /// Adds a member's approvals: of the manifest, and of the change of members that it needs.
    ///
    /// - Returns: the same for someone who reaches the gateway.
    package mutating func approve(
        _ manifest: CheckedManifest, with keys: [OwnKey]
    ) throws(CommandFailure) -> [MemberMessage] {
        var messages: [MemberMessage] = []
        for member in keys {
            if manifest.manifestSet.keys.contains(member.pair.publicKey) {
                let approval = try member.approval(of: manifest)
                try add(approval)
                messages.append(.approval(approval))
            }
            // Only what the member has seen: the change to this manifest.
            guard let change = pendingChange, change.change.after == manifest.hash,
                let before = self.manifest(withHash: change.change.before)?.checked
            else { continue }
            let approvals = try change.approve(as: member, before)
            guard !approvals.isEmpty else { continue }
            add(ApprovedChange(change.change), approvals)
            messages.append(.change(approvals))
        }
        return messages
    }
}

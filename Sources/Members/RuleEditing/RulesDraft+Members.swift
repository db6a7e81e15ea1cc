// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Members
package import Quorum
import QuotedText
import Rules
package import Session
import TextFormats

extension RulesDraft {
    /// Adjusts the lists of approvers after a change of members. Those who left are removed, with their passkeys. A
    /// rule that listed all the earlier members lists all the present ones.
    ///
    /// - Parameter earlier: the members who approved the rules.
    package mutating func replace(_ earlier: CheckedMembers, with present: CheckedMembers) throws(CommandFailure) {
        let (old, new) = (earlier.people.map(\.0), present.people.map(\.0))
        let listingAll = try places(.fitting) { $0.approvalTerms.names?.isSuperset(of: old) == true }
        for name in new { add(name, to: "approvers", of: listingAll) }
        for (name, key) in present.people {
            guard let entry = text.entry(in: "approvers", name), text.has(entry + ["member"]) else { continue }
            guard !before.approvers.contains(where: { $0.member == key.fingerprint }) else { continue }
            text.set("member", to: .hex(key.fingerprint), in: entry)
            remarks.append(
                "Warning: \(name.quoted) has a new key, but still has the same passkey. If the passkey may "
                    + "also have been stolen, run: renclave rules add approver \(name.shellWord) --new-passkey")
        }
        for name in before.departedApprovers(among: present) {
            try removeApprover(name, Removal(from: .fitting, removesRules: false))
        }
    }
}

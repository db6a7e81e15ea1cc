// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Rules
import TextFormats

extension SigningRules {
    /// Refuses what an enclave would silently leave out, or count under the wrong name.
    func requireApprovers(fitting members: CheckedMembers) throws(CommandFailure) {
        try CommandFailure.explaining { try Roster.requireOneNameForEachKey(members, approvers) }
        for entry in approvers { try entry.require(fitting: members) }
        let people = Roster(members, adding: approvers).people
        for rule in rules {
            let names = (rule.approvalTerms.names ?? []).sorted()
            guard let unknown = names.first(where: { name in !people.contains { $0.isNamed(name) } }) else { continue }
            throw .failed(
                "The rule \(rule.name.quoted) names the approver \(unknown.quoted), who is neither a member nor in "
                    + "\"approvers\" of the document.",
                hint: "Add that person there, or choose from \(people.map(\.name.quoted).joined(separator: ", ")).")
        }
    }
}

extension Approver {
    fileprivate func require(fitting members: CheckedMembers) throws(CommandFailure) {
        guard let fingerprint = members.people.first(where: { isNamed($0.0) })?.1.fingerprint else {
            guard member != nil else { return }
            throw .failed(
                "The approver \(name.quoted) has \"member\", but no member has that name.",
                hint: "Use the member's name. For a person without a share, remove \"member\".")
        }
        guard member != fingerprint else { return }
        let removal = key == nil ? "" : " and remove \"public_key\""
        throw .failed(
            "The approver \(name.quoted) has the name of a member, but does not name that member's key.",
            hint: "If it is that member, put \"member\":\"\(Hex.encode(fingerprint))\" into the entry\(removal). "
                + "Otherwise choose another name.")
    }
}

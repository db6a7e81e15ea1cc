// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
package import Quorum
import QuotedText
import Rules
package import Session
import TextFormats

extension SigningRules {
    fileprivate static let afterChangeOfMembers =
        "If a member has left, start from the active rules: renclave rules get --force. If those still list that "
        + "member, first run: renclave rules propose --new-members"

    /// One objection if the rules have ended, otherwise none.
    package func objectionsToEnd(in session: any ToolSession) -> [CommandFailure] {
        CommandFailure.of { try requireValid(at: session.clock().milliseconds) }
    }

    /// The approvers whom the rules know only as members, and who are no longer members.
    package func departedApprovers(among members: CheckedMembers) -> [String] {
        let listed = rules.flatMap { $0.approvalTerms.names ?? [] }.filter { name in
            !approvers.contains { $0.isNamed(name) }
        }
        let asMembers = listed + approvers.filter { $0.member != nil }.map(\.name)
        return Set(asMembers).subtracting(members.people.map(\.0)).sorted()
    }

    /// Why no enclave of this quorum would accept them, or why they could not be met.
    func objections(under manifest: CheckedManifest) -> [CommandFailure] {
        let foreign = CommandFailure.of {
            try require(quorumKey: manifest.quorumKey.fingerprint, namespace: manifest.manifest.namespace.name)
        }
        let count = manifest.manifestSet.keys.count
        // The reader compares the approvals of the other rules with their lists.
        let unmet = rules.filter { $0.approvalTerms.names == nil && $0.approvals > count }
        return foreign
            + unmet.map { rule in
                .failed(
                    """
                    The rule \(rule.name.quoted) requires \(rule.approvals) approvals, but there are only \(count) \
                    members.
                    """,
                    hint: #"People who aren't members count only if the rule lists them in "approvers"."#)
            }
    }

    /// The same, and what an enclave would silently leave out, or count under the wrong name. That speaks only against
    /// new rules: approved ones must still load after a change of members.
    package func objections(toDraftUnder manifest: CheckedManifest?) -> [CommandFailure] {
        guard let manifest else { return [] }
        let members = manifest.manifestSet
        var all = objections(under: manifest)
        all += CommandFailure.of { try Roster.requireOneNameForEachKey(members, approvers) }
        for entry in approvers { all += CommandFailure.of { try entry.require(fitting: members) } }
        let people = Roster(members, adding: approvers).people
        let hint =
            "Add that person to \"approvers\", or choose from \(people.map(\.name.quoted).joined(separator: ", ")). "
            + Self.afterChangeOfMembers
        for rule in rules {
            for name in (rule.approvalTerms.names ?? []).sorted()
            where !(people + approvers).contains(where: { $0.isNamed(name) }) {
                all.append(
                    .failed(
                        "The rule \(rule.name.quoted) lists the approver \(name.quoted), who is neither a "
                            + "member nor in the top-level \"approvers\" list.",
                        hint: hint, cause: .unfitApprover(name: name)))
            }
        }
        return all
    }
}

extension CommandFailure {
    /// The failure of a check, or none.
    fileprivate static func of(_ check: () throws -> Void) -> [CommandFailure] {
        do {
            try explaining(check)
            return []
        } catch {
            return [error]
        }
    }
}

extension Approver {
    fileprivate func require(fitting members: CheckedMembers) throws(CommandFailure) {
        guard let fingerprint = members.people.first(where: { isNamed($0.0) })?.1.fingerprint else {
            guard member != nil else { return }
            throw .failed(
                "The approver \(name.quoted) has a \"member\" field, but there is no member with that name.",
                hint: #"Use the member's name. If this person isn't a member, remove "member". "#
                    + SigningRules.afterChangeOfMembers,
                cause: .unfitApprover(name: name))
        }
        guard member != fingerprint else { return }
        let removal = key == nil ? "" : " and remove \"public_key\""
        throw .failed(
            "The approver \(name.quoted) has the same name as a member, but doesn't specify that member's key.",
            hint: "If this is the same person, add \"member\":\"\(Hex.encode(fingerprint))\" to the entry\(removal). "
                + "Otherwise, choose a different name.",
            cause: .unfitApprover(name: name))
    }
}

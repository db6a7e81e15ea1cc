// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Rules
import TextFormats

extension SigningRules {
    /// The names of the approvers who hold no share.
    var outsiders: Set<String> { Set(approvers.filter { $0.member == nil }.map(\.name)) }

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

    /// Where approvers count less than they seem to; each is a sentence without a full stop.
    var approverWarnings: [String] { approvers.compactMap(warning(of:)) + rules.compactMap(warning(of:)) }

    private func warning(of person: Approver) -> String? {
        let naming = rules.filter { $0.approvalTerms.names?.contains(person.name) ?? (person.member != nil) }
        if person.passkey != nil, !naming.contains(where: { $0.approvalTerms.mostPasskeys > 0 }) {
            return "The passkey of \(person.name.quoted) counts nowhere. A rule needs \"passkeys\", and must count "
                + "this person among its \"approvers\""
        }
        guard person.member == nil, naming.isEmpty else { return nil }
        return "No rule names \(person.name.quoted) in its \"approvers\", so their approvals count nowhere"
    }

    private func warning(of rule: Rule) -> String? {
        guard let names = rule.approvalTerms.names else { return nil }
        let withoutKey = approvers.count { names.contains($0.name) && $0.member == nil && $0.key == nil }
        let most = names.count - withoutKey + min(withoutKey, rule.approvalTerms.mostPasskeys)
        guard most < rule.approvals else { return nil }
        return "The rule \(rule.name.quoted) demands \(rule.approvals) approvals, but can never get more than \(most). "
            + "Raise its \"passkeys\", or name more people with keys"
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

extension RuleShape {
    /// Whether approvals that are enough for this rule are also enough for an earlier version's. If in doubt, they
    /// are not.
    ///
    /// - Parameter outsiders: the people without a share in this rule's document.
    func demandsAsMuch(as old: RuleShape, outsiders: Set<String>) -> Bool {
        guard old.scope.approvals > 0 else { return true }
        guard scope.approvals >= old.scope.approvals, approvalTerms.mostPasskeys <= old.approvalTerms.mostPasskeys
        else { return false }
        guard let before = old.approvalTerms.names else { return outsiders.isDisjoint(with: approvalTerms.names ?? []) }
        return approvalTerms.names?.isSubset(of: before) ?? false
    }
}

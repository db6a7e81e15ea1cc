// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Rules

extension SigningRules {
    /// The names of the approvers who hold no share.
    var outsiders: Set<String> { Set(approvers.filter { $0.member == nil }.map(\.name)) }

    /// Where approvers count less than they seem to; each is a sentence without a full stop.
    func approverWarnings(quote: Quoting) -> [String] {
        approvers.compactMap { warning(of: $0, quote: quote) } + rules.compactMap { warning(of: $0, quote: quote) }
    }

    private func warning(of person: Approver, quote: Quoting) -> String? {
        guard !person.mayFreeze else { return nil }
        let naming = rules.filter { $0.approvalTerms.names?.contains(person.name) ?? (person.member != nil) }
        if person.passkey != nil, !naming.contains(where: { $0.approvalTerms.mostPasskeys > 0 }) {
            return "No rule accepts the passkey of \(quote(person.name)). To accept it, a rule must set \"passkeys\" "
                + "and include this person in its \"approvers\""
        }
        guard person.member == nil, naming.isEmpty else { return nil }
        return "No rule lists \(quote(person.name)) in its \"approvers\", so their approvals never count"
    }

    private func warning(of rule: Rule, quote: Quoting) -> String? {
        guard let names = rule.approvalTerms.names else { return nil }
        let withoutKey = approvers.count { names.contains($0.name) && $0.member == nil && $0.key == nil }
        let most = names.count - withoutKey + min(withoutKey, rule.approvalTerms.mostPasskeys)
        guard most < rule.approvals else { return nil }
        return "The rule \(quote(rule.name)) requires \(rule.approvals) approvals, but can never get more than "
            + "\(most). Increase its \"passkeys\", or list more people who have keys"
    }
}

extension RuleShape {
    /// Whether approvals that are enough for this rule are also enough for an earlier version's. If in doubt, they
    /// are not.
    ///
    /// - Parameter outsiders: the people without a share in this rule's document.
    func demandsAsMuch(as old: RuleShape, outsiders: Set<String>) -> Bool {
        guard old.kind.approvals > 0 else { return true }
        guard kind.approvals >= old.kind.approvals,
            rule.approvalTerms.mostPasskeys <= old.rule.approvalTerms.mostPasskeys
        else { return false }
        if rule.approvalTerms.acceptsPasskeyLists, !old.rule.approvalTerms.acceptsPasskeyLists { return false }
        guard let before = old.rule.approvalTerms.names else {
            return outsiders.isDisjoint(with: rule.approvalTerms.names ?? [])
        }
        return rule.approvalTerms.names?.isSubset(of: before) ?? false
    }
}

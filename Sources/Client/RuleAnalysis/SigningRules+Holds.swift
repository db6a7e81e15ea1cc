// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Rules

extension SigningRules {
    /// Whether a rule lists recipients in order to hold them for approval: a later rule pays the others without any.
    package func holdsItsRecipients(at place: Int) -> Bool {
        guard rules[place].approvals > 0, let held = rules[place].receivers.payees else { return false }
        var shape = RuleShape(rules[place])
        shape.payees = nil
        return rules[(place + 1)...].contains { later in
            guard later.approvals == 0 else { return false }
            let paysOthers = later.receivers.payees.map { !$0.isEmpty && $0.isDisjoint(with: held) } ?? true
            return paysOthers && shape.overlaps(RuleShape(later))
        }
    }
}

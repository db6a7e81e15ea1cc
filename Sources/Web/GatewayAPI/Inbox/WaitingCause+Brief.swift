// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Protocol

extension WaitingCause {
    /// Whether it ends by itself.
    package var isPassing: Bool { passingCondition != nil }

    /// The cause for a payment, in one short sentence. ``text`` has the figures.
    package var brief: String {
        switch Reason(rawValue: reason) {
        case .overBudget: budget.map { "Over the \"\($0)\" limit." } ?? text
        case .noGrant: "The budgets of the rule \"\(rule)\" have no grant."
        case .approvalRequired: "Held for approval."
        case .notPermitted: unmetCondition
        default: text
        }
    }

    /// The cases are the names of fields in a rules document.
    private var unmetCondition: String {
        switch condition {
        case "max_amount", "max_value": "Over the limit per payment of the rule \"\(rule)\"."
        case "max_fee": "Over the fee limit of the rule \"\(rule)\"."
        case "to": "The recipient isn't on the allowlist of the rule \"\(rule)\"."
        default: "This recipient always needs approval."
        }
    }
}

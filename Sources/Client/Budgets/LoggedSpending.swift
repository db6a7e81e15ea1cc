// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import Contract
import Intent
package import Rules
import TextFormats

/// What an audit log says that the budgets have spent, in the slots in which an enclave counts it.
package struct LoggedSpending: Sendable {
    private var slots: [Budget.Identity: [Int64: WholeUnits]] = [:]
    private let now: Int64

    /// - Parameter now: milliseconds since 1970.
    package init(at now: Int64) {
        self.now = now
    }

    /// Counts a verified entry.
    package mutating func add(_ entry: AuditEntry) throws(CommandFailure) {
        guard let charged = entry.event.facts.charged else { return }
        let charges = try CommandFailure.explaining {
            try JSONNode(signed: charged.compact()).elements(atMost: 256).map(Charge.init)
        }
        for charge in charges {
            let end = charge.budget.endOfSlot(at: entry.event.time)
            // One slot more, in case this machine's clock is ahead.
            guard end + charge.budget.window + charge.budget.slot > now else { continue }
            slots[charge.budget, default: [:]].merge([end: charge.amount], uniquingKeysWith: +)
        }
    }

    package var charges: [Charge] {
        slots.sorted { $0.key.name < $1.key.name }.flatMap { budget, slots in
            slots.sorted { $0.key < $1.key }.map { Charge($0.value, to: budget, time: $0.key) }
        }
    }
}

extension GrantTerms.Loss {
    /// What counts as spent, for a member.
    package var words: String {
        switch self {
        case .none: return "nothing"
        case .endedAt(let end):
            return "every budget in full, at \(Moment(milliseconds: end).text), when the last grant ended"
        case .everything: return "every budget in full, from now on for one window"
        case .logged(let charges):
            let sums = Dictionary(charges.map { ($0.budget, $0.amount) }, uniquingKeysWith: +)
            let parts = sums.map { "\($0.text($1)) of \($0.name.quoted)" }.sorted()
            return "as the audit log says: " + (parts.isEmpty ? "nothing" : parts.joined(separator: ", "))
        }
    }
}

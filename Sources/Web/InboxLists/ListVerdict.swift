// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAPI

/// What one person signs for a list: rejections of the payments that they name, and approvals of the rest of one group.
package struct ListVerdict: Sendable {
    /// Why a payment can't be rejected. Nothing is signed then, because a typo would otherwise approve that payment.
    package enum Objection: Error, Equatable {
        case notInList(paymentID: String)
        case alreadySigned(paymentID: String)
    }

    /// The only rows that get an approval, and those that the totals on the screen must come from.
    package let approved: PaymentGroup
    package let rejected: [InboxEntry]
    /// How many more rows of the group already have this person's approval.
    package let earlierCount: Int

    /// - Parameter isApproved: whether this person has already approved a request.
    package init(
        approving group: PaymentGroup, of list: InboxList, rejecting paymentIDs: [String],
        isApproved: (InboxEntry) -> Bool
    ) throws(Objection) {
        let byPayment = Dictionary(grouping: list.entries, by: \.text.paymentID)
        var (excluded, rejected) = (Set<String?>(), [InboxEntry]())
        for identifier in paymentIDs where excluded.insert(identifier).inserted {
            guard let entries = byPayment[identifier] else { throw .notInList(paymentID: identifier) }
            let undecided = entries.toReject
            if undecided.isEmpty, entries.contains(where: { $0.state == .signed }) {
                throw .alreadySigned(paymentID: identifier)
            }
            rejected += undecided
        }
        let rest = group.rows.filter { !excluded.contains($0.entry.text.paymentID) }
        approved = PaymentGroup(rest.filter { !isApproved($0.entry) })
        earlierCount = rest.count - approved.rows.count
        self.rejected = rejected
    }
}

extension [InboxEntry] {
    /// The open requests, and the stale ones of payments that have no other, because their caller will ask again.
    package var toReject: [InboxEntry] {
        let present = Set<String?>(filter { ![.stale, .rejected].contains($0.state) }.map(\.text.paymentID))
            .subtracting([nil])
        let rejectedKeys = Set(filter { $0.state == .rejected }.map(\.key))
        return filter { entry in
            switch entry.state {
            case .waiting, .approved: true
            case .stale: !present.contains(entry.text.paymentID) && !rejectedKeys.contains(entry.key)
            case .signed, .rejected: false
            }
        }
    }
}

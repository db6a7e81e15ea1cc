// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI

/// The lists that hold any of a file's IDs, paid ones too. A file's name says nothing, because each edit changes it.
struct FileLists {
    private let payments: [ReportedPayment]

    /// - Parameter payments: those with the file's IDs.
    init(holding payments: [ReportedPayment]) { self.payments = payments.filter { $0.list != nil } }

    private var unfinished: [ReportedPayment] { payments.filter { $0.isOpen || $0.state == .rejected } }

    /// The list that the file continues: the one with most of its unfinished rows, or else with its newest row.
    var current: String? {
        let groups = Dictionary(grouping: unfinished.compactMap(\.list)) { $0 }
        if let most = groups.max(by: { ($0.value.count, $1.key) < ($1.value.count, $0.key) }) { return most.key }
        return payments.max { $0.number < $1.number }?.list
    }

    /// The lists whose waiting rows the file must have.
    ///
    /// - Parameter name: the list that the sender has named. That leaves behind those in which the file has only
    ///   finished rows.
    func names(given name: String?) -> Set<String> {
        guard let name else { return Set(payments.compactMap(\.list)) }
        return Set(unfinished.compactMap(\.list) + [name])
    }

    /// Whether the file's new rows are held. The signer sees to that within one list, but not across several.
    ///
    /// - Parameter name: the list that the sender has named.
    func wereHeld(given name: String?) -> Bool {
        payments.contains { payment in
            // A hold that no rule could serve was refused, and holds nothing.
            let wasHeld = payment.requiresApprovals && (payment.state != .rejected || payment.isRejectedByPerson)
            return wasHeld && (name == nil || payment.list == name)
        }
    }
}

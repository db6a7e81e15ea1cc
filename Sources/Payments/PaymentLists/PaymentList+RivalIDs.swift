// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
package import SignerAPI
import Tables

extension PaymentList {
    /// A cell in another column that could have been chosen for the IDs.
    struct RivalID: Sendable {
        let row: Int
        let heading: String
        let id: String

        /// - Parameter lookup: the signer's response for the row's payment to this address, under this ID.
        func fault(payingTo address: String, lookup: CheckedRow) -> Fault? {
            let cell = "its \(heading.shown), \(id.shown)"
            if let error = lookup.error {
                // The ID is that of another payment, or can't be one.
                if error.reason == SignerError.Cause.idConflict.rawValue || error.fields.field == "id" { return nil }
                return Fault(row: row, "This row may have been paid under \(cell). \(error.sentence)")
            }
            guard lookup.isOfKnownID, !lookup.corrects || lookup.payment?.to == address else { return nil }
            let state = lookup.payment?.state.rawValue ?? "stopped"
            return Fault(
                row: row,
                "The journal already has this row's payment (\(state)) under \(cell). Only if that was another debt, "
                    + "name the column with --may-repeat. Otherwise, delete the row, or go back to the earlier ID "
                    + "column: \(ColumnChoices.option(.meaning("id"), for: heading))")
        }
    }

    private typealias RivalLookup = (cell: RivalID, request: Row)

    /// Stops asking the journal about these columns, such as one of staff numbers that once served as IDs.
    package mutating func allowRepeats(under headings: [String]) {
        let names = Set(headings.map(DetailColumn.name(of:)))
        rivalIDs.removeAll { names.contains(DetailColumn.name(of: $0.heading)) }
    }

    /// Adds a fault for each new row that the journal has under the ID in another column. Call this before paying.
    ///
    /// - Parameters:
    ///   - checked: the signer's response for ``rows``.
    ///   - check: asks the signer about other rows, as corrections, so that it shows an open payment of any amount.
    package mutating func refuseRivalIDs(
        given checked: CheckedList, asking check: ([Row]) async throws -> CheckedList
    ) async throws {
        var pending = rivalLookups(given: checked)
        // A call takes each ID once. Other rows with that ID need asking only if the journal has it.
        while !pending.isEmpty {
            var asked: Set<String> = []
            var page: [RivalLookup] = []
            var rest: [RivalLookup] = []
            for each in pending {
                let isAsked = page.count < Self.mostRows && asked.insert(each.cell.id).inserted
                if isAsked { page.append(each) } else { rest.append(each) }
            }
            let found = try await check(page.map { $0.request })
            var unused: Set<String> = []
            for (each, lookup) in zip(page, found.payments) {
                if let fault = each.cell.fault(payingTo: each.request.to, lookup: lookup) { faults.append(fault) }
                let isUnused = lookup.error.map { $0.fields.field == "id" } ?? !lookup.isOfKnownID
                if isUnused { unused.insert(each.cell.id) }
            }
            pending = rest.filter { !unused.contains($0.cell.id) }
        }
    }

    private func rivalLookups(given checked: CheckedList) -> [RivalLookup] {
        let rivals = Dictionary(grouping: rivalIDs, by: \.row)
        var lookups: [RivalLookup] = []
        for (row, entry) in zip(rows, checked.payments) where entry.forecast != nil && entry.payment == nil {
            guard let address = entry.to, let amount = entry.amount else { continue }
            for cell in rivals[row.number] ?? [] where cell.id != row.id {
                var request = Row(number: row.number, id: cell.id, to: address, amount: amount, note: nil)
                request.network = entry.chain
                lookups.append((cell, request))
            }
        }
        return lookups
    }
}

extension CheckedRow {
    fileprivate var isOfKnownID: Bool { payment != nil || corrects || wasRejected || loggedStop == Self.cancelled }
}

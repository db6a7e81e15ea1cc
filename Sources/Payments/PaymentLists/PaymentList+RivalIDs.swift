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
        /// Whether it is an invoice number or the like, which no two debts have.
        let namesDebt: Bool

        private var key: String { DetailColumn.name(of: heading) }

        /// - Parameters:
        ///   - lookup: the signer's response for the row's payment to this address, under this ID.
        ///   - idKey: the name of the column that has the IDs now.
        func fault(payingTo address: String, lookup: CheckedRow, idKey: String) -> Fault? {
            let cell = "its \(heading.shown), \(id.shown)"
            if let error = lookup.error, error.reason != SignerError.Cause.idConflict.rawValue {
                guard error.fields.field != "id" else { return nil }
                return Fault(row: row, "This row may have been paid under \(cell). \(error.sentence)")
            }
            let isEdited = lookup.error != nil && mayBeEdited(lookup, to: address, idKey: idKey)
            let isRepeat = lookup.error == nil && lookup.isOfKnownID
            guard isEdited || isRepeat && (!lookup.corrects || lookup.payment?.to == address) else {
                return mention(in: lookup, idKey: idKey).map { $0.fault(inRow: row, heading: heading, cell: id) }
            }
            let state = lookup.payment?.state.rawValue ?? "stopped"
            let payment = isEdited ? "a payment of another amount to this recipient" : "this row's payment"
            return Fault(
                row: row,
                "The journal already has \(payment) (\(state)) under \(cell). Only if that was another debt, "
                    + "name the column with --may-repeat. Otherwise, delete the row, or go back to the earlier ID "
                    + "column: \(ColumnChoices.option(.meaning("id"), for: heading))")
        }

        /// In a file with the same columns, a customer's number only happens to equal an earlier ID.
        private func mayBeEdited(_ lookup: CheckedRow, to address: String, idKey: String) -> Bool {
            let unpaid: [StateName] = [.cancelled, .failed, .replaced]
            guard let payment = lookup.payment, payment.to == address, !unpaid.contains(payment.state) else {
                return false
            }
            guard let earlier = RememberedRow(lookup.row), earlier.hasCell(under: key) else { return true }
            let idKeys = earlier.keysByDigest[RememberedRow.digest(of: id)] ?? []
            return !idKeys.contains(idKey)
        }

        /// With the same ID column, a new ID for the same invoice is meant, such as for an installment.
        private func mention(in lookup: CheckedRow, idKey: String) -> RowMention? {
            guard namesDebt else { return nil }
            return lookup.mentions?.first {
                $0.columns.contains(key) && !$0.idColumns.isEmpty && !$0.idColumns.contains(idKey)
            }
        }
    }

    private typealias RivalLookup = (cell: RivalID, request: Row)

    /// Stops asking the journal about these columns, such as one of staff numbers that once served as IDs.
    package mutating func allowRepeats(under headings: [String]) {
        let names = Set(headings.map(DetailColumn.name(of:)))
        repeatable = names
        rivalIDs.removeAll { names.contains(DetailColumn.name(of: $0.heading)) }
    }

    /// Adds a fault for each new row that the journal has under the ID in another column, even one that the file has
    /// lost. Call this before paying.
    ///
    /// - Parameters:
    ///   - checked: the signer's response for ``rows``, with `search_rows`.
    ///   - check: asks the signer about other rows in the same way, as corrections, so that it shows an open payment
    ///     of any amount.
    package mutating func refuseRivalIDs(
        given checked: CheckedList, asking check: ([Row]) async throws -> CheckedList
    ) async throws {
        guard let idHeading = header?.idHeading else { return }
        var found = equalRows(given: checked)
        found.merge(mentionedRows(given: checked, idHeading: idHeading)) { _, mentioned in mentioned }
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
            let response = try await check(page.map { $0.request })
            var unused: Set<String> = []
            for (each, lookup) in zip(page, response.payments) {
                let fault = each.cell.fault(
                    payingTo: each.request.to, lookup: lookup, idKey: DetailColumn.name(of: idHeading))
                if let fault { found[fault.row] = fault }
                let isUnused = lookup.error.map { $0.fields.field == "id" } ?? !lookup.isOfKnownID
                if isUnused { unused.insert(each.cell.id) }
            }
            pending = rest.filter { !unused.contains($0.cell.id) }
        }
        faults += found.values.sorted { $0.row < $1.row }
    }

    /// By row number: a fault for each new ID that another column held when its recipient was paid.
    private func mentionedRows(given checked: CheckedList, idHeading: String) -> [Int: Fault] {
        let idKey = DetailColumn.name(of: idHeading)
        guard !repeatable.contains(idKey) else { return [:] }
        var found: [Int: Fault] = [:]
        for (row, entry) in zip(rows, checked.payments) {
            // A plain number or word can be in any column by chance.
            let isDistinctive = row.id.contains(where: \.isLetter) && row.id.contains(where: \.isDigit)
            let mention = entry.mentions?.first { each in
                let others = each.columns.filter { !each.idColumns.contains($0) }
                return others.contains { isDistinctive || $0 == idKey || ListColumn.id.isNamed(by: $0) }
            }
            found[row.number] = mention?.fault(inRow: row.number, heading: idHeading, cell: row.id)
        }
        return found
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

extension RowMention {
    fileprivate func fault(inRow row: Int, heading: String, cell: String) -> PaymentList.Fault {
        PaymentList.Fault(
            row: row,
            "The journal already has a payment to this recipient under the ID \(id.shown), for a row that also had "
                + "this one's \(heading.shown), \(cell.shown). Only if that was another debt, name the column with "
                + "--may-repeat. Otherwise, delete the row.")
    }
}

extension CheckedRow {
    fileprivate var isOfKnownID: Bool { payment != nil || corrects || wasRejected || loggedStop == Self.cancelled }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PaymentEngine
import PaymentJournal
import PaymentLists
import SignerAPI

/// What `send` needs to tell that a row was paid under the ID in another column.
extension Payments {
    /// Adds what `search_rows` asks for.
    ///
    /// - Parameters:
    ///   - ids: one for each row; nil for a malformed one.
    ///   - effects: those of the new rows, by their places.
    func searchRows(for ids: [PaymentID?], effects: [Int: [UInt8]], in rows: inout [CheckedRow]) async throws {
        var search = RowSearch()
        var conflicts: [(place: Int, id: PaymentID)] = []
        for (place, row) in rows.enumerated() {
            guard let id = ids[place] else { continue }
            if row.error?.reason == SignerError.Cause.idConflict.rawValue { conflicts.append((place, id)) }
            if row.forecast != nil, row.payment == nil, let to = row.to { search.seek(id.text, to: to, for: place) }
        }
        for start in stride(from: 0, to: conflicts.count, by: ListCheck.rowsPerRoundTrip) {
            let page = conflicts[start...].prefix(ListCheck.rowsPerRoundTrip)
            for (conflict, report) in zip(page, try await reports(withIDs: page.map { $0.id })) {
                rows[conflict.place].payment = report?.reported
                rows[conflict.place].row = report?.payment.summary.sourceRow
            }
        }
        guard !search.isEmpty else { return }
        var last: SourceRowPage?
        // Each page has its own transaction, so that payments continue meanwhile.
        while true {
            let page = try await journal.read { [last] in try $0.sourceRows(after: last) }
            for each in page.rows { search.examine(each.text, ofPayment: each.id, to: each.recipient) }
            if page.isLast { break }
            last = page
        }
        for (place, mentions) in search.mentions { rows[place].mentions = mentions }
        try await addEqualPayments(to: &rows, effects: effects)
    }

    private func addEqualPayments(to rows: inout [CheckedRow], effects: [Int: [UInt8]]) async throws {
        let places = Dictionary(grouping: effects, by: { $0.value })
        for page in Array(places.keys).pages(of: ListCheck.rowsPerRoundTrip) {
            let found = try await journal.read { try $0.lastRows(withEffects: page) }
            for (effect, payment) in found {
                var equal = EqualPayment()
                equal.id = payment.id
                equal.row = payment.text
                for each in places[effect] ?? [] { rows[each.key].equalPayment = equal }
            }
        }
    }

    private func reports(withIDs ids: [PaymentID]) async throws -> [PaymentReport?] {
        let caller = self.caller
        return try await journal.read { records in
            try records.prefetch(ids.map { IDLookup(of: $0, inList: nil, caller: caller) })
            return try ids.map { try records.report(withID: $0, caller: caller) }
        }
    }
}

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
    /// - Parameter ids: one for each row; nil for a malformed one.
    func searchRows(for ids: [PaymentID?], in rows: inout [CheckedRow]) async throws {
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
        let recipients = search.recipients
        guard !recipients.isEmpty else { return }
        var last: SourceRow?
        // Each page has its own transaction, so that payments continue meanwhile.
        repeat {
            let page = try await journal.read { [last] in try $0.sourceRows(to: recipients, after: last) }
            for each in page { search.examine(each.text, ofPayment: each.id, to: each.recipient) }
            last = page.count < SourceRow.pageSize ? nil : page.last
        } while last != nil
        for (place, mentions) in search.mentions { rows[place].mentions = mentions }
    }

    private func reports(withIDs ids: [PaymentID]) async throws -> [PaymentReport?] {
        let caller = self.caller
        return try await journal.read { records in
            try records.prefetch(ids.map { IDLookup(of: $0, inList: nil, caller: caller) })
            return try ids.map { try records.report(withID: $0, caller: caller) }
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// The row of a file that a payment of a list was requested for.
package struct SourceRow: Sendable {
    /// The most that one call returns.
    package static let pageSize = 2000

    package let id: String
    package let recipient: String
    package let text: String
    fileprivate let list: String
    fileprivate let number: Int64
}

extension Records {
    /// A page of the rows of the payments to these addresses that are paid, still can be, or were rejected by a person.
    ///
    /// - Parameter last: the end of the previous page.
    package func sourceRows(to recipients: [String], after last: SourceRow?) throws -> [SourceRow] {
        guard !recipients.isEmpty else { return [] }
        // Statements stay prepared, so there are only a few lengths.
        var count = 100
        while count < recipients.count { count *= 10 }
        var values: [any ColumnValue] = [Reason.rejected.rawValue]
        for place in 0..<count { values.append(recipients[min(place, recipients.count - 1)]) }
        if let last {
            values.append(last.list)
            values.append(last.number)
        }
        let sql = """
            SELECT id, recipient, source_row, list, number FROM payments INDEXED BY payments_of_list
            WHERE list IS NOT NULL AND source_row IS NOT NULL AND id IS NOT NULL
            AND (state NOT IN ('rejected', 'failed', 'replaced', 'cancelled') OR state = 'rejected' AND reason = ?)
            AND recipient IN (\(Array(repeating: "?", count: count).joined(separator: ", ")))
            \(last == nil ? "" : "AND (list, number) > (?, ?)") ORDER BY list, number LIMIT \(SourceRow.pageSize)
            """
        return try database.run(sql, values).map { row in
            try SourceRow(
                id: row["id"], recipient: row["recipient"], text: row["source_row"], list: row["list"],
                number: row["number"])
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// The row of a file that a payment of a list was requested for.
package struct SourceRow: Sendable {
    package let id: String
    package let recipient: String
    package let text: String
}

/// The rows that a fixed number of the lists' payments have, so that no statement grows with the journal.
package struct SourceRowPage: Sendable {
    fileprivate static let size = 2000

    /// Of the payments that are paid, still can be, or were rejected by a person.
    package let rows: [SourceRow]
    package let isLast: Bool
    fileprivate let lastList: String
    fileprivate let lastNumber: Int64
}

extension Records {
    /// It takes the reason `rejected` as its parameter.
    private static var isPayable: String {
        "(state NOT IN ('rejected', 'failed', 'replaced', 'cancelled') OR state = 'rejected' AND reason = ?)"
    }

    /// The next page, or the first.
    package func sourceRows(after page: SourceRowPage?) throws -> SourceRowPage {
        let sql = """
            SELECT id, recipient, list, number, CASE WHEN \(Self.isPayable) THEN source_row END AS payable_row
            FROM payments INDEXED BY payments_of_list WHERE list IS NOT NULL AND (list, number) > (?, ?)
            ORDER BY list, number LIMIT \(SourceRowPage.size)
            """
        var list: String = page?.lastList ?? ""
        var number: Int64 = page?.lastNumber ?? 0
        let found = try database.run(sql, [Reason.rejected.rawValue, list, number])
        var rows: [SourceRow] = []
        for row in found {
            guard let text = try row["payable_row"] as String?, let id = try row["id"] as String?,
                let recipient = try row["recipient"] as String?
            else { continue }
            rows.append(SourceRow(id: id, recipient: recipient, text: text))
        }
        if let last = found.last {
            list = try last["list"]
            number = try last["number"]
        }
        return SourceRowPage(rows: rows, isLast: found.count < SourceRowPage.size, lastList: list, lastNumber: number)
    }

    /// For each effect, the newest payment that has a file's row, or may have lost one because it came from the audit
    /// log. Only those count that are paid, still can be, or were rejected by a person.
    package func lastRows(withEffects effects: [[UInt8]]) throws -> [[UInt8]: (id: String, text: String?)] {
        let newest = """
            SELECT max(number) AS newest FROM payments INDEXED BY payments_by_effect
            WHERE id IS NOT NULL AND \(Self.isPayable)
            AND (source_row IS NOT NULL OR EXISTS (SELECT 1 FROM attempts WHERE payment = number AND unsigned IS NULL))
            AND effect
            """
        let numbers = try rows(newest, [Reason.rejected.rawValue], among: effects, followedBy: " GROUP BY effect")
            .map { try $0["newest"] as Int64 }
        var found: [[UInt8]: (id: String, text: String?)] = [:]
        for row in try rows("SELECT effect, id, source_row FROM payments WHERE number", among: numbers) {
            let effect: [UInt8] = try row["effect"]
            let id: String = try row["id"]
            let text: String? = try row["source_row"]
            found[effect] = (id: id, text: text)
        }
        return found
    }
}

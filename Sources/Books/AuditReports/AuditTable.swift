// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditReader
package import SignedOperations

/// The signed movements of an audit log as CSV (RFC 4180).
package enum AuditTable {
    /// The names of the columns.
    package static let head =
        "time,entry,caller,rule,wallet_id,chain,chain_id,transaction_id,from,action,method,to,name,asset,symbol,amount,"
        + "smallest_units,note,owner,approved_by"

    /// The rows of one signature. One of an earlier release has a row without amounts.
    package static func rows(of entries: [ReportFilter.Selected], in signature: SignedOperation) -> [[CSVForm.Cell]] {
        entries.flatMap { entry, movements -> [[CSVForm.Cell]] in
            guard !movements.isEmpty else { return [row(entry, nil, signature)] }
            return movements.map { row(entry, $0, signature) }
        }
    }

    private static func row(_ entry: LoggedEntry, _ movement: Movement?, _ signature: SignedOperation) -> [CSVForm.Cell]
    {
        let payer = movement?.payer
        return [
            .time(entry.time), .plain(entry.name), .text(entry.caller), .text(entry.rule), .plain(entry.walletID),
            .plain(payer?.chain), .plain(payer?.chainID), .plain(signature.entry.transactionID), .plain(payer?.address),
            .plain(movement?.actionName), .text(movement?.method), .plain(movement?.recipient), .text(movement?.name),
            .plain(movement?.asset), .text(movement?.symbol), .number(movement?.wholeUnits),
            // As a number, a spreadsheet would keep only 15 of its digits.
            .plain(movement?.units), .text(entry.note), .plain(movement?.owner),
            .text(signature.approvers.joined(separator: ", ")),
        ]
    }
}

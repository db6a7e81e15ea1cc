// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Intent
import Operations
import Protocol
import TextFormats

/// The signed movements of an audit log as CSV (RFC 4180).
enum AuditTable {
    static let head =
        "time,entry,caller,rule,wallet_id,chain,chain_id,transaction_id,from,action,method,to,name,asset,symbol,amount,"
        + "smallest_units,note,owner,approved_by"

    /// The rows of one signature. One of an earlier release has a row without amounts.
    ///
    /// - Parameter signature: the facts of its last entry.
    static func rows(of parts: [FirstSignatures.Part], signature: AuditFacts) -> [[CSVForm.Cell]] {
        parts.flatMap { entry, movements -> [[CSVForm.Cell]] in
            guard !movements.isEmpty else { return [row(entry, nil, signature)] }
            return movements.map { row(entry, $0, signature) }
        }
    }

    private static func row(_ entry: AuditEntry, _ movement: Movement?, _ signature: AuditFacts) -> [CSVForm.Cell] {
        let event = entry.event
        var cells: [CSVForm.Cell] = [.time(event.time), .plain(entry.receipt.name), .text(event.decision.caller)]
        cells += [
            .text(event.decision.rule), .plain(event.facts.wallet.map { Hex.encode($0) }), .plain(movement?.chain),
        ]
        cells += [.plain(movement?.chainID), .plain(signature.transaction), .plain(movement?.payer)]
        cells += [.plain(movement?.action), .text(movement?.method), .plain(movement?.receiver), .text(movement?.name)]
        cells += [.plain(movement?.asset), .text(movement?.symbol), .number(movement?.wholeUnits)]
        // As a number, a spreadsheet would keep only 15 of its digits.
        cells += [.plain(movement?.amount?.description), .text(event.facts.note), .plain(movement?.owner)]
        return cells + [.text(signature.approvedBy?.joined(separator: ", "))]
    }
}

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
    static func rows(of parts: [FirstSignatures.Part], signature: AuditFacts) -> [String] {
        parts.flatMap { entry, movements -> [String] in
            guard !movements.isEmpty else { return [row(entry, nil, signature)] }
            return movements.map { row(entry, $0, signature) }
        }
    }

    private static func row(_ entry: AuditEntry, _ movement: Movement?, _ signature: AuditFacts) -> String {
        let event = entry.event
        let cells: [String?] = [
            Moment(milliseconds: event.time).text, entry.receipt.name, text(event.decision.caller),
            text(event.decision.rule),
            event.facts.wallet.map(Hex.encode), movement?.chain, movement?.chainID, signature.transaction,
            movement?.payer,
            movement?.action, text(movement?.method), movement?.receiver, text(movement?.name), movement?.asset,
            text(movement?.symbol), movement?.wholeUnits, movement?.amount?.description, text(event.facts.note),
            movement?.owner, text(signature.approvedBy?.joined(separator: ", ")),
        ]
        return line(cells)
    }

    /// One line of CSV. A cell that a caller or the rules have written must come from ``text(_:)``.
    static func line(_ cells: [String?]) -> String { cells.map { quoted($0 ?? "") }.joined(separator: ",") }

    /// A spreadsheet makes a formula, a number or a date of a cell that does not begin with a letter. An apostrophe
    /// keeps it text.
    static func text(_ text: String?) -> String? {
        text.map { $0.unicodeScalars.first?.properties.isAlphabetic ?? true ? $0 : "'" + $0 }
    }

    /// Some spreadsheets also divide cells at semicolons and spaces.
    private static func quoted(_ cell: String) -> String {
        guard cell.utf8.contains(where: ",;\" ".utf8.contains) else { return cell }
        return "\"" + cell.unicodeScalars.map { $0 == "\"" ? "\"\"" : String($0) }.joined() + "\""
    }
}

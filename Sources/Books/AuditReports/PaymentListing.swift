// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SignedOperations

/// The payments that `audit show --payments` lists. It keeps every payment in memory until the logs end.
package struct PaymentListing: Sendable {
    /// The names of the CSV columns.
    package static let head =
        "time,payment_id,note,caller,wallet_id,chain,chain_id,from,action,to,owner,name,asset,symbol,amount,"
        + "smallest_units,approved_by,transaction_ids,cancellation_ids,payable_times,warning,entry,wallet_name,imported"

    /// Rows are written in pieces of about this size.
    private static let pieceBytes = 32 << 10

    private let filter: ReportFilter
    private var reader = SignatureReader()
    private var book = PaymentBook()

    package init(_ filter: ReportFilter) {
        self.filter = filter
    }

    /// Takes the next entry, whether or not the filter selects it.
    package mutating func add(_ entry: LoggedEntry) {
        guard let signature = reader.add(entry) else { return }
        book.add(signature, isWanted: filter.isOfCallerAndWallet(entry))
    }

    /// Writes the rows with their line ends. They are safe to show on a terminal.
    ///
    /// - Returns: how many payments have a warning.
    package func writeCSV(as form: CSVForm, to write: (String) throws -> Void) rethrows -> Int {
        var piece = ""
        let warnings = try forEachReport { report in
            for row in report.rows {
                piece += form.line(row)
                piece += "\n"
            }
            if piece.utf8.count >= Self.pieceBytes { try write(exchange(&piece, with: "")) }
        }
        if !piece.isEmpty { try write(piece) }
        return warnings
    }

    /// Writes each payment's lines for people.
    ///
    /// - Returns: how many payments have a warning; the totals that count each payment once; and, if any payment has
    ///   several nonces in the period, the totals that count every nonce.
    package func writeLines(
        to write: ([String]) throws -> Void
    ) rethrows -> (warnings: Int, once: MovementTotals, atMost: MovementTotals?) {
        var (once, atMost) = (MovementTotals(), MovementTotals())
        var isAnyRepeated = false
        let warnings = try forEachReport { report in
            try write(report.lines)
            for movement in report.movements {
                once.add(movement)
                for _ in 0..<report.payableTimes { atMost.add(movement) }
            }
            if report.payableTimes > 1 { isAnyRepeated = true }
        }
        return (warnings, once, isAnyRepeated ? atMost : nil)
    }

    /// - Returns: how many have a warning.
    func forEachReport(_ take: (PaymentReport) throws -> Void) rethrows -> Int {
        var warnings = 0
        for payment in book.payments {
            guard let report = PaymentReport(payment, filter) else { continue }
            try take(report)
            if !payment.doubts.isEmpty { warnings += 1 }
        }
        return warnings
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI
package import Tables
package import TextFormats

/// The cells of a row beside its recipient and its amount. The journal remembers them with the payment, because an ID
/// such as a staff number comes again with the next debt.
package struct RowDetails: Sendable {
    /// A cell that isn't what it was.
    package struct Difference: Equatable, Sendable {
        package let heading: String
        /// nil if the journal has only its digest.
        package let old: String?
        package let new: String
        /// Whether the sender may let its column differ. Another date or invoice is another debt, unless an invoice
        /// number shows that it isn't.
        package let canBeAllowed: Bool
    }

    /// Why a row may be another debt than the payment with its ID.
    package enum Doubt: Equatable, Sendable {
        case differs([Difference])
        /// It was paid over ``RowDetails/daysOfRepeats`` days ago, and no date or invoice shows that it's the same.
        case old
        /// The journal remembers no row, so this cell can't be compared.
        case uncompared(heading: String, text: String)
        /// The journal remembers no row, and this one has a later date than the payment and any confirmation.
        case datedLater(heading: String, date: String)
    }

    /// What the journal has under the row's ID.
    package struct Earlier: Sendable {
        fileprivate let row: RememberedRow?
        fileprivate let texts: [String]
        fileprivate let time: String
        fileprivate let isPaid: Bool

        /// - Parameters:
        ///   - row: the payment's ``stored`` row. An earlier release, a program or the audit log leaves none.
        ///   - texts: what is known without that row: the ID and the note.
        ///   - time: when it was paid, or else requested, in RFC 3339.
        package init(row: String?, texts: [String], time: String, isPaid: Bool) {
            self.row = RememberedRow(row)
            self.texts = texts
            self.time = time
            self.isPaid = isPaid
        }
    }

    /// What the sender has said about rows that come again.
    package struct Consent: Sendable {
        fileprivate let mayDiffer: Set<String>
        fileprivate let paidBy: String?

        /// - Parameter paidBy: such as `2026-10-31`. Rows that were paid on or before that day are the same debts.
        package init(mayDiffer headings: [String] = [], paidBy: String? = nil) {
            mayDiffer = Set(headings.map(DetailColumn.name(of:)))
            self.paidBy = paidBy
        }
    }

    /// For so long after its payment, a row that shows no difference counts as a repeat.
    package static let daysOfRepeats: Int64 = 7

    private let columns: [DetailColumn]
    private let written: [String]

    /// By row number.
    ///
    /// - Parameter terms: the places of the columns that the signer compares itself, such as the amount.
    package static func find(
        in rows: [SavedTable.Row], under header: SavedTable.Row, except terms: Set<Int>
    ) -> [Int: RowDetails] {
        let columns = DetailColumn.all(in: header, except: terms)
        return rows.reduce(into: [:]) { $0[$1.number] = RowDetails(columns: columns, written: $1.cells) }
    }

    private var cells: [DetailColumn.Cell] { columns.compactMap { $0.cell(in: written) } }

    /// For the field `row` of `POST payments`.
    package var stored: String {
        var text = RememberedRow.firstLine
        for line in cells.map(\.stored) where text.utf8.count + line.utf8.count < PaymentOrder.mostRowBytes {
            text += "\n\(line)"
        }
        return text
    }

    /// Compares the row with the payment that has its ID. A cell that is empty in either row is no difference.
    ///
    /// - Returns: nil if the row repeats that payment.
    package func doubt(about earlier: Earlier, now: Moment, given consent: Consent) -> Doubt? {
        func mayDiffer(_ cell: DetailColumn.Cell) -> Bool {
            consent.mayDiffer.contains(DetailColumn.name(of: cell.column.heading))
        }
        let day = String(earlier.time.prefix(10))
        let confirmedDay = consent.paidBy.flatMap { day <= $0 ? $0 : nil }
        if let row = earlier.row {
            let proofs = cells.filter { $0.identifiesDebt && !mayDiffer($0) && row.match(of: $0) == .same }
            let isSameInvoice = proofs.contains { $0.column.kind == .invoice }
            let differences = cells.compactMap { cell -> Difference? in
                let canBeAllowed = isSameInvoice || !cell.identifiesDebt
                guard row.match(of: cell) == .different, !(canBeAllowed && mayDiffer(cell)) else { return nil }
                return Difference(
                    heading: cell.column.heading, old: row.text(under: cell.column.key), new: cell.text,
                    canBeAllowed: canBeAllowed)
            }
            guard differences.isEmpty else { return .differs(differences) }
            guard proofs.isEmpty else { return nil }
        } else {
            if let later = firstDate(after: confirmedDay ?? day) {
                return .datedLater(heading: later.column.heading, date: later.text)
            }
            let known = Set(earlier.texts.map(DetailColumn.plain))
            let unknown = cells.first { !known.contains($0.plain) && ($0.identifiesDebt || !mayDiffer($0)) }
            if let unknown, confirmedDay == nil {
                return .uncompared(heading: unknown.column.heading, text: unknown.text)
            }
        }
        let oldest = Moment(milliseconds: now.milliseconds - Self.daysOfRepeats * 86_400_000).rfc3339
        return earlier.isPaid && confirmedDay == nil && earlier.time < oldest ? .old : nil
    }

    private func firstDate(after day: String) -> DetailColumn.Cell? {
        guard let last = CellDate(day) else { return nil }
        return cells.first { $0.column.kind == .date && CellDate($0.text)?.follows(last) == true }
    }
}

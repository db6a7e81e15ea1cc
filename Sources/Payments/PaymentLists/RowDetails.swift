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
    }

    /// Why a row may be another debt than the payment with its ID.
    package enum Doubt: Equatable, Sendable {
        case differs([Difference])
        /// It was paid over ``RowDetails/daysOfRepeats`` days ago, and no date or invoice shows that it's the same.
        case old
        /// The journal remembers no row, and this one has a later date than the payment.
        case datedLater(heading: String, date: String)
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
    private static let firstLine = "row 1"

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
        var text = Self.firstLine
        for line in cells.map(\.stored) where text.utf8.count + line.utf8.count < PaymentOrder.mostRowBytes {
            text += "\n\(line)"
        }
        return text
    }

    /// Compares the row with the payment that has its ID. A cell that is empty in either row is no difference.
    ///
    /// - Parameters:
    ///   - remembered: the payment's ``stored`` row. An earlier release, a program or the audit log leaves none.
    ///   - paid: when it was paid, in RFC 3339; nil while it's open.
    /// - Returns: nil if the row repeats that payment.
    package func doubt(remembered: String?, paid: String?, now: Moment, given consent: Consent) -> Doubt? {
        let earlier = Self.values(in: remembered)
        let compared = cells.filter { !consent.mayDiffer.contains(DetailColumn.name(of: $0.column.heading)) }
        var differences: [Difference] = []
        var isSameDebt = false
        for cell in compared {
            guard let value = earlier?[cell.column.key] else { continue }
            switch cell.compared(with: value) {
            case .different:
                let old = DetailColumn.Cell.text(in: value)
                differences.append(Difference(heading: cell.column.heading, old: old, new: cell.text))
            case .same: if cell.identifiesDebt { isSameDebt = true }
            case .unknown: continue
            }
        }
        guard differences.isEmpty else { return .differs(differences) }
        guard let paid, !isSameDebt else { return nil }
        let day = String(paid.prefix(10))
        if let confirmed = consent.paidBy, day <= confirmed { return nil }
        if paid < Moment(milliseconds: now.milliseconds - Self.daysOfRepeats * 86_400_000).rfc3339 { return .old }
        guard earlier == nil, let payday = CellDate(day) else { return nil }
        let later = compared.first { $0.column.kind == .date && CellDate($0.text)?.mayFollow(payday) == true }
        return later.map { .datedLater(heading: $0.column.heading, date: $0.text) }
    }

    /// By the keys of the columns; nil unless `send` has written it.
    private static func values(in stored: String?) -> [String: String]? {
        let lines = stored?.utf8.split(separator: UInt8(ascii: "\n")) ?? []
        guard let first = lines.first, first.elementsEqual(firstLine.utf8) else { return nil }
        return lines.dropFirst().reduce(into: [:]) { values, line in
            let key = line.prefix { $0 != UInt8(ascii: "=") && $0 != UInt8(ascii: "#") }
            values[String(decoding: key, as: UTF8.self)] = String(decoding: line.dropFirst(key.count), as: UTF8.self)
        }
    }
}

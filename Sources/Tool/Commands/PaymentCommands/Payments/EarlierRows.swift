// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PaymentLists
import QuotedText
import SignerAPI
import SignerClient
import Tables

/// The rows of a list that aren't paid now, because the journal already has a payment with their ID.
struct EarlierRows {
    private struct Row {
        let row: PaymentList.Row
        let payment: ReportedPayment

        var isPaid: Bool { payment.state == .mined }
        var day: String { String((payment.blockTime ?? payment.created).prefix(10)) }
        var hasOtherNote: Bool { (payment.note ?? "").trimmed != (row.note ?? "").trimmed }

        var sentence: String {
            let list = payment.list.map { "in the list \($0.quoted)" } ?? "outside any list"
            let note = payment.note.map { ", with the note \($0.shown)" } ?? ", without a note"
            return "\(row.id.quoted) was \(isPaid ? "paid" : "requested") on \(day) \(list)\(hasOtherNote ? note : "")."
        }
    }

    private let paidDays: [String]
    /// Those that may be another debt with the same ID.
    private let doubtful: [Row]

    /// - Parameter name: the file's own, even if its open rows continue another list.
    init(in plan: PayoutPlan, name: String?) {
        let rows = plan.items.compactMap { item -> Row? in
            guard plan.isList, let payment = item.entry.payment, payment.state == .mined || payment.isOpen else {
                return nil
            }
            return Row(row: item.row, payment: payment)
        }
        paidDays = rows.filter(\.isPaid).map(\.day).sorted()
        // An edited file has another name, and still continues its open rows.
        doubtful = rows.filter {
            $0.hasOtherNote || $0.payment.list != name && ($0.isPaid || $0.payment.list != plan.terms.name)
        }
    }

    /// Counts the paid rows, and names the doubtful ones among them.
    var lines: [String] {
        guard let first = paidDays.first, let last = paidDays.last else { return [] }
        let days = first == last ? "on \(first)" : "between \(first) and \(last)"
        let count = "\(RowSummary.count(paidDays.count, "row")) \(paidDays.count == 1 ? "was" : "were")"
        let named = doubtful.filter(\.isPaid).map { each in
            RowSummary.Line(
                row: each.row.number, text: "Row \(each.row.number): \(each.sentence)",
                kind: "\(each.hasOtherNote) \(each.payment.list ?? "")")
        }
        return ["\(count) paid earlier, \(days), and won't be paid again."]
            + RowSummary.folding(named).map { "  \($0)" }
    }

    /// For a list in which no one has said that this column has the IDs.
    func faults(ifIDsAreGuessedFrom heading: String) -> [PaymentList.Fault] {
        let option = ColumnChoices.option(.meaning("id"), for: heading)
        return doubtful.map { each in
            PaymentList.Fault(
                row: each.row.number,
                "\(each.sentence) If this is a new payment, give it a new ID. If it's the same one, add \(option)")
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PaymentLists
import QuotedText
import SignerAPI
import SignerClient
import Tables
import TextFormats

/// The rows of a list that aren't paid now, because the journal already has a payment with their ID.
struct EarlierRows {
    private struct Row {
        let row: PaymentList.Row
        let payment: ReportedPayment
        let isRemembered: Bool
        var doubt: RowDetails.Doubt?

        var isPaid: Bool { payment.state == .mined }
        var time: String { max(payment.blockTime ?? "", payment.created) }
        var day: String { String(time.prefix(10)) }
        var event: String { "\(row.id.quoted) was \(isPaid ? "paid" : "requested") on \(day)" }
        var hasOtherNote: Bool { (payment.note ?? "").trimmed != (row.note ?? "").trimmed }

        var sentence: String {
            let list = payment.list.map { "in the list \($0.quoted)" } ?? "outside any list"
            let note = payment.note.map { ", with the note \($0.shown)" } ?? ", without a note"
            return "\(event) \(list)\(hasOtherNote ? note : "")."
        }
    }

    private let rows: [Row]
    /// Those that came with another list or another note.
    private let moved: [Row]

    /// - Parameter name: the file's own, even if its open rows continue another list.
    init(in plan: PayoutPlan, name: String?, consent: RowDetails.Consent, now: Moment) {
        rows = plan.items.compactMap { item -> Row? in
            guard plan.isList, let payment = item.entry.payment, payment.state == .mined || payment.isOpen else {
                return nil
            }
            let remembered = item.entry.rememberedRow
            var row = Row(row: item.row, payment: payment, isRemembered: remembered != nil)
            // The sender confirms a correction, and its row then replaces the earlier one.
            guard !item.entry.corrects else { return row }
            // A payment without a note is like a row with an empty cell.
            let texts = [item.row.id, payment.note ?? item.row.note ?? ""]
            let earlier = RowDetails.Earlier(row: remembered, texts: texts, time: row.time, isPaid: row.isPaid)
            row.doubt = item.details?.doubt(about: earlier, now: now, given: consent)
            return row
        }
        // An edited file has another name, and still continues its open rows.
        moved = rows.filter {
            $0.hasOtherNote || $0.payment.list != name && ($0.isPaid || $0.payment.list != plan.terms.name)
        }
    }

    /// Counts the paid rows, and names those that came with another list or note.
    var lines: [String] {
        let paidDays = rows.filter(\.isPaid).map(\.day).sorted()
        guard let first = paidDays.first, let last = paidDays.last else { return [] }
        let days = first == last ? "on \(first)" : "between \(first) and \(last)"
        let count = "\(RowSummary.count(paidDays.count, "row")) \(paidDays.count == 1 ? "was" : "were")"
        let named = moved.filter(\.isPaid).map { each in
            RowSummary.Line(
                row: each.row.number, text: "Row \(each.row.number): \(each.sentence)",
                kind: "\(each.hasOtherNote) \(each.payment.list ?? "")")
        }
        return ["\(count) paid earlier, \(days), and won't be paid again."]
            + RowSummary.folding(named).map { "  \($0)" }
    }

    /// One for each row that may be another debt with the same ID.
    ///
    /// - Parameter heading: that of the IDs, if it only suggests them. It matters only for payments whose row the
    ///   journal doesn't remember.
    func faults(ifIDsAreGuessedFrom heading: String?) -> [PaymentList.Fault] {
        let unconfirmed = rows.filter {
            switch $0.doubt {
            case .old?, .uncompared?: true
            case .differs?, .datedLater?, nil: false
            }
        }
        let confirmation = "--paid-by \(unconfirmed.map(\.day).max() ?? "")"
        let guess = heading.map { ColumnChoices.option(.meaning("id"), for: $0) }
        let suspects = Set(moved.filter { !$0.isRemembered }.map(\.row.number))
        return rows.compactMap { each -> PaymentList.Fault? in
            var (cause, options) = (each.sentence, [String]())
            // A cell that shows another debt gets no option to paste.
            func fault(_ cause: String, ifSame step: String) -> PaymentList.Fault {
                let advice = "If this is a new payment, give it a new ID. If it's the same one,"
                return PaymentList.Fault(row: each.row.number, "\(cause) \(advice) \(step)")
            }
            switch each.doubt {
            case .differs(let differences)?:
                cause = "\(each.event) for another row: \(differences.map(\.words).joined(separator: "; "))."
                guard differences.allSatisfy(\.canBeAllowed) else {
                    return fault(cause, ifSame: "restore or clear what has changed.")
                }
                options = differences.map { ColumnChoices.option(named: "--may-differ", for: $0.heading) }
            case .old?:
                cause += " That is over \(RowDetails.daysOfRepeats) days ago, and there is no date or invoice number "
                cause += "to compare."
                options = [confirmation]
            case .uncompared(let column, let text)?:
                cause += " The journal doesn't have that row, so this one's \(column.shown), \(text.shown), can't be "
                cause += "compared."
                options = [confirmation]
            case .datedLater(let column, let date)?:
                cause += " The journal doesn't have that row, and this one has the later \(column.shown) \(date.shown)."
                return fault(cause, ifSame: "clear that cell, or give its day in --paid-by.")
            case nil: break
            }
            if let guess, suspects.contains(each.row.number) { options.append(guess) }
            return options.isEmpty ? nil : fault(cause, ifSame: "add \(options.joined(separator: " "))")
        }
    }
}

extension RowDetails.Difference {
    fileprivate var words: String {
        guard let old else { return "its \(heading.shown) has changed to \(new.shown)" }
        return "its \(heading.shown) was \(old.shown), and is now \(new.shown)"
    }
}

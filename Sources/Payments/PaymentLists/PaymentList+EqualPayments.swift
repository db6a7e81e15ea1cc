// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
import SignerAPI
import Tables

/// After a switch of the ID column, a row may share nothing with its payment but the recipient and the amount.
extension PaymentList {
    /// By row number: a fault for each new row whose last equal payment seems to have its ID from another column.
    func equalRows(given checked: CheckedList) -> [Int: Fault] {
        guard let header, !repeatable.contains(DetailColumn.name(of: header.amountHeading)) else { return [:] }
        let idKey = DetailColumn.name(of: header.idHeading)
        let option = ColumnChoices.option(named: "--may-repeat", for: header.amountHeading)
        let own = Set(rows.map { PaymentID($0.id).text })
        var found: [Int: Fault] = [:]
        for (row, entry) in zip(rows, checked.payments) {
            // A file that has both IDs tells the two debts apart.
            guard let equal = entry.equalPayment, !own.contains(PaymentID(equal.id).text),
                let sign = equal.signOfSwitch(to: row.id, under: idKey)
            else { continue }
            found[row.number] = Fault(
                row: row.number,
                "The journal already has a payment of this amount to this recipient, under the ID \(equal.id.shown), "
                    + "which \(sign). Delete each row that was paid under another ID, or go back to the earlier ID "
                    + "column. Only if all such rows are new debts, add \(option)")
        }
        return found
    }
}

extension EqualPayment {
    /// nil if a new ID in this column continues the payment's own series, as each month's salary does.
    fileprivate func signOfSwitch(to newID: String, under idKey: String) -> String? {
        guard let columns = RememberedRow(row)?.keysByDigest[RememberedRow.digest(of: id)] else {
            return Self.shape(of: id) == Self.shape(of: newID) ? nil : "doesn't look like this row's ID"
        }
        let names = columns.joined(separator: ", ")
        return columns.contains(idKey) ? nil : "came from the column \(names.shown)"
    }

    /// The words of an ID, with `#` for what changes within one series: numbers, months and random text.
    private static func shape(of id: String) -> [String] {
        let words: [Substring] = SimilarIDs.bare(id).lowercased().split { !$0.isLetter && !$0.isNumber }
        return words.map { word -> String in
            let isHex = word.count >= 4 && word.allSatisfy { $0.isHexDigit }
            let isLongCode = word.count >= 12 && word.contains { $0.isNumber }
            guard !isHex, !isLongCode else { return "#" }
            let runs = CellDate.runs(of: word).map { run -> String in
                let isNumber = run.allSatisfy { $0.isNumber }
                return isNumber || CellDate.month(named: run) != nil ? "#" : String(run)
            }
            return runs.joined()
        }
    }
}

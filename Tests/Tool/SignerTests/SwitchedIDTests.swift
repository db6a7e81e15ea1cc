// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI
import Testing

@testable import PaymentLists
@testable import Tables

@Suite("A list whose ID column has changed")
struct SwitchedIDTests {
    /// - Parameter text: its first column has the IDs, and the others need no decision.
    private func list(_ text: String) throws -> PaymentList {
        let headings = text.prefix { $0 != "\n" }.split(separator: ",").map { String($0) }
        let others = headings.dropFirst().filter { !["to", "amount"].contains($0) }
        let choices = try ColumnChoices(ignoring: others, meanings: ["\(headings[0])=id"])
        return try PaymentList(file: Array(text.utf8), choices: choices)
    }

    /// Responds as a signer that has paid the first row of a list.
    ///
    /// - Parameter isLost: whether the journal has that payment only from the audit log.
    private func check(_ rows: [PaymentList.Row], after earlier: PaymentList, isLost: Bool) -> CheckedList {
        let paid = earlier.rows[0]
        let stored: String? = isLost ? nil : earlier.details[2]?.stored
        var equal = EqualPayment()
        equal.id = paid.id
        equal.row = stored
        var search = RowSearch()
        for (place, row) in rows.enumerated() where row.id != paid.id { search.seek(row.id, to: row.to, for: place) }
        search.examine(stored ?? "", ofPayment: paid.id, to: paid.to)
        var response = CheckedList()
        for (place, row) in rows.enumerated() {
            var entry = CheckedRow()
            entry.to = row.to
            entry.amount = row.amount
            entry.mentions = search.mentions[place]
            let isSame = row.to == paid.to && row.amount == paid.amount
            if row.id == paid.id {
                var payment = ReportedPayment()
                payment.state = .mined
                payment.to = paid.to
                entry.payment = payment
                entry.row = stored
                if !isSame { entry.error = SignerRefusal(SignerError(.idConflict, "It has other terms.")) }
            } else {
                entry.forecast = CheckedRow.permitted
                if isSame { entry.equalPayment = equal }
            }
            response.payments.append(entry)
        }
        return response
    }

    private func faults(
        _ old: String, _ new: String, mayRepeat: [String] = [], isLost: Bool = false
    ) async throws -> [Int] {
        let earlier = try list(old)
        var later = try list(new)
        later.allowRepeats(under: mayRepeat)
        let checked = check(later.rows, after: earlier, isLost: isLost)
        try await later.refuseRivalIDs(given: checked) { check($0, after: earlier, isLost: isLost) }
        return later.faults.map(\.row)
    }

    @Test(
        "a paid bill is refused, even if its old ID has left the file or its amount was edited",
        arguments: [
            ("id,Payment ID,to,amount\n5,NW-1,Ann,7 ETH", "Payment ID,to,amount\nNW-1,Ann,7 ETH", "Payment ID"),
            ("id,Num,to,amount\n5,7731,Ann,7 ETH", "Num,id,to,amount\n7731,8,Ann,9 ETH", "Num"),
            ("id,Num,to,amount\n5,NW-1,Ann,7 ETH", "id,to,amount\nNW-1,Ann,7 ETH", "id"),
            ("id,to,amount\n5,Ann,7 ETH", "Payment ID,id,to,amount\nNW-1,5,Ann,9 ETH", "id"),
            ("id,Invoice,to,amount\n5,77,Ann,7 ETH", "Payment ID,Invoice,to,amount\nP-1,77,Ann,7 ETH", "Invoice"),
        ])
    func switched(old: String, new: String, column: String) async throws {
        #expect(try await faults(old, new, mayRepeat: ["amount"]) == [2])
        #expect(try await faults(old, new, mayRepeat: [column, "amount"]).isEmpty)
    }

    @Test("a row that shares only its recipient and amount with one from another ID column is refused")
    func equalTerms() async throws {
        let (old, new) = ("id,to,amount\n5,Ann,7 ETH", "Num,to,amount\n7731,Ann,7 ETH")
        #expect(try await faults(old, new) == [2])
        #expect(try await faults(old, new, mayRepeat: ["Amount"]).isEmpty)
        #expect(try await faults(old, new + "\n5,Ann,7 ETH").isEmpty, "the heading was only renamed")
    }

    static let series: [(String, String, Bool)] = [
        ("5", "NW-1", true), ("P-1", "INV-2", true), ("INV0007", "8", true), ("INV-9", "INV-10", false),
        ("may-001", "June-001", false), ("E-101-2026-12", "E-101-2027-01", false),
        ("TID00001EEF00", "TID0000300012", false),
        ("0b9f3c1e-abcd-4f00-8a11-5c2d9e7b6a10", "71234567-12e4-4abc-bead-000000000001", false),
    ]

    @Test("after a lost journal, an equal row is refused unless its ID continues the series", arguments: series)
    func lostJournal(oldID: String, newID: String, isRefused: Bool) async throws {
        let (old, new) = ("id,to,amount\n\(oldID),Ann,7 ETH", "id,to,amount\n\(newID),Ann,7 ETH")
        let refused: [Int] = isRefused ? [2] : []
        #expect(try await faults(old, new, isLost: true) == refused)
        #expect(try await faults(old, new).isEmpty, "an intact journal knows that the column is the same")
    }

    @Test(
        "another recipient's bill, an installment, a new salary and a number that only happens to repeat are paid",
        arguments: [
            ("id,Num,to,amount\n5,NW-1,Ann,7 ETH", "Num,id,to,amount\nNW-1,5,Ben,7 ETH"),
            ("id,Invoice,to,amount\nA-1,77,Ann,7 ETH", "id,Invoice,to,amount\nA-2,77,Ann,7 ETH"),
            ("id,Staff No,to,amount\nS-1,E-1,Ann,7 ETH", "Slip,Staff No,to,amount\nS-2,E-1,Ann,8 ETH"),
            ("id,member_id,to,amount\n1,2,Ann,7 ETH", "id,member_id,to,amount\n2,2,Ann,9 ETH"),
            ("id,member_id,to,amount\n1,1,Ann,7 ETH", "id,member_id,to,amount\n2,1,Ann,9 ETH"),
        ])
    func otherDebts(old: String, new: String) async throws {
        #expect(try await faults(old, new).isEmpty)
    }
}

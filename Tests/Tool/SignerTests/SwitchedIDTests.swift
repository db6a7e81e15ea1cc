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
    private func check(_ rows: [PaymentList.Row], after earlier: PaymentList) -> CheckedList {
        let (paid, stored) = (earlier.rows[0], earlier.details[2]?.stored ?? "")
        var search = RowSearch()
        for (place, row) in rows.enumerated() where row.id != paid.id { search.seek(row.id, to: row.to, for: place) }
        search.examine(stored, ofPayment: paid.id, to: paid.to)
        var response = CheckedList()
        for (place, row) in rows.enumerated() {
            var entry = CheckedRow()
            entry.to = row.to
            entry.amount = row.amount
            entry.mentions = search.mentions[place]
            if row.id == paid.id {
                var payment = ReportedPayment()
                payment.state = .mined
                payment.to = paid.to
                entry.payment = payment
                entry.row = stored
                let isSame = row.to == paid.to && row.amount == paid.amount
                if !isSame { entry.error = SignerRefusal(SignerError(.idConflict, "It has other terms.")) }
            } else {
                entry.forecast = CheckedRow.permitted
            }
            response.payments.append(entry)
        }
        return response
    }

    private func faults(_ old: String, _ new: String, mayRepeat: [String] = []) async throws -> [Int] {
        let earlier = try list(old)
        var later = try list(new)
        later.allowRepeats(under: mayRepeat)
        let checked = check(later.rows, after: earlier)
        try await later.refuseRivalIDs(given: checked) { check($0, after: earlier) }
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
        #expect(try await faults(old, new) == [2])
        #expect(try await faults(old, new, mayRepeat: [column]).isEmpty)
    }

    @Test(
        "another recipient's bill, an installment, a new salary and a number that only happens to repeat are paid",
        arguments: [
            ("id,Num,to,amount\n5,NW-1,Ann,7 ETH", "Num,id,to,amount\nNW-1,5,Ben,7 ETH"),
            ("id,Invoice,to,amount\nA-1,77,Ann,7 ETH", "id,Invoice,to,amount\nA-2,77,Ann,7 ETH"),
            ("id,Staff No,to,amount\nS-1,E-1,Ann,7 ETH", "Slip,Staff No,to,amount\nS-2,E-1,Ann,7 ETH"),
            ("id,member_id,to,amount\n1,2,Ann,7 ETH", "id,member_id,to,amount\n2,2,Ann,9 ETH"),
            ("id,member_id,to,amount\n1,1,Ann,7 ETH", "id,member_id,to,amount\n2,1,Ann,9 ETH"),
        ])
    func otherDebts(old: String, new: String) async throws {
        #expect(try await faults(old, new).isEmpty)
    }
}

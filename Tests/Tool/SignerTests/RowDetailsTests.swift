// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI
import Tables
import Testing
import TextFormats

@testable import PaymentLists

@Suite("The row that an ID was paid for")
struct RowDetailsTests {
    private static let recently = "2026-11-23T12:00:00.000Z"
    private static let longAgo = "2026-11-23T11:59:59.000Z"

    /// - Parameter table: a heading and a row, with `|` between the cells.
    private func details(_ table: String) throws -> RowDetails {
        let starts = SavedTable.possibleStarts(of: Array(table.utf8))
        let start = try #require(starts.first { $0.separator == "|" })
        let found = RowDetails.find(in: Array(start.table), under: start.header, except: [])
        return try #require(found[2])
    }

    private func doubt(
        _ old: String?, _ new: String, paid: String? = RowDetailsTests.longAgo,
        given consent: RowDetails.Consent = RowDetails.Consent()
    ) throws -> RowDetails.Doubt? {
        let now = try #require(Moment("2026-11-30T12:00:00Z"))
        let remembered = try old.map { try details($0).stored }
        let earlier = RowDetails.Earlier(
            row: remembered, texts: ["E-101", "Rent"], time: paid ?? Self.longAgo, isPaid: paid != nil)
        return try details(new).doubt(about: earlier, now: now, given: consent)
    }

    @Test(
        "another date or invoice is another row",
        arguments: [
            ("Date", "2026-10-31", "2026-11-30"), ("Date", "2026-05-06", "2026-06-05"),
            ("Date", "5/6/2026", "6/5/2026"), ("Date", "2026-10-31", "11/30/26"), ("Date", "2026-05-06", "05.06.2026"),
            ("Pay period", "October", "November"), ("Month", "2026-10", "Nov-26"), ("Date", "46326", "46356"),
            ("created_at", "2026-10-31 09:14:07", "10/31/2026 9:14 PM"), ("Invoice", "NW-100", "NW-1000"),
            ("Invoice", "10-11", "101-1"), ("Invoice", "123456789012345678", "123456789012345679"),
            ("Start Date", "2026-10-01", "2026-11-01"), ("Date paid", "2026-10-31", "2026-11-30"),
        ])
    func otherDebt(heading: String, old: String, new: String) throws {
        // A start date can be that of a contract.
        let difference = RowDetails.Difference(
            heading: heading, old: old, new: new, canBeAllowed: heading == "Start Date")
        let expected = RowDetails.Doubt.differs([difference])
        for paid in [Self.recently, Self.longAgo, nil] {
            #expect(try doubt("\(heading)\n\(old)", "\(heading)\n\(new)", paid: paid) == expected)
        }
    }

    @Test("other text is compared too, but the journal gets only its digest")
    func otherText() throws {
        let difference = RowDetails.Difference(heading: "Note", old: nil, new: "February", canBeAllowed: true)
        #expect(try doubt("Note\nJanuary", "Note\nFebruary") == .differs([difference]))
        let stored = try details("Name|Date of birth|Date\nDana|1990-02-03|2026-10-31").stored
        #expect(stored.hasPrefix("row 1\ndate=2026-10-31\nname#") && stored.count == 35)
    }

    @Test(
        "a date that a spreadsheet has rewritten still shows the same debt",
        arguments: [
            ("2026-10-31", "10/31/2026"), ("2026-10-31", "31/10/26"), ("2026-05-06", "06.05.26"),
            ("2026-10-31", "31-Oct-26"), ("2026-10-31", "October 31, 2026"), ("2026-10-31", "46326"),
            ("05/06/2026", "5/6/26"), ("2026-10", "Oct-26"), ("2026-10-31", "2026-10-31 00:00:00"),
            ("2026-10-31T21:14:07.123Z", "10/31/2026 9:14 PM"), ("2026-10-31", "=\"2026-10-31\""),
        ])
    func savedAgain(old: String, new: String) throws {
        #expect(try doubt("Date\n\(old)", "Date\n\(new)") == nil)
        #expect(try doubt("Date\n\(new)", "Date\n\(old)") == nil)
    }

    @Test(
        "saving a cell again, or marking its row as paid, is no difference",
        arguments: [
            ("Zip", "01234", "1234"), ("Gross", "$1,200.50", "1200.5"), ("Gross", "1.200,50", "1200.5000"),
            ("Phone", "4915112345678", "4.91511E+12"), ("Card", "12345678901234567", "12345678901234500"),
            ("Name", "Rene\u{301}", "RENÉ"), ("Status", "Awaiting Payment", "Paid"), ("Paid", "no", "yes"),
            ("aasm_state", "accepted", "succeed"), ("Tags", "urgent", "urgent, paid"), ("Note", "Hosting", "PAID"),
            ("txid", "", "0xabc"), ("updated_at", "2026-10-01", "2026-11-01"), ("InvoiceAmountDue", "70", "0"),
        ])
    func sameRow(heading: String, old: String, new: String) throws {
        #expect(try doubt("Invoice|\(heading)\nNW-1|\(old)", "Invoice|\(heading)\nNW-1|\(new)") == nil)
    }

    @Test("columns can be added, removed and moved")
    func otherColumns() throws {
        #expect(try doubt("Invoice|Team|City\nNW-1|Ops|Graz", "Project|team|INVOICE\nMoon|Ops|NW-1") == nil)
    }

    @Test(
        "after seven days, a row without a date or an invoice needs a confirmation that names its day",
        arguments: [
            ("ID\nE-101", "ID\nE-101"), ("Hire date\n2020-01-31", "Hire date\n2020-01-31"),
            ("Pay period\nMonthly", "Pay period\nMonthly"), ("Invoice\nn/a", "Invoice\nn/a"),
            ("Date\n2026-10-31", "ID\nE-101"), ("Date\n2026-05-06", "Date\n6/5/2026"),
        ])
    func nothingToCompare(old: String, new: String) throws {
        #expect(try doubt(old, new) == .old)
        #expect(try doubt(old, new, paid: Self.recently) == nil)
        #expect(try doubt(old, new, paid: nil) == nil)
        #expect(try doubt(old, new, given: RowDetails.Consent(paidBy: "2026-11-22")) == .old)
        #expect(try doubt(old, new, given: RowDetails.Consent(paidBy: "2026-11-23")) == nil)
    }

    @Test("no option hides another date, unless an invoice number shows the same debt")
    func consent() throws {
        let (october, november) = ("Pay Date\n2026-10-31", "Pay Date\n2026-11-30")
        let both = RowDetails.Consent(mayDiffer: ["pay_date", "Note"], paidBy: "2026-12-31")
        #expect(try doubt(october, november, paid: Self.recently, given: both) != nil)
        let (first, second) = ("Invoice|Pay Date\nNW-1|2026-10-31", "Invoice|Pay Date\nNW-1|2026-11-30")
        #expect(try doubt(first, second) != nil)
        #expect(try doubt(first, second, given: both) == nil)
        #expect(try doubt("Note\nRent", "Note\nHosting", given: both) == nil)
        #expect(try doubt(october, october, given: RowDetails.Consent(mayDiffer: ["pay_date"])) == .old)
    }

    @Test(
        "if the journal remembers no row, any cell that the audit log lacks needs a confirmation",
        arguments: [("Invoice", "NW-2"), ("Date", "2026-11-20"), ("Week", "47"), ("Note", "Hosting")])
    func forgotten(heading: String, text: String) throws {
        let row = "ID|\(heading)\nE-101|\(text)"
        for paid in [Self.recently, Self.longAgo, nil] {
            #expect(try doubt(nil, row, paid: paid) == .uncompared(heading: heading, text: text))
            #expect(try doubt(nil, row, paid: paid, given: RowDetails.Consent(paidBy: "2026-11-23")) == nil)
        }
    }

    @Test("if the journal remembers no row, its ID and its note repeat a payment for seven days")
    func onlyLogged() throws {
        #expect(try doubt(nil, "ID|Note\nE-101|Rent", paid: Self.recently) == nil)
        #expect(try doubt(nil, "ID|Note\nE-101|Rent") == .old)
    }

    @Test("a confirmation that stays in a script doesn't cover next month's row")
    func laterDate() throws {
        let later = RowDetails.Doubt.datedLater(heading: "Date", date: "2026-11-30")
        #expect(try doubt(nil, "Date\n2026-11-30", paid: Self.recently) == later)
        #expect(try doubt(nil, "Date\n2026-11-30", given: RowDetails.Consent(paidBy: "2026-11-23")) == later)
        #expect(try doubt(nil, "Date\n2026-11-30", given: RowDetails.Consent(paidBy: "2026-11-30")) == nil)
    }

    @Test("the widest row fits into a request, with its date")
    func widestRow() throws {
        let headings = (1...250).map { "a rather long heading with the number \($0)" } + ["Date"]
        let cells = [String](repeating: "text", count: 250) + ["2026-10-31"]
        let stored = try details(headings.joined(separator: "|") + "\n" + cells.joined(separator: "|")).stored
        #expect(stored.utf8.count <= PaymentOrder.mostRowBytes && stored.hasPrefix("row 1\ndate=2026-10-31\n"))
    }
}

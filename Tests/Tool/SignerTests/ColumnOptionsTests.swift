// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Session
import SignerAPI
import Testing
import TextFormats

@testable import PaymentLists
@testable import Tables

private let ann = "0x8D9001D32C6a703d95921a77115050F33DD823D3"
private let other = "0x" + String(repeating: "33", count: 20)

/// Reads options as a shell would, if no value has an apostrophe.
private func choices(_ options: String) throws -> ColumnChoices {
    let parts = options.split(separator: "'", omittingEmptySubsequences: false).enumerated()
    let words = parts.flatMap { $0.offset % 2 == 1 ? [$0.element] : $0.element.split(separator: " ") }
    func values(_ option: Substring) -> [String] {
        zip(words, words.dropFirst()).filter { $0.0 == option }.map { String($0.1) }
    }
    var choices = try ColumnChoices(
        ignoring: values("--ignore"), meanings: values("--column"), accepting: values("--accept"))
    choices.asset = values("--asset").first
    return choices
}

private func read(_ text: String, _ options: String = "", paid: Set<Int> = []) throws -> PaymentList {
    let given = try choices(options)
    return try PaymentList(file: Array(text.utf8), choices: given, asset: given.asset).exempting { paid.contains($0) }
}

private func offered(_ failure: CommandFailure?) -> String {
    String(failure?.hint?.split(separator: "Then use: ").dropFirst().first ?? "")
}

private func offered(for text: String) throws -> String { offered(try read(text).unclearColumns) }

@Suite("The options that a refused table is offered")
struct ColumnOptionsTests {
    @Test("the offered options accept the status that was seen, and a new one stops a later list unless it is paid")
    func status() throws {
        let first = "id,to,amount,Status\na,Ann,1 ETH,Awaiting Payment"
        let options = try offered(for: first)
        #expect(options == "--accept 'Status=Awaiting Payment'")
        #expect(try read(first + "\nb,Bob,1 ETH,awaiting  payment\nc,Cy,1 ETH,Approved", options).rows.count == 3)
        let later = first + "\nb,Bob,1 ETH,Paid"
        #expect(try read(later, options).faults.map(\.row) == [3])
        #expect(try read(later, options, paid: [3]).rows.count == 2)
    }

    @Test(
        "a value that speaks against its row is shown, and pasting the options doesn't pay it",
        arguments: [
            ("Approved by", "Dana", "Rejected"), ("Type", "Bill", "Credit Note"), ("Tags", "rent", "On hold"),
            ("Paid on", "", "2020-01-01"), ("Amount paid", "0.00", "5.00"), ("Approved", "yes", "no"),
            ("Approved", "1", "0"), ("Approved by", "Dana", "Pending"), ("Approved by", "Dana", ""),
            ("Status", "Awaiting Payment", "Awaiting Approval"), ("Stage", "Ready", "Unapproved"),
        ])
    func objection(heading: String, good: String, bad: String) throws {
        let text = "id,to,amount,\(heading)\na,Ann,1 ETH,\(good)\nb,Bob,1 ETH,\(bad)"
        let list = try read(text, offered(for: text))
        #expect(list.rows.isEmpty && list.faults.map(\.row) == [3])
        #expect(list.faults.first?.sentence.contains("Delete the rows with \"\(bad)\"") == true)
        #expect(try read(text, "\(offered(for: text)) --accept '\(heading)=\(bad)'").rows.count == 2)
    }

    @Test(
        "a word that isn't known is left to a person if it is a status, or sets its rows apart",
        arguments: [
            ("Status", "Approved", "Frozen"), ("Status", "Frozen", "Frozen"), ("Tags", "", "wait"),
            ("Compliance", "ok", "flagged"), ("Approved by", "Dana", "Escalated"), ("Freigabe", "1", "0"),
            ("Freigabe", "x", ""), ("Type", "Bill", "Prepayment"),
        ])
    func unknownWord(heading: String, first: String, second: String) throws {
        let text = "id,to,amount,\(heading)\na,Ann,1 ETH,\(first)\nb,Bob,1 ETH,\(second)"
        let list = try read(text, offered(for: text))
        let option = ColumnChoices.option(.accepted, for: heading, value: second)
        #expect(list.rows.isEmpty && list.faults.first?.sentence.contains(option) == true)
        #expect(try read(text, "--accept '\(heading)=\(first)' \(option)").rows.count == 2)
    }

    @Test("a missing approval stops a list, even if only paid rows have one")
    func missingApproval() throws {
        let header = "id,to,amount,Status\n"
        #expect(try read(header + "a,Ann,1 ETH,", "--accept Status=Ready").faults.map(\.row) == [2])
        #expect(try read(header + "a,Ann,1 ETH,Approved\nb,Bob,1 ETH,", paid: [2]).faults.map(\.row) == [3])
        #expect(try read(header + "a,Ann,1 ETH,Paid\nb,Bob,1 ETH,", paid: [2]).faults.isEmpty)
    }

    @Test("accepting a value of a harmless column excludes the others")
    func narrowed() throws {
        let text = "id,to,amount,Department\na,Ann,1 ETH,Sales\nb,Bob,1 ETH,Legal"
        #expect(try read(text, "--accept Department=Sales").faults.map(\.row) == [3])
    }

    @Test("--ignore is offered only for values that hardly repeat, and a quantity is never proposed as the amount")
    func ignoring() throws {
        let rows = (1...10).map { "\n\($0),Ann,1 ETH,XK-\($0),red,31" }.joined()
        let text = "id,to,amount,Voucher,Color,Days" + rows
        let options = try offered(for: text)
        #expect(options == "--ignore Voucher --accept Color=red --accept 'Days=<number>'")
        #expect(try read(text + "\nz,Ann,1 ETH,new,red,30", options).rows.count == 11)
        #expect(try read(text + "\nz,Ann,1 ETH,new,red,wait", options).faults.map(\.row) == [12])
    }

    @Test(
        "of two columns for one role, a person chooses, and each choice has its complete options",
        arguments: [
            ("ID,Payment ID,to,amount\n5,NW-1,Ann,1 ETH", "--column 'Payment ID=id'", "--column ID=id"),
            ("id,to,amount,Reference\nA-1,Ann,1 ETH,rent", "--column id=id", "--column Reference=id"),
            ("id,to,Recipient,amount\na,Ann,Bob,1 ETH", "--column to=to", "--column Recipient=to"),
            (
                "id,to,Amount,Open Balance,Currency\na,Ann,60.00,40.00,ETH", "--column 'Open Balance=amount'",
                "--column Amount=amount --accept 'Open Balance=<number>'"
            ),
            (
                "id,to,amount,Comment,Note\na,Ann,1 ETH,soon,rent", "--column Note=note --accept Comment=soon",
                "--column Comment=note --accept Note=rent"
            ),
        ])
    func rivals(text: String, first: String, second: String) throws {
        let failure = try #require(try read(text).unclearColumns)
        #expect(offered(failure) == first)
        #expect(failure.details.last?.label == "or" && failure.details.last?.text.hasSuffix(": \(second)") == true)
        for options in [first, second] { #expect(try read(text, options).rows.count == 1) }
    }

    @Test("one refusal gives all the options for an export without any of our headings")
    func export() throws {
        let text = """
            Unpaid Bills,,,,,
            Num,Vendor,Transaction Type,Past Due,Total,Open Balance
            1001,Ann,Bill,12,$60.00,$40.00
            1002,Bob,Bill,-3,$5.00,$5.00
            """
        let options = try offered(for: text)
        #expect(
            options == "--column Num=id --column Vendor=to --column 'Open Balance=amount' "
                + "--accept 'Transaction Type=Bill' --accept 'Past Due=<number>' --accept 'Total=<number>' --asset USDC"
        )
        #expect(try read(text, options).rows.map(\.amount) == ["40.00 USDC", "5.00 USDC"])
    }

    @Test(
        "the asset comes from the heading or from an option",
        arguments: [
            ("Amount (USDC)\na,Ann,50", ""), ("amount_usdc\na,Ann,50", ""), ("USDC Amount\na,Ann,$50", ""),
            ("Amount (USD)\na,Ann,50", "--asset USDC"), ("amount,currency\na,Ann,50,usd", "--asset USDC"),
            ("amount,currency\na,Ann,50,usdc", ""),
        ])
    func asset(rest: String, options: String) throws {
        #expect(try read("id,to,\(rest)", options).rows.map(\.amount) == ["50 USDC"])
    }

    @Test(
        "nothing is paid in an asset that is only guessed, or that differs from the list's",
        arguments: [
            ("Amount (USD)\na,Ann,50", ""), ("Amount (USDC.e)\na,Ann,50", ""), ("Amount (stETH)\na,Ann,50", ""),
            ("amount\na,Ann,50 USDT", "--asset USDC"), ("Amount (ETH)\na,Ann,50", "--asset USDC"),
            ("amount,currency\na,Ann,50,EUR", "--asset USDC"), ("Amount (USDC)\na,Ann,50 ETH", ""),
        ])
    func otherAsset(rest: String, options: String) throws {
        let list = try read("id,to,\(rest)", options)
        #expect(list.rows.isEmpty && !list.faults.isEmpty)
    }

    @Test(
        "a name is paid beside its own address, and refused beside another",
        arguments: ["to,Wallet Address", "Recipient,Address", "Vendor,to"])
    func nameAndAddress(headings: String) async throws {
        func check(_ rows: [PaymentList.Row]) -> CheckedList {
            var list = CheckedList()
            list.payments = rows.map { row in
                var entry = CheckedRow()
                entry.to = row.to.isPayableAddress ? row.to : ["Ann": ann][row.to]
                entry.forecast = CheckedRow.permitted
                return entry
            }
            return list
        }
        var list = try read("id,\(headings),amount\na,Ann,\(ann.lowercased()),1 ETH\nb,Ann,\(other),1 ETH")
        let checked = check(list.rows)
        try await list.refuseOtherAddresses(given: checked) { check($0) }
        #expect(list.faults.map(\.row) == [3])
        #expect(list.faults.first?.sentence.hasSuffix("name it with --ignore.") == true)
        #expect(list.faults.first?.sentence.contains("at \(ann), but this row has the address \"\(other)\"") == true)
    }

    @Test("a table of recipients gets its options in the same way")
    func recipients() throws {
        func table(_ text: String, _ options: String) throws -> RecipientTable {
            try RecipientTable(file: Array(text.utf8), choices: choices(options), chain: nil)
        }
        let text = "Supplier,Supplier ID,Address,Wallet Address,Status\nAnn,17,1 Main St,\(ann),Active"
        let options = offered(#expect(throws: CommandFailure.self) { try table(text, "") })
        #expect(options == "--column Supplier=name --column 'Wallet Address=address' --accept Status=Active")
        #expect(try table(text, options).rows.map(\.address) == [ann])
        #expect(throws: CommandFailure.self) { try table(text + "\nBob,18,,\(other),Blocked", options) }
    }

    @Test("a date is in the past only if each of its readings is")
    func pastDates() throws {
        // 2027-01-09 at noon.
        let now = Moment(milliseconds: 1_799_496_000_000)
        #expect(
            CellDate(exactly: "01/01/2027")?.isPast(at: now) == true
                && CellDate(exactly: "Jan 9, 2027")?.isPast(at: now) == true)
        #expect(
            CellDate(exactly: "01/02/2027")?.isPast(at: now) == false
                && CellDate(exactly: "2027-01-11")?.isPast(at: now) == false)
        #expect(CellDate(exactly: "declined 3 2026") == nil && CellDate(exactly: "1,012.00") == nil)
        #expect(CellDate(exactly: "46326") == nil && CellDate(exactly: "2020-01-01 10:00 cancelled") == nil)
    }
}

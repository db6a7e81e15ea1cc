// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentLists
@testable import Session
@testable import Tables

private func read(_ text: String) throws -> PaymentList { try PaymentList(file: Array(text.utf8)) }

private func cells(_ list: PaymentList) -> [[String?]] { list.rows.map { [$0.id, $0.to, $0.amount, $0.note] } }

private let payments: [[String?]] = [["a-1", "Zoë", "1500.25 USDC", "rent, \"May\""], ["a-2", "Bob", "0.5 ETH", nil]]
private let withTabs = "id\tto\tamount\tnote\r\na-1\tZoë\t1500.25 USDC\trent, \"May\"\r\na-2\tBob\t0.5 ETH\t\r\n"

@Suite("A list of payments")
struct PaymentListTests {
    @Test(
        "a list gives the same payments, however a spreadsheet saves it",
        arguments: [
            "id,to,amount,note\na-1,Zoë,1500.25 USDC,\"rent, \"\"May\"\"\"\na-2,Bob,0.5 ETH",
            "\u{FEFF}ID;To;AMOUNT;Note\r\na-1;Zoë;1.500,25 USDC;rent, \"May\"\r\n;;;\r\na-2;Bob;0,5 ETH;\r\n\r\n",
            "sep=;\rPayouts, May;;\r\r;note;amount;to;id\r"
                + ";\"rent,\n\"\"May\"\"\";1 500,25 USDC;Zoë;a-1\r;;0,5 ETH;Bob;a-2",
            "\"id\", \"to\", \"amount\", \"note\",\n a-1 , Zoë\u{A0}, \"1,500.25\u{A0}USDC\", "
                + "\"rent, \"\"May\"\"\" ,\n"
                + "\u{200B}a-2,Bob,0.5  ETH,,\n",
            withTabs, "id;to;amount;note\na-1;Zoë;USDC 1 500,25;rent, \"May\"\na-2;Bob;ETH 0,5",
        ])
    func sameList(text: String) throws {
        let list = try read(text)
        #expect(list.faults.isEmpty)
        #expect(cells(list) == payments)
    }

    @Test("UTF-16 is read in both byte orders, but only with its mark", arguments: [true, false])
    func utf16(isBigEndian: Bool) throws {
        let units = ("\u{FEFF}" + withTabs).utf16.map { isBigEndian ? $0 : $0.byteSwapped }
        let file = units.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
        #expect(cells(try PaymentList(file: file)) == payments)
        let refusal = #expect(throws: CommandFailure.self) { try PaymentList(file: Array(file.dropFirst(2))) }
        #expect(refusal?.hint == #"Save it as "CSV UTF-8"."#)
    }

    @Test(
        "a bad row is named by its number",
        arguments: [
            ("b,Bob,\"1,500 USDC\"", #"The amount "1,500 USDC" is ambiguous; write 1500 or 1.50."#),
            ("b,Bob,1.234 ETH", #"The amount "1.234 ETH" is ambiguous; write 1234 or 1.2340."#),
            ("b,Bob,1", "The amount \"1\" must be a number, a space and a symbol, such as 25.5 USDC."),
            (
                "b,Bob,1 ETH,rent, May",
                #"This row has more cells than the header. If a cell contains ",", put it in quotation marks."#
            ),
            ("a,Bob,1 ETH", #"The ID "a" is already used in row 2."#), ("Total,,5 ETH", "The to column is empty."),
            (
                "1.2E+11,Bob,1 ETH",
                #"The ID "1.2E+11" is a number that a spreadsheet has shortened. Format the ID column as text."#
            ),
            ("b\u{A0}1,Bob,1 ETH", "The ID \"b\\u{a0}1\" contains an invisible character. Retype the ID."),
            ("b,Bob,1 ETH,\"rent\nc,Bob,1 ETH", "A closing quotation mark is missing."),
            ("b,Bob,\"1\"0 ETH", "A cell has extra text after its closing quotation mark."),
            (
                "b,Bob,1 ETH,\"\nc,Bob,1 ETH,x\"",
                "A quotation mark merges this row with the rows below it. Remove the quotation mark."
            ),
        ])
    func badRow(row: String, sentence: String) throws {
        #expect(try read("id,to,amount,note\na,Ann,1 ETH\n\n\(row)").faults == [PaymentList.Fault(row: 4, sentence)])
    }

    @Test("an id in an unknown encoding is not guessed")
    func latin1() throws {
        let file = Array("id,to,amount\nM".utf8) + [0xE4] + Array("rz,Ann,1 ETH".utf8)
        let refusal = #expect(throws: CommandFailure.self) { try PaymentList(file: file) }
        #expect(refusal?.hint == #"Save it as "CSV UTF-8"."#)
    }

    @Test("a payment above the header is not taken for a title, and other columns are named")
    func sorted() throws {
        let list = try read("a,Ann,1 ETH\nid,to,amount,Team\nz,Bob,1 ETH,sales")
        #expect(
            list.faults == [PaymentList.Fault(row: 1, "This row looks like a payment, but it is above the header.")])
        #expect(list.otherColumns == ["Team"])
    }

    @Test("three digits after a point are decimals only if the other amounts prove it, and after a comma never")
    func evidence() throws {
        func badRows(_ amounts: String...) throws -> [Int] {
            let rows = amounts.enumerated().map { "\n\($0)\tAnn\t\($1) ETH" }
            return try read("id\tto\tamount" + rows.joined()).faults.map(\.row)
        }
        #expect(try badRows("1.500", "0.5").isEmpty)
        #expect(try badRows("1.500", "2") == [2])
        #expect(try badRows("1.500", "0.5", "0,5") == [2])
        #expect(try badRows("1,500", "0,5") == [2])
    }

    @Test("in a list with semicolons, three digits after a point are always ambiguous")
    func semicolons() throws {
        #expect(try read("id;to;amount\na;Ann;1.500 ETH\nb;Bob;0.5 ETH").faults.map(\.row) == [2])
    }

    @Test(
        "other products' headings are read, also with the symbol in its own column",
        arguments: [
            "Reference,Address,Amount,Currency\na,Ann,1.5,ETH", "payment_id,Recipient Address,value\na,Ann,1.5 ETH",
            "asset,amount,destination,Invoice Number\nETH,1.5 ETH,Ann,a",
        ])
    func otherHeadings(text: String) throws {
        let list = try read(text)
        #expect(list.faults.isEmpty)
        #expect(cells(list) == [["a", "Ann", "1.5 ETH", nil]])
    }

    @Test(
        "a row is bad if it has something that would decide the payment, but can't be obeyed",
        arguments: ["currency\na,Ann,1 ETH,USDC", "nonce\na,Ann,1 ETH,7", "token_type\na,Ann,1 ETH,nft"])
    func decidingColumns(rest: String) throws {
        let list = try read("payment_id,to,amount,\(rest)")
        #expect(list.rows.isEmpty)
        #expect(list.faults.map(\.row) == [2])
    }

    @Test(
        "a file without a usable header or without payments is refused whole",
        arguments: [
            ("", "The list has no header row with the columns id, to and amount."),
            ("id,amount\na,1 ETH", "The list has no column for to. Its headings are \"id\", \"amount\"."),
            (
                "id,to,amount,Amount\na,Ann,1 ETH,2 ETH",
                "The header in row 1 has a duplicate column. Remove or rename one of the two."
            ),
            ("id,to,amount\n,,\n", "The list has no payments below its header."),
            ("PK\u{3}\u{4}", "The list is a spreadsheet file, not a CSV file."),
        ])
    func refused(text: String, sentence: String) {
        #expect(#expect(throws: CommandFailure.self) { try read(text) }?.sentence == sentence)
    }

    @Test("a list has up to 10,000 payments")
    func limit() throws {
        let text = "id,to,amount" + (1...10_000).map { "\n\($0),A,1 X" }.joined()
        #expect(try read(text).rows.count == 10_000)
        let failure = #expect(throws: CommandFailure.self) { try read(text + "\nz,A,1 X") }
        #expect(failure?.sentence == "The list has more than 10000 payments.")
    }

    @Test(
        "an amount with one reading has it",
        arguments: [
            ("2500", "2500"), ("0.500", "0.500"), ("0,125", "0.125"), ("1500,125", "1500.125"), ("1,5", "1.5"),
            ("1,500,000", "1500000"), ("1.500.000", "1500000"), ("1'500.125", "1500.125"), ("1\u{202F}500", "1500"),
            ("1.500,125", "1500.125"), ("1.2340", "1.2340"),
        ])
    func amount(written: String, number: String) throws {
        #expect(try TypedAmount("\(written) 1INCH").text == "\(number) 1INCH")
    }

    @Test(
        "other amounts are refused",
        arguments: [
            "", "25", "25USDC", "USDC 25 ETH", "USDC -5", "-5 X", "(5) X", "$5 X", "5. X", ".5 X", "1,50,000 X",
            "1.5.0 X", "25 5 X",
            "1,500.000,5 X", "1 500,000.5 X", "0,500,000 X", "٢٥ X", "0x10 X", "1 500",
        ])
    func malformed(written: String) {
        #expect(throws: TypedAmount.Fault.malformed) { try TypedAmount(written) }
    }

    @Test("scientific notation is refused", arguments: ["1.23457E+11 X", "1e-5 X", "1,5E+03"])
    func scientific(written: String) {
        #expect(throws: TypedAmount.Fault.scientific) { try TypedAmount(written) }
    }
}

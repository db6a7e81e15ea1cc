// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Session
import Testing

@testable import PaymentLists
@testable import Tables

private let address = "0x8D9001D32C6a703d95921a77115050F33DD823D3"
private let hash = "0x" + String(repeating: "ab", count: 32)

private func read(_ text: String, ignoring: [String] = [], meanings: [String] = []) throws -> PaymentList {
    try PaymentList(file: Array(text.utf8), choices: ColumnChoices(ignoring: ignoring, meanings: meanings))
}

/// Two payments with one more column, which is given as its heading and its two cells.
private func list(with column: String) -> String {
    zip(
        ["id,to,amount", "a,Ann,1 USDC", "b,Bob,2 USDC"], column.split(separator: "|", omittingEmptySubsequences: false)
    )
    .map { "\($0),\($1)\n" }.joined()
}

@Suite("What could decide a payment in a list")
struct ListMeaningTests {
    @Test(
        "a column that isn't known to be harmless stops the list until it is ignored",
        arguments: [
            "Status|Paid|Cancelled", "PaymentStatus|3|4", "Status|Approved|", "Remarks|rent|already paid on 3 May",
            "Paid on||2027-01-01", "Freigabe|x|", "Approved|no|no", "Approved by|Dora|", "memo|104577|",
            "Destination Tag|1|2", "Payout network|a|b", "Rail|Base|Linea", "Via|TRC-20|TRC-20", "Pay in|USDC|EUR",
            "Ccy|a|b", "Proof||https://example.com/tx/\(hash)", "TransactionId|7|", "Wallet|refunds|hot",
            "New details||\(address)", "gas_limit|1|2", "Open Balance|1.00|0.50", "Balance|1.00|0.50",
            "Type|Bill|Credit Note", "State|open|paid", "Invoice currency|USDC|EUR", "Payee|\(address)|",
            "残高|1.0|1.0", "Gross|3.00|4.00",
            "Approved by|Dora|Rejected", "Tags|urgent|paid", "Paid on|2020-01-01|2020-01-02",
            "Pay date|2020-01-01|2199-01-01", "Swept at||2020-01-01", "token_type|erc20|nft",
        ])
    func deciding(column: String) throws {
        let (text, heading) = (list(with: column), String(column.prefix { $0 != "|" }))
        let stopped = try read(text)
        #expect(stopped.rows.isEmpty && !stopped.faults.isEmpty)
        #expect(stopped.unclearColumns?.details.map(\.label).contains("\"\(heading)\"") == true)
        let ignored = try read(text, ignoring: [heading])
        #expect(ignored.faults.isEmpty && ignored.rows.count == 2 && ignored.otherColumns == [heading])
    }

    @Test(
        "an accounting program's export pays nothing until its open amount is chosen, and never pays its credit",
        arguments: [
            (
                "Invoice,Vendor,Address,Bill Date,Due Date,Amount,Open Balance,Currency\n"
                    + "B-1,Acme,Ann,01/02/2027,02/01/2027,\"$1,600.00\",\"$1,400.50\",USDC\n"
                    + "C-1,Acme,Ann,01/03/2027,,($200.00),($200.00),USDC", ["Open Balance"], [String]()
            ),
            (
                "Beleg;Lieferant;Wallet;Belegdatum;Fällig am;Betrag;Offen;Währung\n"
                    + "B-1;Acme;Ann;02.01.2027;01.02.2027;1.600,00 $;1.400,50 $;USDC\n"
                    + "C-1;Acme;Ann;03.01.2027;;-200,00 $;-200,00 $;USDC", ["Offen", "Betrag"],
                ["Beleg=id", "Wallet=to", "Währung=currency"]
            ),
            (
                "Pièce;Fournisseur;Compte;Date de facture;Échéance;Montant;Reste dû;Devise\n"
                    + "B-1;Acme;Ann;02/01/2027;01/02/2027;1\u{202F}600,00\u{A0}$US;1\u{202F}400,50\u{A0}$US;USDC\n"
                    + "C-1;Acme;Ann;03/01/2027;;200,00-;200,00-;USDC", ["Reste dû", "Montant"],
                ["Pièce=id", "Compte=to", "Devise=currency"]
            ),
        ])
    func exports(text: String, amounts: [String], meanings: [String]) throws {
        let gross = try read(text, meanings: meanings + amounts.dropFirst().map { "\($0)=amount" })
        #expect(gross.rows.isEmpty && gross.unclearColumns?.details.first?.label == "\"\(amounts[0])\"")
        let open = try read(text, ignoring: Array(amounts.dropFirst()), meanings: meanings + ["\(amounts[0])=amount"])
        #expect(open.rows.map(\.amount) == ["1400.50 USDC"])
        #expect(open.faults.map(\.row) == [3] && open.faults[0].sentence.contains("is negative"))
    }

    @Test(
        "a currency or accounting format is read if it agrees with the asset",
        arguments: [
            "$1,200.50", " $   1,200.50 ", "US$1,200.50", "1.200,50 $", "1200.50$", "1 200,50 $ US", "USD 1,200.50",
            "$1,200.50 USDC",
        ])
    func formats(cell: String) throws {
        let list = try read("id;to;amount;currency\na;Ann;\(cell);USDC\nb;Ann;\(cell);ETH")
        #expect(list.rows.map(\.amount) == ["1200.50 USDC"] && list.faults.map(\.row) == [3])
    }

    @Test(
        "a credit, or another currency, is refused in any format",
        arguments: [
            "-$5.00", "$-5.00", "($5.00)", "$ (5.00)", "$5.00-", "5.00 CR", "−5,00 $", "$ -", "€5.00", "5,00 €",
            "A$5.00",
            "R$ 5,00", "5,00 $ CA", "$5.00 €", "EUR 5.00", "$1,200",
        ])
    func refusedFormats(cell: String) throws {
        #expect(try read("id;to;amount;currency\na;Ann;\(cell);USDC").faults.map(\.row) == [2])
    }

    @Test(
        "a harmless column needs no option",
        arguments: [
            "Department|Paid Media|Network", "Cost center|10|137", "Due date|2027-01-31|2027-02-28",
            "Status|Approved|Unpaid", "Status||", "Business unit|a|b", "customer_id|1042|1043",
            "Supplier No.|V-1|V-2", "Open Balance|1.00|2.00", "token_type|erc20|native", "POCity|Bonn|",
            "created_at|2020-12-02 10:00:00|2020-12-02T10:00:00.123Z", "Submitted|7/08/2020|31.10.20",
            "updated_at||1606903200", "Joined|2 Jan 2020|March 3 2020", "Email|ann@example.com|", "Billable|yes|yes",
            "Address|\(address)|",
        ])
    func harmless(column: String) throws {
        let list = try read(list(with: column))
        #expect(list.faults.isEmpty && list.rows.count == 2)
    }

    @Test(
        "a row that is tagged in a harmless column or in its note is refused, unless the journal has paid it",
        arguments: [
            "Department|Paid Media|paid", "Project|Void Studio|Moon - ON HOLD", "Name|Ann|Bob (cancelled)",
            "note|Paid leave|already paid on 3 May", "Comment|cancelled|Rent: do not pay",
            "Description|to be paid by 3 May|paid by card",
        ])
    func tagged(column: String) throws {
        let found = try read(list(with: column)).markedRows
        #expect(found.keys.sorted() == [3])
        #expect(found[3]?.flaw(isJournaled: true, isSettled: false) != nil)
        #expect(found[3]?.flaw(isJournaled: true, isSettled: true) == nil)
        #expect(try read(list(with: column), ignoring: [String(column.prefix { $0 != "|" })]).markedRows.isEmpty)
    }

    @Test("a column without a heading is judged too, and is named by its number")
    func unnamed() throws {
        let text = "id,,to,amount\na,paid,Ann,1 ETH"
        #expect(try read(text).faults.map(\.row) == [2])
        #expect(try read(text, ignoring: ["column 2"]).faults.isEmpty)
    }

    @Test(
        "a second amount in another currency, or a balance below an amount with three decimals, stops a list"
    )
    func secondAmounts() throws {
        let euros = "id,to,Amount (€),Open,currency\na,Ann,6.00,4.00,USDC"
        #expect(try read(euros, meanings: ["Open=amount"]).unclearColumns != nil)
        #expect(try read("id,to,amount,Balance\na,Ann,12.125 ETH,0.00\nb,Ann,6.5 ETH,6.5").unclearColumns != nil)
    }

    @Test("a column's given meaning wins over the usual headings")
    func meanings() throws {
        let list = try read(
            "#,Payee,Amount,Net,Rail,Memo\n7,Ann,2 ETH,1 ETH,Base,rent",
            meanings: ["#=id", "payee=to", "Net=amount", "Rail=chain", "Memo=note"])
        var expected = PaymentList.Row(number: 2, id: "7", to: "Ann", amount: "1 ETH", note: "rent")
        expected.network = "Base"
        #expect(list.rows == [expected] && list.otherColumns == ["Amount"])
    }

    @Test(
        "an option that can't take effect is refused",
        arguments: [["Team"], ["Team=memo"], ["Tema=note"], ["Team=note", "Team=chain"], ["Team=to", "to=to"]])
    func badChoices(meanings: [String]) {
        #expect(throws: CommandFailure.self) { try read(list(with: "Team|a|b"), meanings: meanings) }
    }

    @Test(
        "a unit in the heading must be that of the row's asset", arguments: ["Amount ($)", "Total in USD", "Net USDC"])
    func units(heading: String) throws {
        let list = try read("id,to,\(heading),currency\na,Ann,2,SOL\nb,Ann,2,USDC", meanings: ["\(heading)=amount"])
        #expect(list.faults.map(\.row) == [2] && list.rows.map(\.amount) == ["2 USDC"])
    }

    @Test(
        "an amount that a comma may have split is refused",
        arguments: [
            "note\na,Ann,USDC,1,250.50", "note\na,Ann,USDC,1,250", "note\na,Ann,USDC,12,5", "team\na,Ann,USDC,1,250,",
            "note\na,Ann,USDC,$1,250.50", "team\na,Ann,USDC,$1,250", "note\na,Ann,USDC,$1,250.50-",
            "note\na,Ann,USDC,12,50 $", "note\na,Ann,USDC,USDC 1,250.50",
            "note\na,Ann,USDC,1,250.50 USDC", "team\na,Ann,USDC,1,250.50",
            "team\na,Ann,USDC,1,250\nb,Ann,USDC,5,Sales", "team,note\na,Ann,USDC,1,250,410\nb,Ann,USDC,5.5,410",
        ])
    func split(rest: String) throws {
        #expect(try read("id,to,currency,amount,\(rest)").faults.map(\.row) == [2])
    }

    @Test(
        "a number after an amount is accepted if it can't be part of it, or has its own column",
        arguments: [
            "note\na,Ann,USDC,\"1\",250.50", "note\na,Ann,USDC,1.00,250.50", "note\na,Ann,USDC,1,2027",
            "note\na,Ann,USDC,1,12 chairs", "team\na,Ann,USDC,1,410", "chain\na,Ann,USDC,1,137",
            "balance\na,Ann,USDC,1,250.50\nb,Ann,USDC,1.5,80.25",
        ])
    func whole(rest: String) throws {
        #expect(try read("id,to,currency,amount,\(rest)").faults.isEmpty)
    }

    @Test("an address prefix gives the row its chain, and must agree with any other")
    func prefixes() throws {
        let rows = [("arb1", ""), ("base", "8453"), ("eth", "base"), ("nowhere", ""), ("solana", "")]
        let text = rows.map { "\n\($0),\($0):\(address),1 ETH,\($1)" }.joined()
        var list = try read("id,to,amount,chain\(text)\nz,eth:Ann,1 ETH")
        #expect(list.rows.map(\.network) == ["arbitrum", "base", nil])
        #expect(list.rows.map(\.to) == [address, address, "eth:Ann"])
        list.require(chain: "base")
        #expect(list.faults.map(\.row) == [4, 5, 6, 2])
        #expect(PaymentList(id: "a", to: "oeth:\(address)", amount: "1 ETH", note: nil).rows[0].network == "optimism")
    }

    @Test(
        "no marked row is skipped, and a mark that every ID has is part of it",
        arguments: [
            (["#A1", "A2"], [2]), (["A1", "// A2"], [3]), (["#1", "#2"], []), (["paid-1", "A2 (paid)"], [3]),
            (["# #1", "#2"], [2]),
            (["0051", "=\"0051\"", "52"], [2, 3]),
        ])
    func marks(ids: [String], marked: [Int]) throws {
        let list = try read("id,to,amount" + ids.map { "\n\($0),Ann,1 ETH" }.joined())
        #expect(list.rows.map(\.id) == ids && list.markedRows.keys.sorted() == marked)
    }

    @Test("a marked ID works if the journal has it, and a marked line only if nothing is left to pay")
    func journaled() throws {
        let id = MarkedRow.id(marks: "#")
        #expect(id.flaw(isJournaled: false, isSettled: false) != nil)
        #expect(id.flaw(isJournaled: true, isSettled: false) == nil)
        let line = try #require(try read("team,id,to,amount\n#Sales,a,Ann,1 ETH\nSales,b,Ann,1 ETH").markedRows[2])
        #expect(line.flaw(isJournaled: true, isSettled: false) != nil)
        #expect(line.flaw(isJournaled: true, isSettled: true) == nil)
    }

    @Test("a payment with its symbol first isn't taken for a title")
    func aboveHeader() throws {
        #expect(try read("a,Ann,ETH 1\nPayouts,Sales,May 2027\nid,to,amount\nb,Ann,ETH 1").faults.map(\.row) == [1])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Session
import SignerAPI
import Testing

@testable import PaymentLists
@testable import Signer
@testable import Tables

private func read(_ text: String, ignoring: [String] = [], meanings: [String] = []) throws -> [Deposit] {
    let choices = try ColumnChoices(ignoring: ignoring, meanings: meanings)
    return try DepositList(file: Array(text.utf8), choices: choices, terms: ["USDC", "base"]).deposits
}

private let customers = [Deposit(exact: "1042"), Deposit(exact: "1043")]

@Suite("A list of deposits")
struct DepositListTests {
    @Test(
        "a list names the same wallets, however it is saved",
        arguments: [
            "1042\n1043", "\u{FEFF}1042\r\n\r\n1043\r\n", "customer,balance\n1042,50\n1043,50\n",
            "\"Customer ID\"\n\"1042\"\n\"=\"\"1043\"\"\"", "seed_data_base64\nMTA0Mg==\nMTA0Mw==",
            "sep=;\nDeposits in May;;\ncustomer;asset;chain\n1042;USDC;Base\n 1043 ;USDC;Base",
            "customer;id\n1042;1\n1043;2",
            "id,user_id,created_at\n1,1042,2020-12-02 10:00:00\n2,1043,2020-12-03 11:30:00",
        ])
    func same(text: String) throws {
        #expect(try read(text) == customers)
    }

    @Test("options name the column with the seed data, and those to ignore")
    func options() throws {
        #expect(try read("Status,Kunde\nhold,1042\n,1043", ignoring: ["status"], meanings: ["Kunde=data"]) == customers)
    }

    @Test(
        "without a header, each line is seed data exactly as written",
        arguments: [["customer|1", "customer|2"], ["customer,a", "customer,b"], ["7", "data"], ["\"a", "b\""]])
    func literal(lines: [String]) throws {
        #expect(try read(lines.joined(separator: "\n")).map(\.data) == lines)
    }

    @Test(
        "a table is refused if a row or a column would be dropped",
        arguments: [
            "customer,balance\n,50", "customer\n1,042", "1041,50\ncustomer,balance\n1042,50", "customer,data\n1,2",
            "customer,chain\n1,Tron", "customer,status\n1,frozen", "customer,name\n1,\"a\n2,b\"", "data_base64\n/w==",
            "customer,seed_type\n1,other", "PK\u{3}\u{4}", "customer,Gesperrt\n1,ja", "<div>\nLog in\n</div>",
            "\n<!DOCTYPE html>\n<p>Log in</p>",
        ])
    func refused(text: String) {
        #expect(throws: CommandFailure.self) { try read(text) }
    }

    @Test(
        "seed data that was probably misread is noticed",
        arguments: [
            ("\"1042\"", Deposit.Oddity?.some(.quoted)), ("1042,50", .severalCells), ("1042 50", .severalCells),
            ("0x8D9001D32C6a703d95921a77115050F33DD823D3", .address), ("TMqUbiSRPKYmUy1QVw97n7M4wRmcuYsAYZ", .address),
            ("8vaBrG8f6JDhr8FNpEZkYniJ7im6wFw5JKN95n4aq4BT", .address),
            ("#1042", .commented), ("10\u{200B}42", .invisible), ("Acme Ltd", nil),
            ("ann@example.com", nil), ("9f3a1c1b2d4e5f619f3a1c1b2d4e5f61", nil),
        ])
    func oddities(line: String, oddity: Deposit.Oddity?) throws {
        #expect(try read(line).map(\.oddity) == [oddity])
    }

    @Test(
        "a column confirms the wallets if each of its addresses is that of its row, and must if one is",
        arguments: [
            ("deposit_address|1|2", DepositList.Confirmation?.some(.everyRow)),
            ("Adresse|1|", .someRows(firstUnchecked: 3)), ("address|3|4", .noRow), ("notes|3|hello", .noRow),
            ("deposit_address|3|4", nil), ("address|1|3", nil), ("Adresse|3|4", nil), ("Adresse|1|#N/A", nil),
            ("Deposit address|1.2E+47|", nil),
        ])
    func addresses(column: String, expected: DepositList.Confirmation?) throws {
        func address(_ digit: String) -> String { "0xAb" + String(repeating: digit, count: 38) }
        let cells = column.split(separator: "|", omittingEmptySubsequences: false)
            .map { $0.count == 1 ? "base:" + address(String($0)).lowercased() : String($0) }
        let list = try DepositList(file: Array("customer,\(cells[0])\n1,\(cells[1])\n2,\(cells[2])".utf8))
        #expect((try? list.confirmation { [address($0)] }) == expected)
    }

    @Test("odd seed data fails only if no wallet of its kind is in use")
    func verdict() throws {
        let deposits = try read("a|1\na|2\n\"3\"\n4")
        var results = deposits.map { deposit in
            SweepResult {
                $0.state = .empty
                $0.isUnused = deposit.data != "a|1"
            }
        }
        let messages = Deposit.failMisread(deposits, in: &results)
        #expect(messages.count == 1 && results.map(\.state) == [.empty, .empty, .failed, .empty])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Session
import Testing

@testable import PaymentLists
@testable import Tables

private func list(_ text: String, isExact: Bool = false) throws -> DepositList {
    try DepositList(file: Array(text.utf8), isExact: isExact)
}

private func isAccepted(_ list: DepositList) -> Bool { (try? list.confirmation { _ in [address] }) != nil }

private let address = "0x" + String(repeating: "1", count: 40)

@Suite("Seed data that no address confirms")
struct DepositCheckTests {
    @Test(
        "a value that a spreadsheet may have changed is refused, unless its address or --exact confirms it",
        arguments: [
            "1.2E+11", "1,2E+11", "1042.0", "1042,00", "1,042", "1.042", "1'042", "1\u{A0}042", "$1,042.00", "4-Mar",
            "Mar-42", "04. Mär", "3/4/2026", "04.03.26", "2026-03-04", "#NAME?", "#N/A", "####", "1234567890123450000",
        ])
    func changed(value: String) throws {
        #expect(try !isAccepted(list("7\n\(value)")))
        #expect(try !isAccepted(list("customer;name\n7;a\n\(value);b")))
        #expect(try !isAccepted(list("customer;deposit_address\n7;\(address)\n\(value);")))
        #expect(try isAccepted(list("customer;deposit_address\n7;\n\(value);\(address)")))
        #expect(try isAccepted(list("7\n\(value)", isExact: true)))
    }

    @Test(
        "ordinary seed data is accepted",
        arguments: [
            "0042", "12e34", "12-345", "10-20-30", "2026-0042", "1.2.3", "cus_1042", "maria-7", "ann@example.com",
            "100000000000000", "1234567890123450000\n1234567890123456789", "data_base64\nMTA0Mi4w",
            "123e4567-e89b-12d3-a456-426614174000",
        ])
    func unchanged(text: String) throws {
        #expect(try isAccepted(list(text)))
    }

    @Test("a customer's own address confirms nothing")
    func otherAddress() throws {
        #expect(try !isAccepted(list("customer,refund_address\n1042.0,0x\(String(repeating: "2", count: 40))")))
    }

    @Test(
        "a file fails if no wallet was ever used, or none of those that may have lost leading zeros",
        arguments: [
            ("42 1042", "", "No wallet in"), ("a b", "", "No wallet in"), ("42 1042", "1042", "No wallet whose"),
            ("0041 42 0043", "0041", "No wallet whose"), ("42 1042", "42", "passes"), ("0042 10042", "10042", "passes"),
            ("1041 1042", "1042", "passes"), ("a bb", "bb", "passes"),
        ])
    func use(lines: String, used: String, expected: String) async throws {
        let file = try list(lines.split(separator: " ").joined(separator: "\n"))
        var outcome = "passes"
        do {
            try await file.requireUse(unless: .noRow) { $0.contains(used) }
        } catch let failure as CommandFailure {
            outcome = failure.sentence
        }
        #expect(outcome.hasPrefix(expected))
    }

    @Test("a range, an exact file and one with addresses never fail as unused")
    func exempt() async throws {
        let range = try #require(try DepositList(range: "1-20"))
        let cases: [(DepositList, DepositList.Confirmation)] = [
            (range, .noRow), (try list("1", isExact: true), .noRow), (try list("1"), .everyRow),
        ]
        for (file, confirmation) in cases {
            await #expect(throws: Never.self) { try await file.requireUse(unless: confirmation) { _ in false } }
        }
    }

    @Test(
        "a range includes both ends, and keeps leading zeros",
        arguments: [("9-11", ["9", "10", "11"]), ("0-1", ["0", "1"]), ("009-010", ["009", "010"]), ("7-7", ["7"])])
    func range(text: String, expected: [String]) throws {
        #expect(try DepositList(range: text)?.deposits.map(\.data) == expected)
    }

    @Test(
        "a range that is backwards, too long or unevenly padded is refused",
        arguments: ["5-1", "0-250000", "01-100", "1-010", "1-99999999999999999999"])
    func badRange(text: String) {
        #expect(throws: CommandFailure.self) { try DepositList(range: text) }
    }

    @Test("any other text is a path", arguments: ["-", "1-", "1-2-3", "1-2.csv", "./1-2"])
    func path(text: String) throws {
        #expect(try DepositList(range: text) == nil)
    }
}

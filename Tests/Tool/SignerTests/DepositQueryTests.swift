// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import SignerAPI
import Testing

private func selection(_ query: String) throws(RequestError) -> DepositSelection {
    try DepositSelection(query: query[...], percentDecoded: { $0.removingPercentEncoding })
}

@Suite("The paths and queries of the calls about deposits")
struct DepositQueryTests {
    @Test(
        "a customer's number is from 1 to 250,000, and has only one spelling",
        arguments: [
            ("1", nil), ("250000", nil), ("0", .outOfRange), ("250001", .outOfRange), ("-1", .outOfRange),
            ("042", .wrongType), ("+42", .wrongType), ("4.0", .wrongType), ("", .wrongType),
        ] as [(String, Reason?)])
    func number(text: String, expected: Reason?) {
        do {
            let read = try AddressSelection(parameter: text, query: "chain=base", percentDecoded: { $0 })
            #expect(expected == nil && "\(read.number)" == text && read.chain == "base")
        } catch {
            #expect(error.reason == expected && error.field == "number")
        }
    }

    @Test(
        "a list refuses what it can't honor, and names the parameter",
        arguments: [
            ("state=received", Reason.missingField, "highest"), ("state=received&highest=", .wrongType, "highest"),
            ("highest=250001", .outOfRange, "highest"), ("state=new", .outOfRange, "state"),
            ("number=0", .outOfRange, "number"), ("transaction_id=0x12", .badEncoding, "transaction_id"),
            ("after=17", .badEncoding, "after"), ("limit=0", .outOfRange, "limit"),
        ])
    func refusals(query: String, reason: Reason, field: String) {
        let error = #expect(throws: RequestError.self) { try selection(query) }
        #expect(error?.reason == reason && error?.field == field)
    }

    @Test("a backend without customers names 0, and another client names no number")
    func highest() throws {
        #expect(try selection("state=received&highest=0").highest == 0)
        #expect(try selection(DepositSelection(state: .received).query) == DepositSelection(state: .received))
    }

    @Test("a selection is read as it was written", arguments: [32, 64])
    func roundTrip(transactionSize: Int) throws {
        let written = DepositSelection(
            state: .tooSmall, highest: 7, number: 3, transaction: Array(repeating: 0xAB, count: transactionSize),
            after: DepositCursor(blockTime: 5, block: 6, id: [1, 2]), limit: 9)
        #expect(try selection(written.query) == written)
    }
}

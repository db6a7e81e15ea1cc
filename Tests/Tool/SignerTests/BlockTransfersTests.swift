// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Testing

@testable import NodeAccess
@testable import PaymentEngine
@testable import Signer

@Suite("a wallet's token transfers in a node's block")
struct BlockTransfersTests {
    private static let wallet = hex("a1", count: 20)
    private static let token = hex("d4", count: 20)
    /// Pays 7 to the address of 0xB2.
    private static let call =
        "0xa9059cbb" + String(repeating: "00", count: 12) + String(repeating: "b2", count: 20)
        + String(repeating: "00", count: 31) + "07"

    @Test("only the wallet's calls of transfer are listed, by their hashes")
    func listed() throws {
        let found = try transfers(among: [
            Self.transaction("01", from: Self.hex("c3", count: 20)), Self.transaction("02"),
            Self.transaction("03", input: "0x"), Self.transaction("04", to: nil),
            Self.transaction("05", input: Self.call + "00"), Self.transaction("06", from: Self.hex("A1", count: 20)),
            // Some chains list system transactions in forms of their own.
            #"{"type":"0x7e"}"#, #"{"from":null}"#,
        ])
        #expect(Set(found.keys) == [TransactionID(repeating: 2, count: 32), TransactionID(repeating: 6, count: 32)])
        for transfer in found.values {
            #expect(transfer.token.bytes == Array(repeating: 0xD4, count: 20))
            #expect(transfer.recipient.bytes == Array(repeating: 0xB2, count: 20))
            #expect(transfer.amount == Amount(7))
        }
    }

    @Test(
        "a block is refused if it has only hashes, an unreadable sender, or an unreadable transaction of the wallet",
        arguments: [
            "\"\(hex("01", count: 32))\"", transaction("01", input: "0xa"), transaction("01", to: "0xd4"),
            transaction("0101"), transaction("01", from: "0xa1"),
        ])
    func refused(transaction: String) {
        #expect(throws: RequestError.self) { try transfers(among: [transaction]) }
    }

    private func transfers(among transactions: [String]) throws -> [TransactionID: TokenTransfer] {
        let block = #"{"transactions":[\#(transactions.joined(separator: ","))]}"#
        return try Node.tokenTransfers(
            from: EthereumAddress(Array(repeating: 0xA1, count: 20)), in: JSONNode(parsing: Array(block.utf8)))
    }

    private static func transaction(
        _ byte: String, from sender: String = wallet, to target: String? = token, input: String = call
    ) -> String {
        let target = target.map { "\"\($0)\"" } ?? "null"
        return #"{"hash":"\#(hex(byte, count: 32))","from":"\#(sender)","to":\#(target),"input":"\#(input)"}"#
    }

    private static func hex(_ byte: String, count: Int) -> String { "0x" + String(repeating: byte, count: count) }
}

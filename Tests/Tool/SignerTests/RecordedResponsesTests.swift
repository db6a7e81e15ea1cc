// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import Intent
import Testing
import TextFormats
import VectorKit

@testable import NodeAccess
@testable import PaymentEngine
@testable import Signer
@testable import SignerAPI

@Suite("responses that were recorded from real nodes", .needsConvertedVectors)
struct RecordedResponsesTests {
    /// A file that ends in `.io` has a request, and then its response after `<< `.
    private func text(_ name: String) throws -> String {
        let text = try String(contentsOf: Vectors.url("nodes/\(name)"), encoding: .utf8)
        return name.hasSuffix(".io") ? try #require(text.components(separatedBy: "\n<< ").last) : text
    }

    private func recorded(_ name: String, _ path: String...) throws -> JSONNode {
        try path.reduce(JSONNode(parsing: Array(text(name).utf8))) { try $0.members([$1]).required($1) }
    }

    @Test("a Solana block has its parent, its height and all signatures")
    func solanaBlock() throws {
        let block = try Node.block(recorded("solana/block_signatures.json", "result"), inSlot: 361_774_429)
        #expect(block.parent == 361_774_428)
        #expect(block.height == 339_954_329)
        #expect(block.signatures.count == 1790)
    }

    @Test("Solana's prices, accounts and a failed simulation are read")
    func solanaTerms() throws {
        let prices = try Node.prices(in: recorded("solana/prioritization_fees.json", "result"))
        #expect(prices == [UInt64](repeating: 0, count: 150))
        let accounts = try recorded("solana/accounts_owned_by_a_program.json", "result", "value").elements(atMost: 2)
            .compactMap { try Node.account($0) }
        #expect(accounts.count == 2)
        #expect(accounts.first?.lamports == 7_182_720)
        #expect(try Node.simulationFailure(in: recorded("solana/simulation_below_rent.json", "result")) != nil)
    }

    @Test("a Tron account and its token balance are read")
    func tronTerms() throws {
        let account = try #require(try Node.tronAccount(recorded("tron/account.json")))
        #expect(account.balance == 2_928_601_454)
        #expect(!account.isContract)
        let call = try Node.callResult(recorded("tron/usdt_balance_call.json"))
        #expect(call.number == Amount(0x0821_218A))
        #expect(call.energy == 4062)
    }

    @Test(
        "a Tron receipt has its fee and its transfers",
        arguments: [("activation", 1_100_000, 0), ("swap", 72_646_600, 8)])
    func tronReceipt(name: String, fee: Int, transfers: Int) throws {
        let file = "tron/receipt_\(name).json"
        let receipt = try #require(try Node.receipt(recorded(file), of: recorded(file, "id").hex()) as TronReceipt?)
        #expect(receipt.succeeded)
        #expect(receipt.details.fee == Amount(UInt64(fee)))
        #expect(receipt.transfers.count == transfers)
    }

    @Test("a Tron block lists each kind of transaction", arguments: ["usdt", "memo", "stake"])
    func tronBlock(name: String) throws {
        let (file, id) = ("tron/transaction_\(name).json", String(repeating: "01", count: 32))
        let written = #"{"blockID":"\#(id)","block_header":{"raw_data":{}},"transactions":[\#(try text(file))]}"#
        let block = try Node.block(JSONNode(parsing: Array(written.utf8)))
        #expect(try block.transactions == [recorded(file, "txID").hex(): true])
    }

    @Test(
        "an EVM receipt has its whole fee and its transfers",
        arguments: [
            ("arbitrum", 548_950_000_000, 1), ("op_stack", 25_211_693_828_390, 3),
            ("polygon", 7_368_798_181_602_416, 4),
        ])
    func evmReceipt(name: String, fee: Int, transfers: Int) throws {
        let receipt = try #require(
            try Node.receipt(recorded("evm/receipt_\(name).json", "result"), of: []) as NodeReceipt?)
        #expect(receipt.succeeded)
        #expect(receipt.fee == Amount(UInt64(fee)))
        #expect(receipt.transfers.count == transfers)
    }

    @Test("every receipt of an EVM block is read")
    func evmBlockReceipts() throws {
        let receipts = try recorded("evm/block_receipts.io", "result").elements(atMost: 100)
        let blocks = try receipts.map { (try Node.receipt($0, of: []) as NodeReceipt?)?.block }
        #expect(Set(blocks) == [0x36])
    }

    @Test("an estimate that reverts is a failure of the contract")
    func evmRevert() throws {
        let error = SignerError(ofNode: try recorded("evm/estimate_reverts.io", "error"))
        #expect(error.isOfNode && error.isOfExecution)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import Intent
import Networks
import Primitives
import Protocol
import Quorum
import SecretMemory
import Testing
import TextFormats
import VectorKit

@testable import Chains
@testable import Wallets

/// `Tests/System/wallets` has random transactions, and PSBTs, which other libraries build and verify.
@Suite("signatures of wallets")
struct SigningTests {
    private let wallet: Wallet

    init() throws {
        wallet = try .of()
    }

    @Test("an Ethereum transaction is signed as eth-account signs it, from an object or from bytes, and only once")
    func ethereum() throws {
        let file = try Vector("ethereum-transactions.json", isOwn: true)
        for row in file.valid.list {
            for form in [row.transaction, row.unsigned_transaction] {
                let signed = try wallet.sign(.transaction, form.json, on: .ethereum, at: row.path.string)
                #expect([signed.transaction, signed.identifier] == [row.raw_transaction.string, row.hash.string])
            }
            #expect(refusal { try EthereumTransaction(bytes: row.raw_transaction.hex) }?.reason == .alreadySigned)
            #expect(
                refusal { try EthereumTransaction(bytes: row.unsigned_transaction.hex + [0]) }?.reason == .trailingBytes
            )
        }
        // go-ethereum writes an empty access list for type 0, which eth-account refuses.
        for row in file.must_refuse.list
        where row.field.string != "accessList" || row.transaction.accessList.json != "[]" {
            let field = refusal { try read(.transaction, row.transaction.json, on: .ethereum) }?.field
            #expect(field?.hasPrefix("transaction.\(row.field.string)") == true, "\(row.reason.string)")
        }
    }

    @Test("changed bytes of an Ethereum transaction are refused, or signed as they are and shown differently")
    func shown() throws {
        var (random, accepted) = (SeededGenerator(seed: 17), 0)
        for row in try Vector("ethereum-transactions.json", isOwn: true).valid.list {
            let bytes = row.unsigned_transaction.hex
            let page = try read(.transaction, row.transaction.json, on: .ethereum).page
            for other in (0..<60).map({ _ in random.changed(bytes) }) {
                guard let order = try? read(.transaction, "\"\(Hex.encode(other))\"", on: .ethereum) else {
                    continue
                }
                accepted += 1
                #expect(order.payload == other && order.page != page)
            }
        }
        #expect(accepted > 900)
    }

    @Test(
        "a second encoding of a transaction is refused",
        arguments: [
            "ca81010101800101018080", "cb8200010101800101018080", "f809010101800101018080", "c9000101800101018080",
        ])
    func ambiguous(digits: String) {
        #expect(refusal { try read(.transaction, #""c9010101800101018080""#, on: .ethereum) } == nil)
        #expect(refusal { try read(.transaction, "\"\(digits)\"", on: .ethereum) } == .notShortest)
    }

    @Test("bytes without a recipient and without code are refused, because they would burn their value")
    func burning() {
        #expect(
            refusal { try read(.transaction, #""c9010101800180018080""#, on: .ethereum) }?.field
                == "transaction.to")
    }

    @Test("further bytes or accounts do not hide the price of a Solana transaction")
    func price() throws {
        let program = SolanaAccount.key(
            try #require(Base58.usual.decode("ComputeBudget111111111111111111111111111111")))
        #expect(
            SolanaInstruction(program, [program], [3, 9, 0, 0, 0, 0, 0, 0, 0, 1], bystanderCount: 0).meaning
                == .unitPrice(9))
    }

    @Test("a call of a token is shown as such only with whole and clean arguments")
    func token() throws {
        let (zeros, spender) = (String(repeating: "0", count: 24), String(repeating: "1", count: 40))
        func page(_ data: String) throws -> String {
            let json =
                #"{"chainId":1,"nonce":0,"gas":50000,"gasPrice":1000000000,"#
                + #""to":"\#(spender)","data":"095ea7b3\#(data)"}"#
            return try read(.transaction, json, on: .ethereum).page
        }
        let arguments = zeros + spender + String(repeating: "f", count: 64)
        #expect(
            try page(arguments).contains("Call: approve(address,uint256) of 0x\(spender)\nAllow: UNLIMITED"))
        #expect(try page(arguments).contains("Fee: at most 0.00005 ETH"))
        #expect(try page(arguments + "41").contains(#"Memo: "A""#))
        for other in [String(arguments.dropLast(2)), "01" + arguments.dropFirst(2)] {
            #expect(try page(other).contains("Unknown data"))
        }
    }

    @Test(
        "typed data is refused if it would show something that it does not sign",
        arguments: [
            ("uint8", "256", Reason.outOfRange), ("uint8", "-1", .outOfRange),
            ("int8", "128", .outOfRange),
            ("int8", "-129", .outOfRange), ("uint8", "1.5", .outOfRange), ("bool", #""false""#, .wrongType),
            ("bytes2", #""0x01""#, .outOfRange), ("uint8[2]", "[1]", .outOfRange),
            ("string", "null", .missingField), ("uint", "1", .badTypedData), ("uint08", "1", .badTypedData),
            ("B", "{}", .badTypedData), ("uint8 b,uint8", "1", .badTypedData), ("uint8[0]", "[]", .badTypedData),
        ])
    func typed(type: String, value: String, reason: Reason) {
        let json =
            #"{"types":{"A":[{"name":"a","type":"\#(type)"}]},"primaryType":"A","domain":{},"message":{"a":\#(value)}}"#
        #expect(refusal { try read(.typedData, json, on: .ethereum) }?.reason == reason)
    }

    @Test("messages are signed as other libraries sign them, but not for Taproot")
    func messages() throws {
        for row in try Vector("ethereum-messages.json", isOwn: true).cases.list {
            let message = row.text.exists ? row.text.json : #"{"hex":\#(row.bytes.json)}"#
            #expect(
                try wallet.sign(.message, message, on: .ethereum, at: row.path.string).signature
                    == Hex.encode(row.signature.hex))
        }
        for row in try Vector("bitcoin-messages.json", isOwn: true).cases.list {
            let network = try #require(Network(named: row.chain.string))
            let signed = try wallet.sign(.message, row.message.json, on: network, at: row.path.string)
            #expect(signed.signature == row.signature.string)
        }
        #expect(
            refusal { try wallet.sign(.message, #""a""#, on: .bitcoin, at: "m/86'/0'/0'/0/0") }?.reason == .notSupported
        )
    }

    @Test("a Solana transaction is understood and signed as solders does, and never as a message")
    func solana() throws {
        let file = try Vector("solana.json", isOwn: true)
        let paths = Dictionary(uniqueKeysWithValues: file.keys.list.map { ($0.address.string, $0.path.string) })
        for row in file.valid.list {
            for each in row.signatures.list {
                let path = paths[each.address.string]
                let signed = try wallet.sign(.transaction, row.message.json, on: .solana, at: path)
                #expect(signed.signature == each.signature.string)
                #expect(
                    signed.identifier == (each.address.string == row.fee_payer.string ? row.transaction_id.string : nil)
                )
                #expect((signed.transaction == row.transaction.string) == (row.signatures.list.count == 1))
                let message = #"{"hex":"\#(Hex.encode(row.message.base64))"}"#
                #expect(
                    refusal { try wallet.sign(.message, message, on: .solana, at: path) }?.reason
                        == .messageIsTransaction)
            }
            let instructions = try SolanaTransaction(bytes: row.message.base64).message.instructions
            for (read, known) in zip(instructions.map(\.meaning), row.instructions.list) {
                #expect(!"\(read)".hasPrefix("unknown"))
                for value in [known.to, known.lamports, known.destination, known.mint, known.amount]
                where value.exists && value.json.hasPrefix("\"") {
                    #expect("\(read)".contains(value.string))
                }
            }
            #expect(refusal { try read(.transaction, row.transaction.json, on: .solana) }?.reason == .alreadySigned)
        }
        // The fourth is a valid message of version 1.
        let reasons = file.must_refuse.messages.list.map { row in
            refusal { try wallet.sign(.transaction, row.message.json, on: .solana) }?.reason
        }
        #expect(
            reasons == [
                .badTransaction, .trailingBytes, .foreignKey, nil, .notSupported, .badTransaction,
                .badTransaction, .badTransaction,
            ])
    }
}

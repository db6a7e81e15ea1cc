// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Testing
import TextFormats
import VectorKit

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
        for row in file.must_refuse.list {
            let field = refusal { try SigningOrder(.transaction, row.transaction.json, on: .ethereum) }?.field
            #expect(field?.hasPrefix("transaction.\(row.field.string)") == true, "\(row.reason.string)")
        }
    }

    @Test("changed bytes of an Ethereum transaction are refused, or signed as they are and shown differently")
    func shown() throws {
        var (random, accepted) = (SeededGenerator(seed: 17), 0)
        for row in try Vector("ethereum-transactions.json", isOwn: true).valid.list {
            let bytes = row.unsigned_transaction.hex
            let page = try SigningOrder(.transaction, row.transaction.json, on: .ethereum).page
            for other in (0..<60).map({ _ in random.changed(bytes) }) {
                guard let order = try? SigningOrder(.transaction, "\"\(Hex.encode(other))\"", on: .ethereum) else {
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
        #expect(refusal { try SigningOrder(.transaction, #""c9010101800101018080""#, on: .ethereum) } == nil)
        #expect(refusal { try SigningOrder(.transaction, "\"\(digits)\"", on: .ethereum) } == .notShortest)
    }

    @Test("bytes without a recipient and without code are refused, because they would burn their value")
    func burning() {
        #expect(
            refusal { try SigningOrder(.transaction, #""c9010101800180018080""#, on: .ethereum) }?.field
                == "transaction.to")
    }

    @Test("further bytes or accounts do not hide the price of a Solana transaction")
    func price() throws {
        let program = SolanaAccount.key(
            try #require(Base58.usual.decode("ComputeBudget111111111111111111111111111111")))
        #expect(SolanaInstruction(program, [program], [3, 9, 0, 0, 0, 0, 0, 0, 0, 1]) == .unitPrice(9))
    }

    @Test("a call of a token is shown as such only with exactly its arguments")
    func token() throws {
        let (zeros, spender) = (String(repeating: "0", count: 24), String(repeating: "1", count: 40))
        func page(_ data: String) throws -> String {
            let json =
                #"{"chainId":1,"nonce":0,"gas":50000,"gasPrice":1000000000,"#
                + #""to":"\#(spender)","data":"095ea7b3\#(data)"}"#
            return try SigningOrder(.transaction, json, on: .ethereum).page
        }
        let arguments = zeros + spender + String(repeating: "f", count: 64)
        #expect(
            try page(arguments).contains("Method: approve(address,uint256)\nSpender: 0x\(spender)\nAmount: UNLIMITED"))
        #expect(try page(arguments).contains("Fee: at most 0.00005 ETH"))
        for other in [arguments + "00", "01" + arguments.dropFirst(2)] {
            #expect(try page(other).contains("Unknown data"))
        }
    }

    @Test(
        "typed data is refused if it would show something that it does not sign",
        arguments: [
            ("uint8", "256", WalletRefusal.Reason.outOfRange), ("uint8", "-1", .outOfRange),
            ("int8", "128", .outOfRange),
            ("int8", "-129", .outOfRange), ("uint8", "1.5", .outOfRange), ("bool", #""false""#, .wrongType),
            ("bytes2", #""0x01""#, .outOfRange), ("uint8[2]", "[1]", .outOfRange),
            ("uint8", #"1,"b":2"#, .unknownField),
            ("string", "null", .missingField), ("uint", "1", .badTypedData), ("uint08", "1", .badTypedData),
            ("B", "{}", .badTypedData), ("uint8 b,uint8", "1", .badTypedData), ("uint8[0]", "[]", .badTypedData),
        ])
    func typed(type: String, value: String, reason: WalletRefusal.Reason) {
        let json =
            #"{"types":{"A":[{"name":"a","type":"\#(type)"}]},"primaryType":"A","domain":{},"message":{"a":\#(value)}}"#
        #expect(refusal { try SigningOrder(.typedData, json, on: .ethereum) }?.reason == reason)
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
            let signed = try wallet.sign(
                .message, row.message.json, on: Chain(named: row.chain.string), at: row.path.string)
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
            for (read, known) in zip(try SolanaMessage(row.message.base64).instructions, row.instructions.list) {
                #expect(read.words.label != "UNKNOWN")
                for value in [known.to, known.lamports, known.destination, known.mint, known.amount]
                where value.exists && value.json.hasPrefix("\"") {
                    #expect("\(read)".contains(value.string))
                }
            }
            #expect(refusal { try SolanaMessage(row.transaction.base64) }?.reason == .alreadySigned)
        }
        let reasons = file.must_refuse.messages.list.map { row in
            refusal { try wallet.sign(.transaction, row.message.json, on: .solana) }?.reason
        }
        #expect(
            reasons == [
                .badTransaction, .trailingBytes, .foreignKey, .notSupported, .notSupported, .badTransaction,
                .badTransaction, .badTransaction,
            ])
    }
}

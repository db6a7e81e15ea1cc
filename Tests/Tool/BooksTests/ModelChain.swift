// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats

@testable import Books
@testable import NodeAccess

/// An EVM chain with one token, and one transaction in each hourly block. It answers like an archive node.
struct ModelChain: Sendable {
    struct Transaction: Sendable {
        let sender: String
        let from: String
        let to: String
        var coins = 0
        var tokens = 0
        var minted: Int?
        var nonce = 0

        var fee: Int { minted == nil ? 21 : 0 }
    }

    static let token = address(99)
    private static let topic = "0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef"
    private static let funds = 1_000_000_000

    private(set) var blocks = [Transaction(sender: token, from: token, to: token)]

    /// Decimal digits need no checksum.
    static func address(_ number: Int) -> String { "0x" + String(repeating: "0", count: 38) + "\(number)" }
    static func word(_ number: Int) -> String { "0x" + Hex.encode(Amount(UInt64(number)).word) }
    static func time(ofBlock number: Int) -> Int64 { 1_700_000_000_000 + 3_600_000 * Int64(number) }

    func nonce(of address: String) -> Int { blocks.count { $0.sender == address } }

    /// A transaction's ID is the number of its block.
    mutating func mine(_ transaction: Transaction) {
        var mined = transaction
        mined.nonce = nonce(of: transaction.sender)
        blocks.append(mined)
    }

    func answer(_ method: String, _ parameters: [JSONValue]) throws -> JSONNode? {
        let first = parameters[0]
        var past: ArraySlice<Transaction> { blocks[...number(parameters[1])] }
        let result: JSONValue
        switch method {
        case "eth_getBlockByNumber": result = block(number(first), isFull: parameters[1] == .bool(true))
        case "eth_getTransactionCount": result = quantity(past.count { .string($0.sender) == first })
        case "eth_getCode": result = "0x"
        case "eth_getBalance":
            let sent = past.filter { .string($0.sender) == first }.reduce(0) { $0 + ($1.minted ?? 0) - $1.fee }
            result = quantity(sent + balance(\.coins, of: first, in: past))
        case "eth_call" where first.text("to") != Self.token: result = "0x"
        case "eth_call":
            let holder = JSONValue.string("0x" + (first.text("data") ?? "").suffix(40))
            result = .string(Self.word(balance(\.tokens, of: holder, in: past)))
        case "eth_getTransactionReceipt":
            guard case let block = number(first), block < blocks.count else { return nil }
            result = [
                "blockNumber": quantity(block), "status": "0x1", "gasUsed": quantity(20), "effectiveGasPrice": "0x1",
                "operatorFeeConstant": "0x1", "logs": .array(logs(block, matching: [])),
            ]
        default:
            guard case .array(let topics) = first.member("topics") else { throw ChainReader.Failure(method) }
            let range = number(first.member("fromBlock"))...number(first.member("toBlock"))
            guard range.count <= 16 else { throw ChainReader.Failure("The block range is too large.") }
            result = .array(range.flatMap { logs($0, matching: topics) })
        }
        return try JSONNode(parsing: result.compact())
    }

    private func quantity(_ number: Int) -> JSONValue { .string("0x" + String(number, radix: 16)) }

    private func number(_ tag: JSONValue?) -> Int {
        guard case .string(let text) = tag, let number = Int(text.dropFirst(2), radix: 16) else {
            return blocks.count - 1
        }
        return number
    }

    private func balance(
        _ asset: KeyPath<Transaction, Int>, of holder: JSONValue, in past: ArraySlice<Transaction>
    ) -> Int {
        past.reduce(into: Self.funds) { sum, each in
            if .string(each.to) == holder { sum += each[keyPath: asset] }
            if .string(each.from) == holder { sum -= each[keyPath: asset] }
        }
    }

    private func block(_ number: Int, isFull: Bool) -> JSONValue {
        let (mined, id) = (blocks[number], JSONValue.string(Self.word(number)))
        let full: JSONValue = [
            "hash": id, "from": .string(mined.sender), "to": .string(mined.to), "nonce": quantity(mined.nonce),
            "value": quantity(mined.coins), "type": quantity(mined.minted == nil ? 2 : 0x7E),
            "mint": quantity(mined.minted ?? 0),
        ]
        return [
            "number": quantity(number), "timestamp": quantity(Int(Self.time(ofBlock: number) / 1000)),
            "transactions": .array([isFull ? full : id]),
        ]
    }

    private func logs(_ number: Int, matching filter: [JSONValue]) -> [JSONValue] {
        let mined = blocks[number]
        let parties = [mined.from, mined.to].map { "0x\(String(repeating: "0", count: 24))\($0.dropFirst(2))" }
        let topics = ([Self.topic] + parties).map(JSONValue.string)
        for case (.array(let wanted), let topic) in zip(filter, topics) where !wanted.contains(topic) { return [] }
        let log: JSONValue = [
            "address": .string(Self.token), "topics": .array(topics), "data": .string(Self.word(mined.tokens)),
            "blockNumber": quantity(number), "transactionHash": .string(Self.word(number)),
            "blockHash": .string(Self.word(number)), "logIndex": "0x0",
        ]
        return mined.tokens == 0 ? [] : [log]
    }
}

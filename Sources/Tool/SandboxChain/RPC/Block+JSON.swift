// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import TextFormats

// Blocks, transactions, receipts and logs in geth's form. The chain has no tries, so it reports no roots or blooms.

extension Block {
    func json(parent: Block?, isFull: Bool) -> JSONValue {
        let transactions = receipt.map { [isFull ? $0.transaction.json(in: self) : .data($0.transaction.hash)] }
        return .fields([
            "number": .quantity(number), "hash": .data(hash), "parentHash": .data(parent?.hash ?? Amount.zero.word),
            "timestamp": .quantity(time), "baseFeePerGas": .quantity(GasSchedule.baseFee),
            "gasLimit": .quantity(GasSchedule.blockLimit), "gasUsed": .quantity(receipt?.gasUsed ?? 0),
            "difficulty": .quantity(0), "extraData": .data([]), "transactions": .array(transactions ?? []),
        ])
    }
}

extension VerifiedTransaction {
    /// - Parameter block: nil while it's in the pool.
    func json(in block: Block?) -> JSONValue {
        let last = fields.lastFields(signature)
        let blockHash: JSONValue = block.map { .data($0.hash) } ?? .null
        let blockNumber: JSONValue = block.map { .quantity($0.number) } ?? .null
        let index: JSONValue = block == nil ? .null : .quantity(0)
        let (isTyped, hasTip) = (fields.type > 0, fields.type == 2)
        return .fields([
            "hash": .data(hash), "blockHash": blockHash, "blockNumber": blockNumber, "transactionIndex": index,
            "type": .quantity(fields.type), "chainId": .quantity(fields.chainID), "nonce": .quantity(nonce),
            "from": .data(sender.bytes), "to": target, "value": .quantity(fields.value), "input": .data(fields.data),
            "gas": .quantity(fields.gas), "gasPrice": .quantity(effectivePrice),
            "maxFeePerGas": hasTip ? .quantity(fields.price) : nil,
            "maxPriorityFeePerGas": hasTip ? .quantity(tip) : nil, "accessList": isTyped ? .array([]) : nil,
            "v": .quantity(last[0]), "r": .quantity(last[1]), "s": .quantity(last[2]),
        ])
    }

    fileprivate var target: JSONValue { fields.to.map { .data($0.bytes) } ?? .null }
}

extension Block.Receipt {
    /// Its `Transfer` event; nil if it has none.
    var event: (contract: [UInt8], topics: [[UInt8]])? {
        guard succeeded, let contract = transaction.transfer.asset.contract else { return nil }
        return (contract, [TestToken.transferTopic, transaction.sender.word, transaction.transfer.recipient.word])
    }

    func logs(in block: Block) -> [JSONValue] {
        guard let event else { return [] }
        let log = JSONValue.fields([
            "address": .data(event.contract), "topics": .array(event.topics.map(JSONValue.data)),
            "data": .data(transaction.transfer.amount.word), "blockNumber": .quantity(block.number),
            "blockHash": .data(block.hash), "blockTimestamp": .quantity(block.time),
            "transactionHash": .data(transaction.hash), "transactionIndex": .quantity(0),
            "logIndex": .quantity(0), "removed": .bool(false),
        ])
        return [log]
    }

    func json(in block: Block) -> JSONValue {
        .fields([
            "transactionHash": .data(transaction.hash), "transactionIndex": .quantity(0),
            "blockNumber": .quantity(block.number), "blockHash": .data(block.hash),
            "type": .quantity(transaction.fields.type), "from": .data(transaction.sender.bytes),
            "to": transaction.target, "contractAddress": .null, "status": .quantity(succeeded ? 1 : 0),
            "gasUsed": .quantity(gasUsed), "cumulativeGasUsed": .quantity(gasUsed),
            "effectiveGasPrice": .quantity(transaction.effectivePrice), "logs": .array(logs(in: block)),
        ])
    }
}

extension JSONValue {
    static func data(_ bytes: [UInt8]) -> JSONValue { .string("0x" + Hex.encode(bytes)) }

    static func quantity(_ number: some BinaryInteger) -> JSONValue { .string("0x" + String(number, radix: 16)) }

    static func quantity(_ amount: Amount) -> JSONValue {
        let digits = Hex.encode(amount.bytes).drop { $0 == "0" }
        return .string("0x" + (digits.isEmpty ? "0" : digits))
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats

@testable import Books
@testable import ChainTransfers
@testable import NodeAccess

/// A Solana node for transfers of lamports, without fees. Every seventh slot is skipped, and each takes a second.
struct SolanaModelNode: Sendable {
    struct Transfer: Sendable {
        let id: String
        let slot: Int64
        let from: String
        let to: String
        let amount: Int64
        /// How many accounts its message has besides these two.
        var bystanders = 0
    }

    static let funds: Int64 = 1000

    /// The oldest first.
    var transfers: [Transfer] = []
    var tip: Int64 = 1000
    var firstSlot: Int64 = 0
    /// The slots that its store has lost.
    var hole: Range<Int64> = 0..<0
    /// The slots that have blocks and statuses, but are in no address's history.
    var unindexed: Range<Int64> = 0..<0
    /// By how many slots these methods' backend is behind.
    var lags: [String: Int64] = [:]
    /// Calls fail if this is their first parameter.
    var refused: JSONValue?
    /// Like superbank, it counts the limit of a list of blocks in slots.
    var limitsBySlots = false
    var repeatsEntries = false
    var hasStatuses = true

    static func time(of slot: Int64) -> Int64 { 1_700_000_000_000 + 1000 * slot }

    private func isBlock(_ slot: Int64) -> Bool { slot % 7 != 6 }

    private func stores(_ slot: Int64) -> Bool { isBlock(slot) && slot >= firstSlot && !hole.contains(slot) }

    private func balance(of address: String, after mined: [Transfer]) -> Int64 {
        var balance = Self.funds
        for transfer in mined where transfer.to == address { balance += transfer.amount }
        for transfer in mined where transfer.from == address { balance -= transfer.amount }
        return balance
    }

    private func number(_ value: JSONValue?) throws -> Int64 {
        guard let value else { return 0 }
        return try JSONNode(parsing: JSONValue.array([value]).compact()).list()[0].whole()
    }

    func answer(_ method: String, _ parameters: [JSONValue]) throws -> JSONNode? {
        let head = tip - lags[method, default: 0]
        guard try number(parameters.last?.member("minContextSlot")) <= head else {
            throw ChainReader.Failure("The backend is behind.", code: -32016)
        }
        if let refused, parameters.first == refused { throw ChainReader.Failure("Internal error.", code: -32603) }
        guard let result = try result(of: method, parameters, head: head) else { return nil }
        return try JSONNode(parsing: JSONValue.array([result]).compact()).list()[0]
    }

    private func result(of method: String, _ parameters: [JSONValue], head: Int64) throws -> JSONValue? {
        let mined = transfers.filter { $0.slot <= head }
        let stored = mined.filter { stores($0.slot) }
        switch method {
        case "getEpochInfo": return JSONValue.fields(["absoluteSlot": JSONValue.number(head)])
        case "getFirstAvailableBlock": return JSONValue.number(firstSlot)
        case "getBlocksWithLimit":
            let (start, limit) = try (number(parameters[0]), number(parameters[1]))
            let end = limitsBySlots ? min(head, start + limit - 1) : head
            let slots: [Int64] = stride(from: start, through: end, by: 1).filter { stores($0) }
            return JSONValue.array(slots.prefix(Int(limit)).map { JSONValue.number($0) })
        case "getBlockTime", "getBlock":
            let slot = try number(parameters[0])
            guard slot <= head, stores(slot) else { throw ChainReader.Failure("No such block.", code: -32004) }
            guard method == "getBlock" else { return JSONValue.number(Self.time(of: slot) / 1000) }
            let parent: Int64 = isBlock(slot - 1) ? slot - 1 : slot - 2
            let height: Int64 = slot - slot / 7
            return JSONValue.fields(["parentSlot": JSONValue.number(parent), "blockHeight": JSONValue.number(height)])
        case "getSignaturesForAddress": return history(of: parameters[0], among: stored)
        case "getTransaction": return stored.first { JSONValue.string($0.id) == parameters[0] }.map { json(of: $0) }
        default:
            guard case .array(let keys) = parameters[0] else { throw ChainReader.Failure(method) }
            let values = keys.map { method == "getMultipleAccounts" ? account($0, mined) : status($0, stored) }
            let context = JSONValue.fields(["slot": JSONValue.number(head)])
            return JSONValue.fields(["context": context, "value": JSONValue.array(values)])
        }
    }

    private func account(_ key: JSONValue, _ mined: [Transfer]) -> JSONValue {
        guard case .string(let address) = key else { return .null }
        let lamports = JSONValue.number(balance(of: address, after: mined))
        return ["owner": "11111111111111111111111111111111", "lamports": lamports, "data": ["", "base64"]]
    }

    private func status(_ id: JSONValue, _ stored: [Transfer]) -> JSONValue {
        guard hasStatuses, let found = stored.first(where: { JSONValue.string($0.id) == id }) else { return .null }
        return JSONValue.fields(["slot": JSONValue.number(found.slot)])
    }

    private func history(of key: JSONValue, among stored: [Transfer]) -> JSONValue {
        var entries: [JSONValue] = []
        for transfer in stored.reversed() where !unindexed.contains(transfer.slot) {
            guard key == JSONValue.string(transfer.from) || key == JSONValue.string(transfer.to) else { continue }
            let entry: JSONValue = [
                "signature": JSONValue.string(transfer.id), "slot": JSONValue.number(transfer.slot),
            ]
            entries += Array(repeating: entry, count: repeatsEntries ? 2 : 1)
        }
        return JSONValue.array(entries)
    }

    private func json(of transfer: Transfer) -> JSONValue {
        let keys: [String] = [transfer.from, transfer.to] + (0..<transfer.bystanders).map { "account \($0)" }
        let earlier: [Transfer] = Array(transfers.prefix(while: { $0.id != transfer.id }))
        func balances(_ mined: [Transfer]) -> JSONValue {
            JSONValue.array(keys.map { JSONValue.number(balance(of: $0, after: mined)) })
        }
        let meta: JSONValue = [
            "fee": 0, "preBalances": balances(earlier), "postBalances": balances(earlier + [transfer]),
            "preTokenBalances": JSONValue.array([]), "postTokenBalances": JSONValue.array([]),
        ]
        let message: JSONValue = [
            "header": ["numRequiredSignatures": 1], "accountKeys": JSONValue.array(keys.map(JSONValue.string)),
        ]
        return [
            "slot": JSONValue.number(transfer.slot), "blockTime": JSONValue.number(Self.time(of: transfer.slot) / 1000),
            "meta": meta, "transaction": ["message": message],
        ]
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import NodeAccess
import TextFormats

/// What the books ask a Solana node. Each call may reach another backend, so it names the slot that it must have.
struct SolanaQueries: Sendable {
    /// Calls a method of JSON-RPC with up to three parameters.
    typealias Call = @Sendable (String, [JSONValue]) async throws -> JSONNode?

    /// An account at a finalized slot.
    struct Account: Sendable {
        let slot: Int64
        /// The program that owns it; nil if it doesn't exist.
        let owner: String?
        let lamports: Amount
        let tokens: Amount
    }

    /// A transaction in the history of an account.
    struct Entry: Hashable, Sendable {
        let id: String
        let slot: Int64
    }

    private static let historyPage = 1000
    /// Almost three hours of slots, in about 500 KB.
    private static let slotPage: Int64 = 50_000
    /// The most that nodes list in one call.
    private static let mostSlots: Int64 = 500_000
    /// The highest that a message can state. The node parses the message, so its version doesn't matter.
    private static let anyVersion: JSONValue = 127
    private static let finality: JSONValue = ["commitment": "finalized"]

    let call: Call

    private static func options(reaching slot: Int64) -> JSONValue {
        finality.adding("minContextSlot", JSONValue.number(slot))
    }

    private func required(_ method: String, _ parameters: JSONValue...) async throws -> JSONNode {
        try await ChainReader.Failure.retrying { () async throws -> JSONNode in
            if let result = try await call(method, parameters) { return result }
            var failure = ChainReader.Failure.lacks("a block or transaction that it listed earlier")
            failure.isRefusal = true
            throw failure
        }
    }

    // MARK: Blocks

    func finalizedSlot() async throws -> Int64 {
        try await required("getEpochInfo", Self.finality).object().required("absoluteSlot").whole()
    }

    func firstAvailableSlot() async throws -> Int64 { try await required("getFirstAvailableBlock").whole() }

    func time(ofBlockIn slot: Int64) async throws -> Int64 {
        try await 1000 * required("getBlockTime", .number(slot)).whole()
    }

    /// The slot of the first block that the node has from a slot on. `end` is a slot that every backend has reached.
    func firstBlock(from slot: Int64, reaching end: Int64) async throws -> Int64 {
        try await blocks(from: slot, count: 32, reaching: end)[0]
    }

    /// The slots of some blocks, in order, and never none.
    ///
    /// Agave's limit counts blocks, but superbank's counts slots. So an empty list is followed by a wider one.
    private func blocks(from first: Int64, count: Int64, reaching end: Int64) async throws -> [Int64] {
        var (start, limit) = (first, count)
        repeat {
            let result = try await required(
                "getBlocksWithLimit", .number(start), .number(limit), Self.options(reaching: end))
            let slots = try Set(result.list().map { try $0.whole() }).filter { $0 >= first }
            if !slots.isEmpty { return slots.sorted() }
            if limit == Self.mostSlots { start += limit }
            limit = min(32 * limit, Self.mostSlots)
        } while start <= max(first, end)
        throw ChainReader.Failure.lacks("the blocks from slot \(first) on")
    }

    /// Where the node has lost or pruned blocks after a slot, up to its first block at or after another. In order.
    ///
    /// Lists leave those out like skipped slots. Only the blocks' heights and parents tell the difference.
    func missingSlots(after first: Int64, through last: Int64, reaching end: Int64) async throws -> [ClosedRange<Int64>]
    {
        var missing: [ClosedRange<Int64>] = []
        var reached = first
        while reached < last {
            let listed = try await blocks(from: reached + 1, count: min(Self.slotPage, last - reached), reaching: end)
            let needed = listed.prefix(listed.count(where: { $0 < last }) + 1)
            missing += try await missingSlots(among: needed, after: reached)
            reached = needed[needed.endIndex - 1]
        }
        return missing
    }

    private func missingSlots(
        among slots: ArraySlice<Int64>, after reached: Int64
    ) async throws -> [ClosedRange<Int64>] {
        guard let first = slots.first, let last = slots.last else { return [] }
        let oldest = try await header(in: first)
        let newest = first == last ? oldest : try await header(in: last)
        if let oldest, let newest, newest.height - oldest.height == Int64(slots.count - 1) {
            return oldest.parent > reached ? [(reached + 1)...oldest.parent] : []
        }
        guard first < last else { return [(reached + 1)...first] }
        let middle = slots.startIndex + slots.count / 2
        let earlier = try await missingSlots(among: slots[..<middle], after: reached)
        let later = try await missingSlots(among: slots[middle...], after: slots[middle - 1])
        return earlier + later
    }

    /// nil for the first block after a gap in Agave's ledger, whose parent's hash is unknown.
    private func header(in slot: Int64) async throws -> (parent: Int64, height: Int64)? {
        let options = Self.finality.adding("transactionDetails", "none").adding("rewards", false)
            .adding("maxSupportedTransactionVersion", Self.anyVersion)
        let parameters: [JSONValue] = [.number(slot), options]
        let result = try await ChainReader.Failure.retrying { try await call("getBlock", parameters) }
        guard let block = try result?.object() else { return nil }
        return try (block.required("parentSlot").whole(), block.required("blockHeight").whole())
    }

    // MARK: Accounts

    func accounts(_ keys: [String], reaching end: Int64) async throws -> [Account] {
        // A token account has its balance after its mint and its owner.
        let options = Self.options(reaching: end).adding("encoding", "base64")
            .adding("dataSlice", ["offset": 64, "length": 8])
        let result = try await required("getMultipleAccounts", .array(keys.map(JSONValue.string)), options).object()
        let slot = try result.required("context").object().required("slot").whole()
        let values = try result.required("value").list()
        guard values.count == keys.count, slot >= end else {
            throw result.node.refusal(.outOfRange, "doesn't match the requested accounts and slot")
        }
        return try values.map { value in
            let fields = value.kind == .null ? nil : try value.object()
            let data = try fields?.required("data").list().first?.utf8() ?? []
            return try Account(
                slot: slot, owner: fields?.required("owner").string(),
                lamports: fields?.required("lamports").amount() ?? .zero,
                tokens: Amount(bytes: (Base64.decode(data.span) ?? []).reversed()))
        }
    }

    /// The newest first. It ends with the newest one at or before `start`, if the node has one.
    func history(of key: String, backTo start: Int64, reaching end: Int64) async throws -> [Entry] {
        let options = Self.options(reaching: end).adding("limit", JSONValue.number(Self.historyPage))
        var entries: [Entry] = []
        var seen: Set<String> = []
        while true {
            let (known, cursor) = (entries.count, entries.last.map { JSONValue.string($0.id) })
            let result = try await required("getSignaturesForAddress", .string(key), options.adding("before", cursor))
            let page = try result.list()
            for node in page {
                let fields = try node.object()
                let entry = try Entry(id: fields.required("signature").string(), slot: fields.required("slot").whole())
                guard seen.insert(entry.id).inserted else { continue }
                if let newer = entries.last, newer.slot < entry.slot {
                    throw node.refusal(.outOfRange, "is out of order")
                }
                entries.append(entry)
                if entry.slot <= start { return entries }
            }
            if page.count < Self.historyPage { return entries }
            guard entries.count > known else { throw result.refusal(.outOfRange, "repeats the page before") }
        }
    }

    // MARK: Transactions

    func transaction(_ entry: Entry) async throws -> JSONNode {
        let options = Self.options(reaching: entry.slot).adding("encoding", "json")
            .adding("maxSupportedTransactionVersion", Self.anyVersion)
        return try await required("getTransaction", .string(entry.id), options)
    }

    /// Of up to 256 transactions; nil for one that the node doesn't know.
    func statuses(of ids: [String]) async throws -> [(slot: Int64, succeeded: Bool)?] {
        let result = try await required(
            "getSignatureStatuses", .array(ids.map(JSONValue.string)), ["searchTransactionHistory": true])
        let values = try result.object().required("value").list()
        guard values.count == ids.count else { throw result.refusal(.outOfRange, "doesn't match the requested IDs") }
        return try values.map { value -> (slot: Int64, succeeded: Bool)? in
            guard value.kind != .null else { return nil }
            let status = try value.object()
            return (slot: try status.required("slot").whole(), succeeded: status["err"] == nil)
        }
    }
}

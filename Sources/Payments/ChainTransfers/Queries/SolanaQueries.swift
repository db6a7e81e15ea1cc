// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
package import Networks
import NodeAccess
import Synchronization
package import TextFormats

/// What is asked of a Solana node's history. Each call may reach another backend, so it names the slot it needs.
package final class SolanaQueries: Sendable {
    /// Calls a method of JSON-RPC.
    package typealias Call = @Sendable (String, [JSONValue]) async throws -> JSONNode?

    /// An account at a finalized slot.
    package struct Account: Sendable {
        package let slot: Int64
        /// The program that owns it; nil if it doesn't exist.
        let owner: String?
        package let lamports: Amount
        /// The eight bytes that were asked for, as a number.
        package let tokens: Amount

        /// nil unless a token program owns it, as it does a mint.
        package var tokenProgram: SolanaProgram? {
            owner.flatMap(SolanaProgram.init).flatMap { [.token, .token2022].contains($0) ? $0 : nil }
        }
    }

    /// A transaction in the history of an account.
    package struct Entry: Hashable, Sendable {
        package let id: String
        package let slot: Int64
    }

    /// Agave's limit for one call.
    package static let mostAccounts = 100
    /// The most that QuickNode's trial accepts.
    private static let fewestAccounts = 5
    /// A refusal can be a passing fault, so it is forgotten after this many requests.
    private static let memory = 32
    /// The account in which a bank keeps its slot and time.
    private static let clock = "SysvarC1ock11111111111111111111111111111111"
    private static let historyPage = 1000
    /// Almost three hours of slots, in about 500 KB.
    private static let slotPage: Int64 = 50_000
    /// The most that nodes list in one call.
    private static let mostSlots: Int64 = 500_000
    /// The highest that a message can state. The node parses the message, so its version doesn't matter.
    private static let anyVersion: JSONValue = 127
    private static let finality: JSONValue = ["commitment": "finalized"]

    private let call: Call
    private let smallRequestsLeft = Mutex(0)

    package init(call: @escaping Call) { self.call = call }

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

    /// The newest finalized block, in one call.
    func finalized() async throws -> BlockMark {
        let clock = try await accounts(inOneCall: [Self.clock], offset: 32, Self.finality)[0]
        guard clock.owner != nil, clock.tokens.bitCount <= 40 else { throw ChainReader.Failure.unreadable }
        return BlockMark(number: clock.slot, time: 1000 * Int64(clock.tokens.low))
    }

    /// The slot of the newest finalized block.
    package func finalizedSlot() async throws -> Int64 {
        try await required("getEpochInfo", Self.finality).object().required("absoluteSlot").whole()
    }

    /// Where the node's history begins.
    package func firstAvailableSlot() async throws -> Int64 { try await required("getFirstAvailableBlock").whole() }

    /// In milliseconds since 1970.
    package func time(ofBlockIn slot: Int64) async throws -> Int64 {
        try await 1000 * required("getBlockTime", .number(slot)).whole()
    }

    /// The slot of the first block that the node has from a slot on. `end` is a slot that every backend has reached.
    package func firstBlock(from slot: Int64, reaching end: Int64) async throws -> Int64 {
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
    package func missingSlots(
        after first: Int64, through last: Int64, reaching end: Int64
    ) async throws -> [ClosedRange<Int64>] {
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

    /// Of up to ``mostAccounts`` keys. It asks for fewer at a time once the node has refused many.
    package func accounts(_ keys: [String], reaching end: Int64) async throws -> [Account] {
        let options = Self.options(reaching: end)
        let isLimited = smallRequestsLeft.withLock { left in
            defer { left = max(0, left - 1) }
            return left > 0
        }
        var found: [Account] = []
        do {
            if !isLimited { found = try await accounts(inOneCall: keys, options) }
        } catch let failure as ChainReader.Failure {
            guard keys.count > Self.fewestAccounts, !failure.isRateLimit, !failure.isLag else { throw failure }
        }
        if found.isEmpty {
            for start in stride(from: 0, to: keys.count, by: Self.fewestAccounts) {
                found += try await accounts(inOneCall: Array(keys[start...].prefix(Self.fewestAccounts)), options)
            }
            if !isLimited { smallRequestsLeft.withLock { $0 = Self.memory } }
        }
        guard found.allSatisfy({ $0.slot >= end }) else { throw ChainReader.Failure.unreadable }
        return found
    }

    /// With the blocks that are confirmed, but not finalized yet.
    func newestAccount(_ key: String) async throws -> Account {
        try await accounts(inOneCall: [key], ["commitment": "confirmed"])[0]
    }

    /// - Parameter offset: a token account has its balance after its mint and its owner.
    private func accounts(inOneCall keys: [String], offset: Int = 64, _ options: JSONValue) async throws -> [Account] {
        let all = options.adding("encoding", "base64").adding("dataSlice", ["offset": .number(offset), "length": 8])
        let result = try await required("getMultipleAccounts", .array(keys.map(JSONValue.string)), all)
        return try Self.accounts(in: result, count: keys.count)
    }

    static func accounts(in node: JSONNode, count: Int) throws -> [Account] {
        let result = try node.object()
        let slot = try result.required("context").object().required("slot").whole()
        let values = try result.required("value").list()
        guard values.count == count else { throw node.refusal(.outOfRange, "doesn't match the requested accounts") }
        return try values.map { value in
            let fields = value.kind == .null ? nil : try value.object()
            let text = try fields?.required("data").list().first?.utf8() ?? []
            guard let data = text.isEmpty ? [] : Base64.decode(text.span), data.count <= 8 else {
                throw value.refusal(.badEncoding, "has invalid data")
            }
            return try Account(
                slot: slot, owner: fields?.required("owner").string(),
                lamports: fields?.required("lamports").amount() ?? .zero, tokens: Amount(bytes: data.reversed()))
        }
    }

    /// The newest first. It ends with the newest one at or before `start`, if the node has one.
    package func history(of key: String, backTo start: Int64, reaching end: Int64) async throws -> [Entry] {
        var entries: [Entry] = []
        var seen: Set<String> = []
        while true {
            let page = try await history(of: key, before: entries.last, limit: Self.historyPage, reaching: end)
            let new = page.entries.filter { seen.insert($0.id).inserted }
            if let last = new.firstIndex(where: { $0.slot <= start }) { return entries + new[...last] }
            entries += new
            if page.isLast { return entries }
            guard !new.isEmpty else { throw ChainReader.Failure.unreadable }
        }
    }

    /// One page, the newest first, and each once. Only the last page can be empty.
    func history(
        of key: String, before cursor: Entry?, limit: Int, reaching end: Int64
    ) async throws -> (entries: [Entry], isLast: Bool) {
        let options = Self.options(reaching: end).adding("limit", JSONValue.number(limit))
            .adding("before", cursor.map { JSONValue.string($0.id) })
        let result = try await required("getSignaturesForAddress", .string(key), options)
        return try Self.history(in: result, before: cursor, limit: limit)
    }

    static func history(
        in result: JSONNode, before cursor: Entry?, limit: Int
    ) throws -> (entries: [Entry], isLast: Bool) {
        let page = try result.list()
        var entries: [Entry] = []
        var seen: Set<String?> = [cursor?.id]
        for node in page {
            let fields = try node.object()
            let entry = try Entry(id: fields.required("signature").string(), slot: fields.required("slot").whole())
            guard seen.insert(entry.id).inserted else { continue }
            if let newer = entries.last ?? cursor, newer.slot < entry.slot {
                throw node.refusal(.outOfRange, "is out of order")
            }
            entries.append(entry)
        }
        // A node that ignores the cursor would be read for ever.
        let isRepeat = try page.last?.object().required("signature").string() == cursor?.id
        guard page.count < limit || !isRepeat else { throw result.refusal(.outOfRange, "repeats the page before") }
        return (entries, page.count < limit)
    }

    // MARK: Transactions

    /// One that the node has listed.
    package func transaction(_ entry: Entry) async throws -> JSONNode {
        try await required("getTransaction", .string(entry.id), Self.options(forTransactionIn: entry.slot))
    }

    /// nil if the node doesn't know it. Behind a load balancer, it can be missing once or twice.
    func findTransaction(_ entry: Entry) async throws -> JSONNode? {
        let parameters: [JSONValue] = [.string(entry.id), Self.options(forTransactionIn: entry.slot)]
        for _ in 0..<3 {
            let result = try await ChainReader.Failure.retrying { try await call("getTransaction", parameters) }
            if let result { return result }
        }
        return nil
    }

    private static func options(forTransactionIn slot: Int64) -> JSONValue {
        options(reaching: slot).adding("encoding", "json").adding("maxSupportedTransactionVersion", anyVersion)
    }

    /// Of up to 256 transactions; nil for one that the node doesn't know.
    package func statuses(of ids: [String]) async throws -> [(slot: Int64, succeeded: Bool)?] {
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

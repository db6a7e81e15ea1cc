// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Signer
import TextFormats

/// Finds the `Transfer` events of the addresses with `eth_getLogs`, which EVM chains and Tron both have.
struct TransferEvents: Sendable {
    /// One event that concerns the addresses.
    struct Event: Sendable {
        let transaction: [UInt8]
        let block: Int64
        let flow: Flow
    }

    /// The Keccak-256 of `Transfer(address,address,uint256)`.
    private static let topic = Hex.decode("ddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef") ?? []
    /// Providers limit the blocks or the events of one call, so a page shrinks until the node accepts it.
    private static let pageBlocks: ClosedRange<Int64> = 8...2048
    private static let addressesPerCall = 200

    let scope: ChainScope
    let getLogs: @Sendable (JSONValue) async throws -> JSONNode?

    /// The call data of `balanceOf(address)`.
    static func balanceCall(of holder: [UInt8]) -> [UInt8] { [0x70, 0xA0, 0x82, 0x31] + Amount(bytes: holder).word }

    /// nil unless the log is a transfer that concerns the addresses.
    func flow(in log: JSONBody) throws -> Flow? {
        let topics = try log["topics"]?.list().map { try $0.hex(count: 32) } ?? []
        guard topics.count == 3, topics[0] == Self.topic, let data = try log["data"]?.hex(), data.count == 32 else {
            return nil
        }
        func text(_ bytes: [UInt8]) -> String { scope.chain.address(Array(bytes.suffix(20))).description }
        let flow = Flow(
            asset: text(try log.required("address").hex()), from: text(topics[1]), to: text(topics[2]),
            amount: Amount(bytes: data))
        return scope.concerns(flow) ? flow : nil
    }

    /// Passes on each event after the first block, up to the last, once.
    func scan(after first: Int64, through last: Int64, _ take: (Event) -> Void) async throws {
        guard !scope.tokens.isEmpty else { return }
        let words = try scope.addresses.sorted().map { JSONValue.data(Amount(bytes: try scope.bytes(of: $0)).word) }
        for start in stride(from: 0, to: words.count, by: Self.addressesPerCall) {
            let own = JSONValue.array(Array(words[start...].prefix(Self.addressesPerCall)))
            try await scan(topics: [own], after: first, through: last, take)
            try await scan(topics: [.null, own], after: first, through: last) { event in
                // The first scan has those between own wallets.
                if event.flow.from.map(scope.addresses.contains) != true { take(event) }
            }
        }
    }

    private func scan(
        topics: [JSONValue], after first: Int64, through last: Int64, _ take: (Event) -> Void
    ) async throws {
        let tokens = JSONValue.array(try scope.tokens.sorted().map { .data(try scope.bytes(of: $0)) })
        var (done, size) = (first, Self.pageBlocks.upperBound)
        while done < last {
            let blocks = done + 1...min(done + size, last)
            let filter: JSONValue = [
                "fromBlock": .quantity(blocks.lowerBound), "toBlock": .quantity(blocks.upperBound), "address": tokens,
                "topics": .array([.data(Self.topic)] + topics),
            ]
            let logs: JSONNode?
            do {
                logs = try await getLogs(filter)
            } catch let failure as ChainReader.Failure where !failure.isRateLimit {
                guard size > Self.pageBlocks.lowerBound else { throw failure }
                size /= 2
                continue
            }
            guard let logs else { throw ChainReader.Failure.lacks("the events of block \(blocks.lowerBound)") }
            for node in try logs.list() {
                let log = try node.object()
                guard let flow = try flow(in: log) else { continue }
                let block = try log.required("blockNumber").whole()
                guard blocks.contains(block) else { throw node.refusal(.outOfRange, "is from another block") }
                take(Event(transaction: try log.required("transactionHash").hex(count: 32), block: block, flow: flow))
            }
            done = blocks.upperBound
        }
    }
}

/// Joins events to the transactions that are known by their receipts.
struct EventMerger {
    private(set) var executions: [Execution]
    private var places: [String: Int] = [:]
    private let receiptCount: Int
    /// The events in receipts that the scan has yet to show.
    private var awaited: Int

    init(_ withReceipts: consuming [Execution]) {
        executions = withReceipts
        receiptCount = executions.count
        awaited = executions.reduce(0) { $0 + $1.flows.count { $0.asset != Flow.coin } }
        for (place, execution) in executions.enumerated() { places[execution.id] = place }
    }

    mutating func add(_ event: TransferEvents.Event, id: String) {
        let place = places[id] ?? executions.count
        guard place >= receiptCount else { return awaited -= 1 }
        if place == executions.count {
            places[id] = place
            executions.append(Execution(id: id, block: event.block))
        }
        executions[place].flows.append(event.flow)
    }

    /// A node that prunes or cuts its events says nothing about that.
    func requireAllEvents() throws(ChainReader.Failure) {
        guard awaited == 0 else { throw .lacks("all Transfer events for the period") }
    }
}

extension ChainHistory {
    /// Asks for the time of each block once.
    mutating func addTimes(_ block: @escaping @Sendable (Int64) async throws -> BlockMark) async throws {
        let numbers = Array(Set(executions.lazy.filter { $0.time == nil }.map(\.block)))
        let times = Dictionary(uniqueKeysWithValues: zip(numbers, try await numbers.concurrentMap(block).map(\.time)))
        for place in executions.indices where executions[place].time == nil {
            executions[place].time = times[executions[place].block]
        }
    }
}

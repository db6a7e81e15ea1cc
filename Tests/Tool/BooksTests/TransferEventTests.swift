// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Testing
import TextFormats

@testable import Books
@testable import ChainNaming
@testable import ChainTransfers
@testable import NodeAccess

@Suite("the events that a provider lists")
struct TransferEventTests {
    private static let topic = "0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef"
    /// Decimal digits need no checksum.
    private let own = "0x" + String(repeating: "1", count: 40)
    private let token = "0x" + String(repeating: "2", count: 40)

    private func word(_ number: UInt64) -> JSONValue { .data(Amount(number).word) }

    /// A deposit of 5.
    private func event(index: Int64 = 0, blockHash: UInt64 = 1, block: Int64 = 1, removed: Bool = false) -> JSONValue {
        let recipient = "0x\(String(repeating: "0", count: 24))\(own.dropFirst(2))"
        return [
            "address": .string(token), "topics": .array([.string(Self.topic), word(7), .string(recipient)]),
            "data": word(5), "transactionHash": word(1), "blockHash": word(blockHash), "blockNumber": .quantity(block),
            "logIndex": .quantity(index), "removed": .bool(removed),
        ]
    }

    private func scope() throws -> ChainScope {
        ChainScope(
            chain: try #require(ChainName("base")), addresses: [own], tokens: [token], log: ChainLog(),
            start: .block(1), until: nil, finalized: BlockMark(number: 2, time: 0))
    }

    private func counted(_ events: [JSONValue]) async throws -> Int {
        let response = try JSONNode(parsing: JSONValue.array(events).compact())
        let source = TransferEvents(scope: try scope()) { _ in response }
        var count = 0
        try await source.scan(after: 0, through: 2) { _ in count += 1 }
        return count
    }

    @Test("a repeated event counts once, and two equal transfers count twice")
    func repeated() async throws {
        let counts = [
            try await counted([event(), event()]), try await counted([event(), event(blockHash: 2)]),
            try await counted([event(), event(index: 1)]),
        ]
        #expect(counts == [1, 1, 2])
    }

    @Test("an event that is withdrawn or from other blocks doesn't count, but its copy in the final block does")
    func withdrawn() async throws {
        let counts = [
            try await counted([event(), event(removed: true)]), try await counted([event(removed: true), event()]),
            try await counted([event(block: 3)]), try await counted([event(), event(blockHash: 2, removed: true)]),
        ]
        #expect(counts == [0, 0, 0, 1])
    }

    @Test("a repeated event doesn't stand in for a missing one")
    func missing() throws {
        let flows = [1, 2].map { Flow(asset: token, from: own, to: nil, amount: Amount(UInt64($0))) }
        var merger = EventMerger([Execution(id: "paid", block: 1, flows: flows)], after: 0)
        for _ in flows { merger.add(TransferEvents.Event(transaction: [], block: 1, flow: flows[0]), id: "paid") }
        let asked = try scope()
        #expect(throws: ChainReader.Failure.self) { try merger.requireAllEvents(in: asked) }
    }
}

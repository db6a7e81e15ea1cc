// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import Synchronization
import Testing

@testable import ChainTransfers

extension Result where Failure == ReadFailure {
    /// The outcome in one word.
    fileprivate var word: String {
        switch self {
        case .success: "read"
        case .failure(.pruned): "pruned"
        case .failure(.lagging): "lagging"
        case .failure(.failed): "failed"
        }
    }
}

@Suite("reading the transfers and balances of a chain with events")
struct EventSourceTests {
    private typealias Node = ModelEventNode

    private func scan(
        _ source: NodeSource, _ node: Node, to count: Int = 3, from funded: [Int] = [], after first: Int64 = 80,
        through last: Int64 = 100
    ) async -> ChainReading<TransferScan> {
        await source.transfers(
            of: [node.holding(1).token], to: AddressFilter((1...count).map { Node.bytes($0) }),
            from: AddressFilter(funded.map { Node.bytes($0) }), after: first, through: last)
    }

    private func amounts(_ transfers: [HoldingTransfer]) -> [Int] {
        transfers.map { Int($0.amount.low) * ($0.direction == .incoming ? 1 : -1) }.sorted()
    }

    private func balances(_ source: NodeSource, _ node: Node, of holders: [Int]) async -> [String] {
        await source.balances(of: holders.map(node.holding), at: 100).map { reading in
            (try? reading.get())?.amount.description ?? reading.word
        }
    }

    @Test("a round takes one call for each 1,000 recipients, and one for outflows", arguments: ["base", "tron"])
    func round(chain: String) async throws {
        let node = try Node(chain) {
            $0.transfers = [
                .init(block: 80, to: 1, amount: 9), .init(block: 81, from: 1, to: 2001, amount: 5),
                .init(block: 100, to: 2, amount: 0), .init(block: 100, to: 2002, amount: 6),
                .init(block: 101, to: 2, amount: 7),
            ]
        }
        let source = Node.source(node)
        _ = try await scan(source, node, after: 79, through: 80).get()
        _ = node.takeCalls()
        _ = try await source.finalBlock().get()
        let found = try await scan(source, node, to: 2001, from: [1]).get()
        #expect(amounts(found.transfers) == [-5, 5] && found.through == 100)
        #expect(node.takeCalls().count == 1 + 3 + 1)
    }

    @Test("a node's limits on blocks and addresses lose no transfer, and a long range ends early")
    func limits() async throws {
        let node = try Node {
            $0.transfers = (1...100).map { .init(block: Int64($0), to: 3 * $0, amount: UInt64($0)) }
            ($0.mostBlocks, $0.mostAddresses) = (4, 200)
        }
        let source = Node.source(node)
        let first = try await scan(source, node, to: 300, after: 0).get()
        let second = try await scan(source, node, to: 300, after: first.through).get()
        #expect(first.through < 100 && second.through == 100)
        #expect(amounts(first.transfers + second.transfers) == Array(1...100))
    }

    @Test("more transfers to one address than a node returns for a block hide no other's")
    func flood() async throws {
        let node = try Node {
            $0.transfers = Array(repeating: .init(block: 90, to: 2, amount: 1), count: 11)
            $0.transfers += [.init(block: 90, to: 1, amount: 5), .init(block: 91, to: 3, amount: 6)]
            $0.mostResults = 10
        }
        let found = try await scan(Node.source(node), node).get()
        #expect(amounts(found.transfers) == [5, 6] && found.flooded == [node.holding(2).address])
    }

    @Test("a range that is silently cut at either end is never taken for empty")
    func cut() async throws {
        let (pruned, behind) = try (Node { $0.firstReceipts = 85 }, Node { $0.final = 99 })
        let tron = try Node("tron") { $0.logHead = 99 }
        var words: [String] = []
        for node in [pruned, behind, tron] { words.append(await scan(Node.source(node), node).word) }
        #expect(words == ["pruned", "lagging", "lagging"])
    }

    @Test("on Tron, the end of a span finds what a backend that lagged has left out, and repeats nothing")
    func span() async throws {
        let node = try Node("tron") {
            $0.transfers = [(130, 4), (150, 5), (170, 6), (240, 7)].map { .init(block: $0, to: 1, amount: $1) }
            ($0.final, $0.head) = (300, 320)
        }
        let source = Node.source(node)
        var (found, checks) = ([[Int]](), [Int]())
        for first in stride(from: Int64(120), to: 280, by: 20) {
            node.state.withLock { $0.logHead = first == 160 ? 165 : nil }
            found.append(try await amounts(scan(source, node, after: first, through: first + 20).get().transfers))
            checks.append(node.takeCalls().filter { $0 == "eth_blockNumber" }.count)
        }
        #expect(found == [[4], [5], [], [], [], [6, 7], [], []])
        #expect(Array(checks.dropFirst()) == [0, 0, 0, 0, 1, 0, 0])
    }

    @Test("a span is read whole after a restart, also in small pages, and doesn't end while the backend lags")
    func spanAfterRestart() async throws {
        let node = try Node("tron") {
            $0.transfers = [.init(block: 120, to: 1, amount: 5)]
            ($0.final, $0.head, $0.mostBlocks) = (300, 320, 2)
        }
        let source = Node.source(node)
        _ = try await scan(source, node, after: 210, through: 220).get()
        node.state.withLock { $0.logHead = 238 }
        #expect(await scan(source, node, after: 220, through: 239).word == "lagging")
        node.state.withLock { $0.logHead = nil }
        let found = try await scan(Node.source(node), node, after: 220, through: 239).get()
        #expect(amounts(found.transfers) == [5] && found.through == 239)
    }

    @Test("the next node is asked for what the first can't tell, unless one node was chosen")
    func nextNode() async throws {
        let full = try Node { $0.transfers = [.init(block: 81, to: 1, amount: 5)] }
        for first in try [Node.down(), Node(configure: { $0.firstReceipts = 85 }), Node(configure: { $0.final = 99 })] {
            let source = Node.source(first, full)
            let alone = await source.node(0).history(of: full.holding(1), through: 84, after: -1, cursor: nil)
            #expect((try? alone.get())?.transfers.isEmpty != false)
            #expect(try await amounts(scan(source, full).get().transfers) == [5])
            #expect(try await balances(Node.source(Node.down(), full), full, of: [1]) == ["5"])
        }
    }

    @Test("a chain without a finalized block needs a depth, which no other chain uses")
    func depth() async throws {
        let (plain, untagged) = try (Node(), Node { $0.hasTag = false })
        let flaw = try #require(await Node.source(untagged).flaw(tokens: []))
        #expect(flaw.sentence.contains("--deposits-depth base=N") && !flaw.isOutage)
        #expect(try await Node.source(untagged, depth: 50).finalBlock().get().number == 70)
        #expect(try await Node.source(plain, depth: 5).finalBlock().get().number == 100)
    }

    @Test("a node that refuses a read is flawed, and one that is down isn't")
    func flaws() async throws {
        let flaw = try #require(await Node.source(Node { $0.mostAddresses = 100 }).flaw(tokens: []))
        #expect(flaw.sentence.contains("eth_getLogs for 200 addresses") && !flaw.isOutage)
        #expect(try await Node.source(Node.down()).flaw(tokens: [])?.isOutage == true)
        #expect(try await Node.source(Node { $0.mostAddresses = 200 }).flaw(tokens: []) == nil)
    }

    @Test("without the final block's state, the later transfers are undone, unless there is a reorg meanwhile")
    func undone() async throws {
        let node = try Node {
            $0.transfers = [
                .init(block: 100, to: 1, amount: 9), .init(block: 101, from: 1, to: 2, amount: 4),
                .init(block: 120, to: 1, amount: 2),
            ]
            $0.firstState = 110
        }
        let source = Node.source(node)
        #expect(await balances(source, node, of: [1, 2]) == ["9", "0"])
        #expect(try await source.newestBalance(of: node.holding(1)).get() == Amount(7))
        node.state.withLock { $0.hasReorgs = true }
        #expect(await balances(source, node, of: [1]) == ["lagging"])
    }

    @Test("a balance that fails hides no other", arguments: ["base", "tron"])
    func oneFailure(chain: String) async throws {
        let node = try Node(chain) { $0.refusedHolder = 1 }
        #expect(
            await balances(Node.source(node), node, of: Array(1...20)) == ["failed"] + Array(repeating: "0", count: 19))
    }

    @Test("a Tron balance is worked back to the block, and waits if backends disagree")
    func tronBalance() async throws {
        let node = try Node("tron") {
            $0.transfers = [.init(block: 99, to: 1, amount: 9), .init(block: 103, from: 1, to: 2, amount: 4)]
            ($0.final, $0.head) = (105, 124)
        }
        let source = Node.source(node)
        #expect(await balances(source, node, of: [1, 2]) == ["9", "0"])
        node.state.withLock { $0.balanceLags = [10] }
        #expect(await balances(source, node, of: [1]) == ["lagging"])
    }

    @Test("a history is read backwards in both directions, by any source, until the node's history ends")
    func history() async throws {
        let node = try Node {
            $0.transfers = [
                .init(block: 5, to: 1, amount: 1), .init(block: 50, to: 1, amount: 9),
                .init(block: 99, from: 1, to: 2, amount: 4), .init(block: 101, to: 1, amount: 2),
            ]
            ($0.mostBlocks, $0.firstReceipts) = (20, 45)
        }
        var page = HistoryPage(transfers: [], after: 100)
        var (found, word) = ([Int](), "read")
        while word == "read", page.after >= 0 {
            let next = await Node.source(node).history(
                of: node.holding(1), through: page.after, after: -1, cursor: page.cursor)
            word = next.word
            guard case .success(let read) = next else { break }
            page = read
            found += amounts(read.transfers)
        }
        #expect(found == [-4, 9] && word == "pruned")
    }

    @Test("a transaction shows its own block and time, and only once it's final")
    func transaction() async throws {
        let node = try Node {
            $0.transfers = [
                .init(block: 90, from: 7, to: 1, amount: 5), .init(block: 101, to: 1, amount: 6),
                .init(block: 10, to: 1, amount: 7),
            ]
            $0.firstReceipts = 20
        }
        func read(_ place: Int, of holder: Int = 1, near block: Int64 = 50) async -> ChainReading<[HoldingTransfer]> {
            await Node.source(node).transfers(of: node.holding(holder), in: Node.bytes(place, count: 32), near: block)
        }
        let found = try #require(await read(0).get().first)
        #expect(found.block == 90 && found.time == 90_000 && found.counterparties == [node.holding(7).address])
        #expect(try await read(0, of: 2).get().isEmpty)
        #expect(try await read(9).get().isEmpty)
        #expect(await [read(1).word, read(2, near: 10).word] == ["lagging", "pruned"])
    }
}

extension ModelEventNode {
    fileprivate static func down() throws -> ModelEventNode { try ModelEventNode { $0.isDown = true } }
}

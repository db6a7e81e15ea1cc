// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import Intent
import Networks
package import NodeAccess
import Synchronization
package import Timing

/// Reads a chain through a signer's nodes, behind its payments. What one node can't tell, it asks the next.
///
/// It has its own preferred node, so that its heavy calls never move the payments to another. Each call does a
/// bounded amount of work.
package struct NodeSource: Sendable {
    /// One node.
    private final class Place: Sendable {
        let reader: any FamilyReader
        /// The final block that it has named last.
        private let reached = Mutex<Int64>(-1)

        init(_ reader: any FamilyReader) { self.reader = reader }

        func finalBlock() async throws -> FinalBlock {
            let block = try await reader.finalBlock()
            reached.withLock { $0 = block.number }
            return block
        }

        /// Some nodes answer for blocks that they don't have yet, as if those were empty.
        func require(_ block: Int64) async throws {
            guard reached.withLock({ $0 < block }), try await finalBlock().number < block else { return }
            throw ReadFailure.lagging
        }

        func read<Value: Sendable>(
            reaching block: Int64, _ work: (Place) async throws -> Value
        ) async -> ChainReading<Value> {
            await ReadFailure.catching { () async throws -> Value in
                try await require(block)
                do {
                    return try await work(self)
                } catch ReadFailure.pruned {
                    // A node that has fallen back lacks blocks too.
                    throw try await finalBlock().number < block ? ReadFailure.lagging : ReadFailure.pruned
                }
            }
        }
    }

    private final class Preference: Sendable {
        let place = Mutex(0)
        /// The highest final block so far, and since when.
        let newest = Mutex<(number: Int64, since: Instant)?>(nil)
    }

    private static let holdingsInBatch = 100
    /// Ethereum's final block moves every 6.4 minutes.
    private static let longestStandstill = Duration.seconds(600)

    /// False on Solana, where only balances show that something has happened.
    package let hasEvents: Bool
    private let places: [Place]
    private let clock: any SignerClock
    private let preference = Preference()

    /// - Parameter depth: how many blocks make one final, if an EVM node has no finalized block.
    package init(
        _ nodes: Nodes, on chain: ChainName, depth: Int64?, clock: any SignerClock, patience: NodePatience? = nil
    ) {
        let readers = nodes.all.indices.map { place -> any FamilyReader in
            let node = ChainReader(inBackgroundOf: nodes, at: place, patience: patience ?? .never(on: clock))
            switch chain.network.family {
            case .solana: return SolanaReader(SolanaQueries { try await node.call($0, with: $1) }, on: chain)
            case .tron: return TronReader(TronQueries { try await node.post($0, to: $1) }, on: chain)
            default: return EVMReader(EVMQueries { try await node.call($0, with: $1) }, on: chain, depth: depth)
            }
        }
        self.init(readers: readers, clock: clock)
    }

    /// - Parameter readers: at least one.
    init(readers: [any FamilyReader], clock: any SignerClock) {
        self.init(places: readers.map { Place($0) }, clock: clock)
    }

    private init(places: [Place], clock: any SignerClock) {
        self.places = places
        self.clock = clock
        hasEvents = places[0].reader is any EventReader
    }

    var readers: [any FamilyReader] { places.map { $0.reader } }

    /// The preferred one first.
    private var order: [Int] {
        let first = preference.place.withLock { $0 }
        return places.indices.map { (first + $0) % places.count }
    }

    /// - Parameter keepsNode: whether the node that succeeds is asked first from now on.
    /// - Returns: the preferred node's outcome, if none succeeds.
    private func read<Value: Sendable>(
        reaching block: Int64 = -1, keepsNode: Bool = false, _ work: (Place) async throws -> Value
    ) async -> ChainReading<Value> {
        var first: ChainReading<Value>?
        for place in order {
            let reading = await places[place].read(reaching: block, work)
            if case .success = reading {
                if keepsNode { preference.place.withLock { $0 = place } }
                return reading
            }
            first = first ?? reading
        }
        return first ?? .failure(.lagging)
    }

    // MARK: Readings

    /// The same chain through just one of its nodes. Number 0 is the preferred one, and numbers wrap around.
    package func node(_ number: Int) -> NodeSource {
        NodeSource(places: [places[order[Int(number.magnitude % UInt(places.count))]]], clock: clock)
    }

    /// It can be older than the last one. A node whose final block stands still gives way to the next one.
    package func finalBlock() async -> ChainReading<FinalBlock> {
        let reading = await read(keepsNode: true) { try await $0.finalBlock() }
        guard case .success(let block) = reading else { return reading }
        let now = clock.instant
        let isStanding = preference.newest.withLock { newest -> Bool in
            guard let last = newest, block.number <= last.number else {
                newest = (block.number, now)
                return false
            }
            return last.since + Self.longestStandstill < now
        }
        if isStanding { preference.place.withLock { $0 = ($0 + 1) % places.count } }
        return reading
    }

    /// One at or before the final block. A node that has reached it and doesn't return it has pruned it.
    package func block(_ number: Int64) async -> ChainReading<FinalBlock> {
        await read(reaching: number) { place -> FinalBlock in
            do {
                let block = try await place.reader.block(number)
                guard block.number == number else { throw ChainReader.Failure.unreadable }
                return block
            } catch let failure as ChainReader.Failure where failure.lacksState {
                throw ReadFailure.pruned
            }
        }
    }

    /// In milliseconds, by final block. One that can't be read is left out.
    package func times(of blocks: [Int64]) async -> [Int64: Int64] {
        let found = await Array(Set(blocks)).concurrentMap(width: 4) { try? await self.block($0).get() }
        return Dictionary(found.compactMap { $0 }.map { ($0.number, $0.time) }) { one, _ in one }
    }

    /// What the recipients have received and the holders have sent, after one block and at most through another.
    ///
    /// Without ``hasEvents``, it finds nothing.
    package func transfers(
        of tokens: [Address], to recipients: AddressFilter, from holders: AddressFilter, after first: Int64,
        through last: Int64
    ) async -> ChainReading<TransferScan> {
        guard first < last, !tokens.isEmpty else {
            return .success(TransferScan(through: max(first, last), transfers: []))
        }
        return await read(reaching: last, keepsNode: true) {
            try await $0.reader.scan(tokens, to: recipients, from: holders, in: max(0, first + 1)...last)
        }
    }

    /// At a final block, in the order of the holdings. On Solana, they can be from a later final block.
    ///
    /// Each 100 holdings share a few calls. Each node gets those that the nodes before it have failed to read.
    package func balances(of holdings: [TokenHolding], at block: Int64) async -> [ChainReading<BlockBalance>] {
        var found = [ChainReading<BlockBalance>](repeating: .failure(.lagging), count: holdings.count)
        for (turn, place) in order.enumerated() {
            var open = holdings.indices.filter { found[$0].unread != nil }[...]
            while !open.isEmpty {
                let batch = open.prefix(Self.holdingsInBatch).map { holdings[$0] }
                let result = await places[place].read(reaching: block) {
                    try await $0.reader.balances(of: batch, at: block)
                }
                let readings: [ChainReading<BlockBalance>] =
                    switch result {
                    case .success(let each): each
                    case .failure(let unread): Array(repeating: .failure(unread), count: batch.count)
                    }
                for (index, reading) in zip(open, readings) where turn == 0 || reading.unread == nil {
                    found[index] = reading
                }
                open = open.dropFirst(batch.count)
                // Each further batch would wait for a node that is down.
                guard batch.count > readingWidth, readings.allSatisfy({ $0.unread?.concernsNode == true }) else {
                    continue
                }
                if turn == 0 { for index in open { found[index] = readings[0] } }
                break
            }
        }
        return found
    }

    /// By the node's newest block, which a reorg can remove.
    package func newestBalance(of holding: TokenHolding) async -> ChainReading<Amount> {
        await read { try await $0.reader.newestBalance(of: holding) }
    }

    /// The newest page of a holding's transfers after one block, or -1, and through another.
    ///
    /// - Parameter cursor: that of the page before, which may be another node's.
    package func history(
        of holding: TokenHolding, through last: Int64, after first: Int64, cursor: String?
    ) async -> ChainReading<HistoryPage> {
        guard first < last, last >= 0 else { return .success(HistoryPage(transfers: [], after: first)) }
        return await read(reaching: last) {
            try await $0.reader.history(of: holding, in: max(0, first + 1)...last, cursor: cursor)
        }
    }

    /// What a final transaction has done to a holding, with its true block and time. Empty if it doesn't exist or has
    /// failed. A node that finds nothing may have lost its index, so the others are asked too.
    ///
    /// - Parameter block: where it's said to be, which tells a missing transaction from a pruned one.
    package func transfers(
        of holding: TokenHolding, in transaction: [UInt8], near block: Int64
    ) async -> ChainReading<[HoldingTransfer]> {
        var first: ChainReading<[HoldingTransfer]>?
        for place in order {
            let reading = await places[place].read(reaching: block) { place -> [HoldingTransfer] in
                let found = try await place.reader.transfers(of: holding, in: transaction, near: block)
                if let actual = found.first?.block { try await place.require(actual) }
                return found
            }
            if case .success(let found) = reading, !found.isEmpty { return reading }
            first = first ?? reading
        }
        return first ?? .failure(.lagging)
    }
}

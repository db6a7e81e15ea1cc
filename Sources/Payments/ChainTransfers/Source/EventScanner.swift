// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import NodeAccess
import Synchronization
import TextFormats

/// Reads the events of many addresses from one node, in pages of the size that it accepts.
final class EventScanner: Sendable {
    /// One scan ends after so many pages or transfers, and the next continues.
    private static let mostPages = 20
    private static let mostTransfers = 10_000
    /// With more of them in one block, it's the node that fails.
    private static let mostFlooded = 8
    /// A limit on addresses can have been a passing fault, so it is forgotten after this many scans.
    private static let memory = 32
    /// No node prunes blocks this close to its final one.
    private static let longestLag: Int64 = 1000

    private let chain: ChainName
    private let learned = Mutex((size: PageSize(), scans: 0))

    init(on chain: ChainName) { self.chain = chain }

    /// An address that belongs to no one.
    static func stranger(_ number: Int = 0) -> [UInt8] {
        [UInt8](repeating: 0x5A, count: 18) + [
            UInt8(truncatingIfNeeded: number >> 8), UInt8(truncatingIfNeeded: number),
        ]
    }

    /// Reads the first blocks of a range for all queries.
    ///
    /// - Parameter earlier: the blocks from this one until the range are read too, all of them.
    func scan(
        _ queries: [EventQuery], in blocks: ClosedRange<Int64>, againFrom earlier: Int64? = nil
    ) async throws -> TransferScan {
        guard let leader = queries.first else { return TransferScan(through: blocks.upperBound, transfers: []) }
        var size = learned.withLock { state -> PageSize in
            state.scans += 1
            let forgets = state.scans % Self.memory == 0 && state.size.addresses < PageSize.mostAddresses
            return forgets ? PageSize() : state.size
        }
        let first = earlier ?? blocks.lowerBound
        var scan = try await read(leader, in: first...blocks.upperBound, atLeastThrough: blocks.lowerBound, &size)
        let (covered, tried) = (first...scan.through, size)
        let others = try await queries.dropFirst().concurrentMap(width: readingWidth) {
            query async throws -> (scan: TransferScan, size: PageSize) in
            var own = tried
            let found = try await self.read(query, in: covered, atLeastThrough: covered.upperBound, &own)
            return (found, own)
        }
        for other in others {
            scan.transfers += other.scan.transfers
            scan.flooded += other.scan.flooded
            // One address's flood says nothing about the next round, but a limit on addresses does.
            if other.size.addresses < size.addresses { size = other.size }
        }
        learned.withLock { [size] in $0.size = size }
        return scan
    }

    private func read(
        _ query: EventQuery, in blocks: ClosedRange<Int64>, atLeastThrough needed: Int64, _ size: inout PageSize
    ) async throws -> TransferScan {
        var scan = TransferScan(through: blocks.lowerBound - 1, transfers: [])
        var count = 0
        while scan.through < blocks.upperBound {
            if scan.through >= needed {
                count += 1
                if count >= Self.mostPages || scan.transfers.count >= Self.mostTransfers { break }
            }
            let (rest, before) = ((scan.through + 1)...blocks.upperBound, size)
            do {
                let page = try await query.page(of: rest, &size) {
                    try await Self.check(query, at: $0, before: rest.upperBound)
                }
                scan.transfers += try transfers(in: page, for: query)
                scan.through = page.blocks.upperBound
            } catch let failure as ChainReader.Failure where !failure.isRateLimit && !failure.isLag {
                guard failure.code != EventQuery.prunedCode else { throw ReadFailure.pruned }
                size = before
                try await divide(query, in: rest.lowerBound, after: failure, into: &scan)
                scan.through = rest.lowerBound
            }
        }
        return scan
    }

    /// The node serves the block, but not for all these addresses. So one's flood hides no other's transfer.
    private func divide(
        _ query: EventQuery, in block: Int64, after failure: ChainReader.Failure, into scan: inout TransferScan
    ) async throws {
        guard query.holders.count > 1 else {
            guard scan.flooded.count < Self.mostFlooded, case .string(let word)? = query.holders.first,
                let bytes = Hex.decode(String(word.suffix(40)))
            else { throw failure }
            scan.flooded.append(chain.address(bytes))
            return
        }
        let middle = query.holders.count / 2
        for holders in [query.holders[..<middle], query.holders[middle...]] {
            var half = query
            half.holders = Array(holders)
            do {
                let page = try await half.page(of: block...block, addresses: holders.count)
                scan.transfers += try transfers(in: page, for: half)
            } catch let next as ChainReader.Failure where !next.isRateLimit && !next.isLag {
                try await divide(half, in: block, after: next, into: &scan)
            }
        }
    }

    /// Asks for the least that a node can refuse. If that fails too, no smaller page helps.
    static func check(_ query: EventQuery, at block: Int64, before last: Int64) async throws {
        let least = EventQuery(
            tokens: query.tokens, holders: [TransferEvent.topic(of: stranger())], directions: [.incoming],
            getLogs: query.getLogs)
        do {
            _ = try await ChainReader.Failure.retrying { try await least.page(of: block...block, addresses: 1) }
        } catch let failure as ChainReader.Failure {
            guard failure.code != EventQuery.prunedCode else { throw ReadFailure.pruned }
            guard failure.lacksState else { throw ReadFailure(failure) }
            throw last - block > longestLag ? ReadFailure.pruned : ReadFailure.lagging
        }
    }

    /// A node's filter isn't trusted: only what the query has asked for counts.
    func transfers(in page: EventPage, for query: EventQuery) throws -> [HoldingTransfer] {
        let entries = try page.entries().filter { $0.event.amount != .zero && query.tokens.contains($0.event.token) }
        guard !entries.isEmpty else { return [] }
        var asked: Set<String> = []
        for case .string(let word) in query.holders { asked.insert(word) }
        // Writing an address takes a hash, and most occur many times.
        var written: [[UInt8]: Address] = [:]
        func address(_ bytes: [UInt8]) -> Address {
            let found = written[bytes] ?? chain.address(bytes)
            written[bytes] = found
            return found
        }
        var transfers: [HoldingTransfer] = []
        for entry in entries {
            for direction in query.directions {
                let (own, other) = entry.event.parties(direction)
                guard case .string(let word) = TransferEvent.topic(of: own), asked.contains(word) else { continue }
                transfers.append(
                    HoldingTransfer(
                        holding: TokenHolding(chain: chain, address: address(own), token: address(entry.event.token)),
                        transaction: entry.transaction, block: entry.block, position: entry.position, time: nil,
                        direction: direction, counterparties: other.map { [address($0)] } ?? [],
                        amount: entry.event.amount))
            }
        }
        return transfers
    }
}

extension TransferEvent {
    /// The holder for whom it has this direction, and the other side. That is nil if tokens were minted or burned.
    func parties(_ direction: HoldingTransfer.Direction) -> (own: [UInt8], other: [UInt8]?) {
        let (own, other) = direction == .incoming ? (recipient, sender) : (sender, recipient)
        return (own, other.contains { $0 != 0 } ? other : nil)
    }
}

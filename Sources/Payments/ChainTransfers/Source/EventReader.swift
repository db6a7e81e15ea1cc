// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import NodeAccess
import Synchronization
import TextFormats

/// A reader of a chain with `Transfer` events. EVM chains and Tron differ only in these calls, and in their balances.
protocol EventReader: FamilyReader {
    var chain: ChainName { get }
    var memory: EventMemory { get }

    /// So many blocks share one check that the node has returned all of a range. 1 if that costs no call.
    var span: Int64 { get }

    /// - Parameter block: the node must have the filter's range up to this one; nil to leave that unchecked.
    func logs(_ filter: JSONValue, reaching block: Int64?) async throws -> JSONNode?

    /// A node can leave out the events of pruned blocks without an error.
    func hasHistory(in blocks: ClosedRange<Int64>) async throws -> Bool

    /// nil if the node has none. A failed transaction has no logs.
    func receipt(of transaction: [UInt8]) async throws -> (block: BlockMark, logs: [JSONNode])?
}

/// What an ``EventReader`` has learned about its node.
final class EventMemory: Sendable {
    let rounds: EventScanner
    /// For the blocks after a balance's, whose events are undone.
    let later: EventScanner
    /// Where the last scan has ended, and what has been reported of its unfinished span; nil after a failure.
    let scanned = Mutex<(through: Int64, reported: Set<HoldingTransfer>)?>(nil)

    init(on chain: ChainName) {
        rounds = EventScanner(on: chain)
        later = EventScanner(on: chain)
    }
}

extension EventReader {
    /// A scan that is further behind can meet pruned blocks.
    private static var longestRound: Int { 10_000 }
    /// How many blocks are searched for a receipt, to tell whether an empty page was pruned.
    private static var sampledBlocks: Int64 { 4 }
    /// Each reads up to 20 pages.
    private static var mostScansToUndo: Int { 10 }

    private func queries(
        _ tokens: [[UInt8]], _ groups: [[JSONValue]], _ directions: [HoldingTransfer.Direction], reaching block: Int64?
    ) -> [EventQuery] {
        groups.map { holders in
            EventQuery(tokens: tokens, holders: holders, directions: directions) {
                try await self.logs($0, reaching: block)
            }
        }
    }

    /// The scan that reaches a span's end reads all of that span, with the check. So it can also report earlier
    /// transfers, which a backend that lagged has left out. Spans begin at multiples, so a restart skips none.
    func scan(
        _ tokens: [Address], to recipients: AddressFilter, from holders: AddressFilter, in blocks: ClosedRange<Int64>
    ) async throws -> TransferScan {
        let earlier = memory.scanned.withLock { $0.take() }
        let continues = earlier?.through == blocks.lowerBound - 1 && blocks.count <= Self.longestRound
        if !continues, try await !hasHistory(in: blocks) { throw ReadFailure.pruned }
        let (contracts, last) = (tokens.map(\.bytes), blocks.upperBound)
        let start = blocks.lowerBound / span * span
        let endsSpan = last - start >= span - 1
        let checked: Int64? = endsSpan || !continues ? last : nil
        let all =
            queries(contracts, recipients.groups, [.incoming], reaching: checked)
            + queries(contracts, holders.groups, [.outgoing], reaching: checked)
        var scan = try await memory.rounds.scan(all, in: blocks, againFrom: endsSpan ? start : nil)
        let known: Set<HoldingTransfer> = continues ? earlier?.reported ?? [] : []
        scan.transfers.removeAll { known.contains($0) }
        let unfinished = (scan.through + 1) / span * span
        let reported = known.union(scan.transfers).filter { $0.block >= unfinished }
        memory.scanned.withLock { $0 = (scan.through, reported) }
        return scan
    }

    /// What has happened to the holdings in the blocks after one, which need not be final.
    ///
    /// - Returns: for each holding, its totals by block.
    func moves(
        of holdings: [TokenHolding], after first: Int64, through last: Int64, reaching block: Int64
    ) async throws -> [ChainReading<[BlockMove]>] {
        let tokens = Array(Set(holdings.map(\.token.bytes)))
        let holders = AddressFilter(Array(Set(holdings.map(\.address.bytes))))
        let all = queries(tokens, holders.groups, [.incoming, .outgoing], reaching: block)
        var totals: [TokenHolding: [Int64: BlockMove]] = [:]
        var flooded: Set<Address> = []
        var (done, scans) = (first, 0)
        while done < last {
            scans += 1
            guard scans <= Self.mostScansToUndo else {
                throw ChainReader.Failure(
                    "The node has no state for block \(first), and returns too few events in a call to work it out. "
                        + "Use an archive node, or one that allows larger ranges in eth_getLogs.")
            }
            let scan = try await memory.later.scan(all, in: (done + 1)...last)
            for transfer in scan.transfers {
                var move = totals[transfer.holding]?[transfer.block] ?? BlockMove(block: transfer.block)
                if transfer.direction == .incoming {
                    move.incoming = move.incoming + transfer.amount
                } else {
                    move.outgoing = move.outgoing + transfer.amount
                }
                totals[transfer.holding, default: [:]][transfer.block] = move
            }
            flooded.formUnion(scan.flooded)
            done = scan.through
        }
        return holdings.map { holding -> ChainReading<[BlockMove]> in
            guard !flooded.contains(holding.address) else { return .failure(.lagging) }
            return .success(totals[holding].map { Array($0.values) } ?? [])
        }
    }

    /// The cursor has the size of the pages, so that one holding's flood shortens no other's.
    func history(of holding: TokenHolding, in blocks: ClosedRange<Int64>, cursor: String?) async throws -> HistoryPage {
        let (holder, last) = (TransferEvent.topic(of: holding.address.bytes), blocks.upperBound)
        let query = queries([holding.token.bytes], [[holder]], [.incoming, .outgoing], reaching: last)[0]
        var size = PageSize(cursor)
        // A walk's blocks can be of any age, and the node has reached them.
        let page = try await query.page(of: blocks, from: .newest, &size) {
            try await EventScanner.check(query, at: $0, before: .max)
        }
        let found = try memory.rounds.transfers(in: page, for: query)
        let sample = max(page.blocks.lowerBound, last - Self.sampledBlocks + 1)...last
        if found.isEmpty, last > 0, try await !hasHistory(in: max(1, sample.lowerBound)...last) {
            throw ReadFailure.pruned
        }
        return HistoryPage(transfers: found, after: page.blocks.lowerBound - 1, cursor: size.text)
    }

    func transfers(
        of holding: TokenHolding, in transaction: [UInt8], near block: Int64
    ) async throws -> [HoldingTransfer] {
        guard transaction.count == 32, block >= 0 else { return [] }
        guard let receipt = try await receipt(of: transaction) else {
            guard try await hasHistory(in: block...block) else { throw ReadFailure.pruned }
            return []
        }
        var found: [HoldingTransfer] = []
        for (place, log) in receipt.logs.enumerated() {
            guard let event = try TransferEvent(log: log), event.isStandard, event.token == holding.token.bytes,
                event.amount != .zero
            else { continue }
            for direction in [HoldingTransfer.Direction.incoming, .outgoing] {
                let (own, other) = event.parties(direction)
                guard own == holding.address.bytes else { continue }
                found.append(
                    HoldingTransfer(
                        holding: holding, transaction: transaction, block: receipt.block.number, position: Int64(place),
                        time: receipt.block.time, direction: direction,
                        counterparties: other.map { [chain.address($0)] } ?? [], amount: event.amount))
            }
        }
        return found
    }

    /// Asks for a full group of addresses that belong to no one.
    func tryEvents(of tokens: [Address], at block: Int64) async throws {
        let strangers = AddressFilter((0..<PageSize.mostAddresses).map { EventScanner.stranger($0) })
        let contracts = tokens.isEmpty ? [EventScanner.stranger()] : tokens.map(\.bytes)
        var size = PageSize()
        _ = try await queries(contracts, strangers.groups, [.incoming], reaching: block)[0].page(
            of: block...block, &size
        ).entries()
    }

    /// A backend that lags may lack the final block, so an earlier one is enough.
    func tryReceipts(at block: Int64) async throws {
        for number in [block, block - Self.sampledBlocks] {
            guard number > 0, try await !hasHistory(in: number...number) else { return }
        }
        throw ChainReader.Failure("It has no receipts for its final blocks.")
    }
}

/// What a block has done to a holding.
typealias BlockMove = TronReading.Move

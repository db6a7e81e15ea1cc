// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import NodeAccess
import Synchronization

/// Reads the history of one family of chains. What it can't read is a gap, never an empty result.
protocol HistoryReader: Sendable {
    func finalized() async throws -> BlockMark

    /// Returns what it has read, and its ``Gaps``. It throws only if it can't find the ends of the period.
    ///
    /// Each holding is read from its own ``ChainState/position(of:)`` through the closing block.
    func history(of scope: ChainScope) async throws -> ChainHistory

    /// Whether a logged transaction was mined, and has succeeded.
    ///
    /// Throws a failure with `lacksState` if the node's history doesn't reach back far enough to tell.
    func hasPaid(_ transaction: LoggedTransaction, in scope: ChainScope) async throws -> Bool
}

extension ChainReader.Failure {
    static var behind: Self {
        Self(
            """
            The node hasn't reached the block where the last reconciliation stopped. Wait for it to sync, or use \
            another node.
            """)
    }
}

extension ChainScope {
    /// After so many calls in a row without a response, the node counts as down.
    private static let mostFailures = 16
    /// No backend that merely lags lacks a block that is this much older than one that the node has.
    private static let longestLag: Int64 = 64

    /// An unreadable response may have been saved, so this discards the slices after one.
    func failure(_ error: any Error) -> ChainReader.Failure {
        if let failure = error as? ChainReader.Failure { return failure }
        slices.discard()
        return .unreadable
    }

    /// Reads each element, so that one's failure hides no other. Throws only if the node as a whole is failing.
    func attempts<Element: Sendable, Value: Sendable>(
        _ step: String, _ elements: [Element], width: Int = SavedSlices.width,
        _ read: @escaping @Sendable (Element) async throws -> Value
    ) async throws -> [Result<Value, ChainReader.Failure>] {
        let failuresInRow = Atomic(0)
        return try await slices.map(step, elements, width: width) { element -> Result<Value, ChainReader.Failure> in
            do {
                let value = try await read(element)
                failuresInRow.store(0, ordering: .relaxed)
                return .success(value)
            } catch {
                let cause = failure(error)
                if cause.isRateLimit { throw cause }
                if cause.isRefusal { return .failure(cause) }
                guard failuresInRow.add(1, ordering: .relaxed).newValue < Self.mostFailures else { throw cause }
                return .failure(cause)
            }
        }
    }

    /// The ends of the period, for a chain whose blocks are numbered without gaps.
    ///
    /// If the node has pruned the block of a stated start, the history opens before its first block.
    func emptyHistory(block: (Int64) async throws -> BlockMark) async throws -> ChainHistory {
        var last = finalized
        if let until {
            let found = try await lastBlock(before: until, block)
            guard !found.isPruned else { throw ChainReader.Failure.lacksHistory("the blocks of this period") }
            last = found.block
        }
        var (before, isPruned) = (last, false)
        switch start {
        case .after(let state):
            guard state.block.number <= last.number else { throw ChainReader.Failure.behind }
        case .block(let first):
            let number = max(0, first - 1)
            if first <= last.number {
                before = try await Self.unlessPruned(number, block) ?? BlockMark(number: number, time: 0)
            }
        case .time(let time):
            let found = try await lastBlock(before: time - time % 1000, block)
            if found.block.number < last.number { (before, isPruned) = (found.block, found.isPruned) }
        }
        var history = ChainHistory(opening: earlier ?? known.opening(at: before), closing: known.closing(at: last))
        for holding in isPruned ? holdings : [] { history.gaps.lost[holding] = before }
        return history
    }

    private static func unlessPruned(
        _ number: Int64, _ block: (Int64) async throws -> BlockMark
    ) async throws -> BlockMark? {
        do {
            return try await block(number)
        } catch let failure as ChainReader.Failure where failure.lacksState {
            return nil
        }
    }

    /// It steps back from the end, so that it asks for no block that is much older than it needs.
    private func lastBlock(
        before time: Int64, _ block: (Int64) async throws -> BlockMark
    ) async throws -> (block: BlockMark, isPruned: Bool) {
        let prunedTime = Int64.min
        func mark(_ number: Int64) async throws -> BlockMark {
            try await Self.unlessPruned(number, block) ?? BlockMark(number: number, time: prunedTime)
        }
        var (early, late, step) = (finalized, finalized, Int64(1))
        while early.time >= time, early.number > 0 {
            late = early
            early = try await mark(max(0, early.number - step))
            step *= 2
        }
        while late.number - early.number > 1 {
            let middle = try await mark((early.number + late.number) / 2)
            if middle.time < time { early = middle } else { late = middle }
        }
        guard early.time == prunedTime else { return (early, false) }
        if early.number > Self.longestLag, try await mark(early.number - Self.longestLag).time != prunedTime {
            throw ChainReader.Failure.lacks("block \(early.number)")
        }
        return (BlockMark(number: early.number, time: late.time), true)
    }
}

extension ChainHistory {
    /// Records that the node has pruned its history through this block.
    mutating func giveUp(through block: BlockMark, in scope: ChainScope) {
        for holding in scope.holdings where (gaps.lost[holding]?.number ?? .min) < block.number {
            let position = opening.position(of: holding)
            // On Solana, a period that starts at a time has no slot of its own.
            let isEarlier = position.number > 0 ? position.number < block.number : position.time <= block.time
            if isEarlier { gaps.lost[holding] = block }
        }
    }

    /// Finds where the node's history begins, and gives up the blocks before that.
    ///
    /// A node that lacks even the last block keeps no history at all. That is an error, so that no hour is given up.
    /// - Returns: the block after which the node can be read.
    mutating func giveUpPrunedBlocks(
        after first: Int64, in scope: ChainScope, block: (Int64) async throws -> BlockMark,
        has: (Int64) async throws -> Bool
    ) async throws -> Int64 {
        var (early, late) = (first + 1, closing.block.number)
        guard early <= late, try await !has(early) else { return first }
        guard early < late, try await has(late) else {
            throw ChainReader.Failure.lacks("the transactions and receipts of block \(late)")
        }
        while late - early > 1 {
            let middle = (early + late) / 2
            if try await has(middle) { late = middle } else { early = middle }
        }
        let time = try await block(late).time
        giveUp(through: BlockMark(number: early, time: time), in: scope)
        return early
    }
}

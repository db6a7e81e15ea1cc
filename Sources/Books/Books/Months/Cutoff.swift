// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Intent

/// One end of a period. It lies between two blocks.
enum Boundary: Sendable {
    /// Just before the first block with this time or a later one.
    case time(Int64)
    /// Just before this block.
    case block(Int64)

    /// How far a block is from it: negative for an earlier one, and otherwise at least zero.
    func offset(of block: BlockMark) -> Int64 {
        switch self {
        case .time(let time): block.time - time
        case .block(let number): block.number - number
        }
    }

    func isAfter(_ block: BlockMark) -> Bool { offset(of: block) < 0 }
}

/// Works out a holding at the end of a period, from what runs have read nearby and the transactions in between.
///
/// The result depends only on the boundary, so a month opens with the figures with which the one before it closed.
struct Cutoff {
    enum Outcome: Equatable {
        case exact(Figures)
        /// Coins arrived near the boundary in no transaction that is listed, so they may belong to the other side.
        case undated(Figures)
        /// The readings and the transactions don't add up, and either side may have lost money.
        case unknown
    }

    private let holding: Holding
    private let boundary: Boundary
    private let late: SavedRuns.Reading
    private let before: [Execution]
    /// What the later reading leaves if no unlisted coins have arrived since the boundary; nil if it contradicts the
    /// transactions.
    private let highest: Figures?

    /// - Parameters:
    ///   - late: a reading after the boundary.
    ///   - executions: all those of the holding's address around the boundary, with their times.
    init(of holding: Holding, at boundary: Boundary, late: SavedRuns.Reading, executions: [Execution]) {
        func isBefore(_ each: Execution) -> Bool {
            boundary.isAfter(BlockMark(number: each.block, time: each.time ?? .max))
        }
        self.holding = holding
        self.boundary = boundary
        self.late = late
        before = executions.filter(isBefore)
        let after = executions.filter { !isBefore($0) && $0.block <= late.block.number }
        let undone = Turnover(of: holding, in: after)
        var figures = late.figures
        figures.balance = (late.figures.balance + undone.outgoing).reduced(by: undone.incoming)
        figures.nonce = late.figures.nonce.map { $0 - Self.nonces(of: holding, in: after) }
        highest = late.figures.balance + undone.outgoing >= undone.incoming ? figures : nil
    }

    private static func nonces(of holding: Holding, in executions: [Execution]) -> Int64 {
        Int64(executions.count { $0.signer == holding.address && $0.nonce != nil })
    }

    /// For a holding that a run before the boundary has read too. Unlisted coins count on the side where the two
    /// readings leave them more time to arrive.
    func outcome(since early: SavedRuns.Reading) -> Outcome {
        guard var figures = highest else { return .unknown }
        let between = before.filter { $0.block > early.block.number }
        let done = Turnover(of: holding, in: between)
        let (credit, debit) = (early.figures.balance + done.incoming, figures.balance + done.outgoing)
        let nonce = early.figures.nonce.map { $0 + Self.nonces(of: holding, in: between) }
        guard nonce == figures.nonce, credit <= debit else { return .unknown }
        figures.isPlain = figures.isPlain && early.figures.isPlain
        if credit == debit { return .exact(figures) }
        guard holding.asset == Flow.coin else { return .unknown }
        if -boundary.offset(of: early.block) < boundary.offset(of: late.block) {
            figures.balance = credit.reduced(by: done.outgoing)
        }
        return .undated(figures)
    }

    /// For a holding on an EVM chain that was first read after the boundary. Its coins are known only if the
    /// transactions have all its nonces, because any other could have taken some.
    ///
    /// - Parameter wasFunded: whether the log has a payment of coins to it from before the boundary. Otherwise, its
    ///   unlisted coins count as received after the boundary, so that they show as income, not as an opening balance.
    func outcomeOfNewHolding(wasFunded: Bool) -> Outcome {
        guard var figures = highest else { return .unknown }
        guard holding.asset == Flow.coin else { return .exact(figures) }
        guard figures.nonce == Self.nonces(of: holding, in: before) else { return .unknown }
        let done = Turnover(of: holding, in: before)
        let lowest = done.incoming.reduced(by: done.outgoing)
        guard lowest <= figures.balance else { return .unknown }
        if lowest == figures.balance { return .exact(figures) }
        if !wasFunded { figures.balance = lowest }
        return .undated(figures)
    }
}

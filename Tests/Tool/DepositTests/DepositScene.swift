// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import DepositBook
import Intent

/// A holding with a minimum of 10, for tests of single decisions.
struct DepositScene {
    var chain = HoldingChain()
    var journal = HoldingJournal()
    var terms = BookTerms(minimum: Amount(10), since: 0)
    /// What the node leaves out of its history.
    var omitted: [HoldingTransfer] = []
    var pruned: Int64 = -1
    var blocksInPage: Int64 = 2
    /// How many pages the last explanation has asked for.
    private(set) var pages = 0

    /// Each listed deposit's amount and state, oldest first.
    var listed: [String] { journal.listed.map { "\($0.amount) \($0.state.rawValue)" } }
    var sweepable: Sweepable { journal.book.sweepable(sweeps: chain.sweeps, terms: terms) }
    var agrees: Bool { journal.book.agrees(with: chain.balance, sweeps: chain.sweeps, terms: terms) }

    func begin(round: [HoldingTransfer] = [], _ depth: Explanation.Depth = .usual) -> Explanation {
        Explanation(
            of: journal.book, balance: chain.balance, round: round, sweeps: chain.sweeps, terms: terms, depth: depth)
    }

    @discardableResult
    mutating func finish(_ begun: Explanation) -> BookChanges {
        var explanation = begun
        let events = chain.events.filter { !omitted.contains($0) }
        pages = 0
        while explanation.step != .finished {
            if case .history = explanation.step { pages += 1 }
            explanation.serve(from: events, blocks: blocksInPage, prunedThrough: pruned)
        }
        return journal.apply(explanation, now: 0)
    }

    @discardableResult
    mutating func explain(round: [HoldingTransfer] = [], _ depth: Explanation.Depth = .usual) -> BookChanges {
        finish(begin(round: round, depth))
    }

    /// Mines a deposit, which a round books.
    @discardableResult
    mutating func receive(_ amount: Int, then request: BookedDeposit.Request? = nil) -> DepositID {
        let mined = chain.mine(amount)
        explain(round: mined)
        if let request { journal.request(request, mined[0].id) }
        return mined[0].id
    }

    /// The operator accepts what the last explanation has left.
    mutating func accept() {
        journal.change { $0.acceptRemainder(now: 0) }
        explain()
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Intent
import NodeAccess

/// The balances of one Solana account through a period. It has no I/O.
///
/// Nodes keep no old balances, but each transaction tells those before and after it. Each must begin where the one
/// before it ended. Otherwise the node has left some out, whether they sum to a gain or to a loss.
struct SolanaLine: Sendable {
    /// The balance around a transaction. Both are equal for a balance that was only read.
    struct Step: Sendable {
        let slot: Int64
        let before: Amount
        let after: Amount
    }

    let key: String
    let holding: Holding
    /// The slot after which its books continue.
    let position: Int64
    /// The saved balance, or else the account's last transaction before the period.
    var start: Step?
    /// The oldest first.
    var steps: [Step] = []
    /// The account's first transaction after the period, or else its present balance.
    var end: Step?
    /// Why it may lack transactions, as far as the calls have shown.
    var failure: ChainReader.Failure?

    /// Adds its balances, and its gap if it has one.
    ///
    /// - Parameter missing: the slots whose blocks the node doesn't have. The caller gives those up.
    func add(to history: inout ChainHistory, missing: [ClosedRange<Int64>]) {
        let holes = missing.filter { $0.upperBound > position }
        history.closing.balances[holding] = end?.before
        if let cause = failure ?? unexplainedBreak(besides: holes) {
            history.gaps.unread[holding] = cause
        } else if history.opening.balances[holding] == nil {
            history.opening.balances[holding] = opening(besides: holes)
        }
    }

    private func unexplainedBreak(besides holes: [ClosedRange<Int64>]) -> ChainReader.Failure? {
        let all = [start].compactMap(\.self) + steps + [end].compactMap(\.self)
        for (earlier, later) in zip(all, all.dropFirst()) where earlier.after != later.before {
            let isInHole = holes.contains { $0.lowerBound <= later.slot && $0.upperBound >= earlier.slot }
            if !isInHole { return .lacks("all transactions of \(key) in slots \(earlier.slot) to \(later.slot)") }
        }
        return nil
    }

    /// nil if missing blocks may have changed it before it was first seen.
    private func opening(besides holes: [ClosedRange<Int64>]) -> Amount? {
        guard let first = steps.first ?? end else { return nil }
        if let start { return start.after == first.before ? first.before : nil }
        return holes.contains { $0.lowerBound <= first.slot } ? nil : first.before
    }
}

extension SolanaLine.Step {
    init(slot: Int64, balance: Amount) { self.init(slot: slot, before: balance, after: balance) }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming

/// A transaction that the quorum has signed for a holding's address, other than a sweep of credited deposits.
///
/// If it takes as much as a deposit has brought, the balance shows neither. So the node is asked for it until the book
/// has it. One on an EVM chain, or with a durable nonce on Solana, can be mined at any time.
package struct OtherTransaction: Sendable {
    /// What a comparison has learned about it.
    package enum Finding: Sendable {
        /// It needs no more attention.
        case ended
        /// It may be mined soon, or the book still lacks it.
        case pending
        /// It has taken nothing, long after its signature.
        case missing
    }

    /// In milliseconds. For this long after its signature, it keeps its address from being swept.
    static let usualLifetime = BalanceCycle.day

    package let holding: TokenHolding
    /// The bytes of its ID.
    package let id: [UInt8]
    /// In milliseconds since 1970.
    package let signedAt: Int64
    /// Whether it can move no other token.
    package var isPlainTransfer = false
    /// When it was last found missing.
    package var missingAt: Int64?

    package init(holding: TokenHolding, id: [UInt8], signedAt: Int64) {
        self.holding = holding
        self.id = id
        self.signedAt = signedAt
    }

    /// Whether a comparison asks the node for it. Most missing ones are never mined, so their pauses grow.
    package func isDue(at time: Int64) -> Bool {
        guard let missingAt else { return true }
        return time >= missingAt + max(BalanceCycle.day, (missingAt - signedAt) / 4)
    }

    /// - Parameters:
    ///   - outflow: what the node shows of it.
    ///   - time: that of a final block which the node had by then.
    package func finding(
        of outflow: HoldingTransfer?, in book: HoldingBook, under terms: BookTerms, by time: Int64
    ) -> Finding {
        guard let outflow else { return time > signedAt + Self.usualLifetime ? .missing : .pending }
        return terms.mayHideDeposit(outflow) && book.lacks(outflow: outflow) ? .pending : .ended
    }
}

extension BookTerms {
    /// A deposit that came and went before `since` is never offered.
    package func mayHideDeposit(_ outflow: HoldingTransfer) -> Bool { (outflow.time ?? since) >= since }
}

extension HoldingBook {
    /// Whether this outflow needs an explanation, even if the balance is the book's.
    package func lacks(outflow: HoldingTransfer) -> Bool {
        outflow.block > status.verifiedBlock || lacks([LoggedSweep(outflow)])
    }

    /// Whether it's from before all of the book's money, so that the book can't tell whether it has seen it. What an
    /// operator has accepted stays accepted.
    package func hasPassed(_ outflow: HoldingTransfer) -> Bool {
        let isListed = status.outflows.contains { $0.transaction == outflow.transaction }
        return !isListed && outflow.block <= status.origin && outflow.block > status.acceptedAt
    }

    /// Makes the next explanation reach back to an outflow that the book has passed, and to the deposits that it took.
    package mutating func reopen(for outflow: HoldingTransfer, now: Int64) {
        guard hasPassed(outflow) else { return }
        let block = outflow.block
        if status.outflows.count >= Self.mostOutflows {
            let dropped = status.outflows.removeFirst()
            status.origin = max(status.origin, dropped.block)
        }
        status.outflows.append(Outflow(transaction: outflow.transaction, block: block, amount: outflow.amount))
        status.outflows.sort { $0.block < $1.block }
        let noticed = status.noticed ?? block...block
        status.noticed = min(block, noticed.lowerBound)...noticed.upperBound
        requestCheck(now: now)
    }
}

extension LoggedSweep {
    /// For what an ``OtherTransaction`` has taken.
    package init(_ outflow: HoldingTransfer) {
        let outcome = Outcome.mined(transaction: outflow.transaction, block: outflow.block)
        self.init(paymentID: nil, amount: outflow.amount, outcome: outcome)
    }
}

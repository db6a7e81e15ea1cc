// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming

/// A transaction that the quorum has signed for a holding's address, other than a sweep.
///
/// If it takes as much as a deposit has brought, the balance shows neither. So the node is asked for it at each
/// comparison, until the book has it or its time is over.
package struct OtherTransaction: Sendable {
    /// In milliseconds. One on Tron can't be mined later, and one on Solana usually expires within minutes.
    package static let lifetime = BalanceCycle.day

    package let holding: TokenHolding
    /// The bytes of its ID.
    package let id: [UInt8]
    /// In milliseconds since 1970.
    package let signedAt: Int64

    package init(holding: TokenHolding, id: [UInt8], signedAt: Int64) {
        self.holding = holding
        self.id = id
        self.signedAt = signedAt
    }

    /// Whether it needs no more attention.
    ///
    /// - Parameters:
    ///   - outflow: what the node shows of it.
    ///   - time: that of a final block which the node had by then.
    package func hasEnded(as outflow: HoldingTransfer?, in book: HoldingBook, by time: Int64) -> Bool {
        guard let outflow else { return time > signedAt + Self.lifetime }
        return !book.lacks(outflow: outflow)
    }
}

extension HoldingBook {
    /// Whether this outflow needs an explanation, even if the balance is the book's.
    package func lacks(outflow: HoldingTransfer) -> Bool {
        outflow.block > status.verifiedBlock || lacks([LoggedSweep(outflow)])
    }
}

extension LoggedSweep {
    /// For what an ``OtherTransaction`` has taken.
    package init(_ outflow: HoldingTransfer) {
        let outcome = Outcome.mined(transaction: outflow.transaction, block: outflow.block)
        self.init(paymentID: nil, amount: outflow.amount, outcome: outcome)
    }
}

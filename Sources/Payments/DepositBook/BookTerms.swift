// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent

/// The settings by which one token's deposits are booked.
package struct BookTerms: Equatable, Sendable {
    /// A smaller deposit is dust.
    package let minimum: Amount
    /// Earlier deposits start as held. In milliseconds since 1970.
    package let since: Int64

    package init(minimum: Amount, since: Int64) {
        self.minimum = minimum
        self.since = since
    }
}

/// A payment from a holding that the journal or the audit log has, unless it has finally moved nothing.
package struct LoggedSweep: Equatable, Sendable {
    /// What the chain has decided.
    package enum Outcome: Equatable, Sendable {
        /// It may still be mined, or may be mined already. These transactions are signed so far.
        case open(transactions: [[UInt8]])
        /// It has succeeded in a final block.
        case mined(transaction: [UInt8], block: Int64)
        /// It can no longer be mined, but the node has pruned the blocks that would show whether it was. The book
        /// assumes that it was, right after the block at which its balance was read.
        case unknown(transactions: [[UInt8]], after: Int64)
    }

    /// nil unless it's a sweep of credited deposits.
    package let paymentID: String?
    package let amount: Amount
    package let outcome: Outcome

    package init(paymentID: String?, amount: Amount, outcome: Outcome) {
        self.paymentID = paymentID
        self.amount = amount
        self.outcome = outcome
    }

    var isOpen: Bool {
        if case .open = outcome { true } else { false }
    }

    var transactions: [[UInt8]] {
        switch outcome {
        case .open(let transactions), .unknown(let transactions, _): transactions
        case .mined(let transaction, _): [transaction]
        }
    }

    /// nil while it is open.
    var outflow: Outflow? {
        switch outcome {
        case .open: nil
        case .mined(let transaction, let block): Outflow(transaction: transaction, block: block, amount: amount)
        case .unknown(let transactions, let block):
            transactions.first.map { Outflow(transaction: $0, block: block + 1, amount: amount) }
        }
    }
}

/// What one transaction took from a holding.
struct Outflow: Equatable, Sendable {
    let transaction: [UInt8]
    let block: Int64
    let amount: Amount
}

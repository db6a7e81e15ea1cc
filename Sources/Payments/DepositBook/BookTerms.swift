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
    }

    /// nil for a transaction that was signed without one.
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
        case .open(let transactions): transactions
        case .mined(let transaction, _): [transaction]
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
package import TextFormats

/// What clients are told about a mined transaction. No decision depends on it, so a node that doesn't report a
/// detail holds up nothing.
package struct ReceiptDetails: Equatable, Sendable {
    /// In the coin's smallest unit.
    package var fee: Amount?
    package var blockTime: Moment?
    /// What a token has kept as a transfer fee, in its smallest unit.
    package private(set) var withheld: Amount?

    package init(fee: Amount? = nil, blockTime: Moment? = nil, withheld: Amount? = nil) {
        self.fee = fee
        self.blockTime = blockTime
        self.withheld = withheld
    }

    /// - Parameter received: the amounts of the token's `Transfer` events from the payer to the recipient.
    mutating func compare(sent: Amount, received: [Amount]) {
        let sum = received.reduce(.zero, +)
        withheld = sum != .zero && sum < sent ? sent.reduced(by: sum) : nil
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats

/// What clients are told about a mined transaction. No decision depends on it, so a node that doesn't report a
/// detail holds up nothing.
struct ReceiptDetails: Equatable, Sendable {
    /// In the coin's smallest unit.
    var fee: Amount?
    var blockTime: Moment?
    /// What a token has kept as a transfer fee, in its smallest unit.
    private(set) var withheld: Amount?

    init(fee: Amount? = nil, blockTime: Moment? = nil) {
        self.fee = fee
        self.blockTime = blockTime
    }

    /// - Parameter received: the amounts of the token's `Transfer` events from the payer to the recipient.
    mutating func compare(sent: Amount, received: [Amount]) {
        let sum = received.reduce(.zero, +)
        withheld = sum != .zero && sum < sent ? sent.reduced(by: sum) : nil
    }
}

extension ReceiptDetails: JSONColumn {
    init(_ fields: JSONBody) throws {
        fee = try fields["fee"]?.amount()
        blockTime = try fields["time_ms"].map { Moment(milliseconds: try $0.count()) }
        withheld = try fields["withheld"]?.amount()
    }

    var json: JSONValue {
        .fields([
            "fee": fee.map { .string("\($0)") }, "time_ms": blockTime.map { .number($0.milliseconds) },
            "withheld": withheld.map { .string("\($0)") },
        ])
    }
}

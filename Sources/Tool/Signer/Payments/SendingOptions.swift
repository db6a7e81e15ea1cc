// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Synchronization

/// How the signer sends transactions, and looks after them.
package struct SendingOptions: Sendable {
    /// The folder of the journal; nil keeps it in memory.
    package var state: String?
    /// Whether the prices of a transaction that is not mined are raised.
    package var bumps = false
    package var resendAfter = Duration.seconds(10)
    package var bumpAfter = Duration.seconds(60)
    package var stuckAfter = Duration.seconds(600)
    /// How many blocks make a transaction final, its own included.
    package var confirmations: Int64 = 12
    /// nil if the signer carries on the journal's open payments from its start.
    package var gate: SendingGate?

    package init() {}

    /// Whether it may sign and send what no call has just asked for.
    var carriesOn: Bool { gate?.isOpen ?? true }
}

/// Keeps a signer inside a command from carrying on earlier payments, until a person has agreed to pay.
package final class SendingGate: Sendable {
    private let opened = Atomic(false)

    package init() {}

    var isOpen: Bool { opened.load(ordering: .acquiring) }

    func open() { opened.store(true, ordering: .releasing) }
}

/// The value of `--max-fee`.
package struct FeeCap: Sendable {
    package static let rule = "must be an amount such as \"0.02 ETH\", or digits in wei"
    /// Of the coin of every EVM chain.
    private static let decimals = 18

    /// As it was written. Only the enclave knows the symbol of the chain's coin.
    let text: String
    let wei: Amount

    /// nil if the text breaks ``rule``.
    package init?(_ text: String) {
        let words = text.split(separator: " ")
        guard let number = words.first, words.count <= 2,
            let wei = Amount(String(number), decimals: words.count == 2 ? Self.decimals : 0)
        else { return nil }
        self.text = text
        self.wei = wei
    }
}

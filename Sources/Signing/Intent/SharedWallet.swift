// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A wallet whose coins several keys hold together. A rule's `descriptor` names it.
package struct SharedWallet: Sendable {
    /// An address, and where a transaction claims that a wallet has it.
    package struct Place: Hashable, Sendable {
        package let address: Address
        package let branch: UInt32
        package let index: UInt32

        package init(_ address: Address, branch: UInt32, index: UInt32) {
            self.address = address
            self.branch = branch
            self.index = index
        }
    }

    /// What a transaction spends of such a wallet. Only the wallet can confirm the places.
    package struct Spending: Sendable {
        package let inputs: [Place]
        /// The sum of the inputs.
        package let amount: Amount
        /// The outputs that claim to be change. Until that is confirmed, they are payments.
        package let change: [Place]

        package init(inputs: [Place], amount: Amount, change: [Place]) {
            self.inputs = inputs
            self.amount = amount
            self.change = change
        }
    }

    /// The descriptor, with its checksum.
    package let text: String
    package let threshold: Int
    package let keyCount: Int
    /// Whether the wallet has the address at this place. It derives every key.
    package let has: @Sendable (Place) -> Bool

    package init(text: String, threshold: Int, keyCount: Int, has: @escaping @Sendable (Place) -> Bool) {
        self.text = text
        self.threshold = threshold
        self.keyCount = keyCount
        self.has = has
    }
}

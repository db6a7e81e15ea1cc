// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A chain on which a wallet has addresses: a row of ``Network/all``.
package struct Network: Sendable {
    /// The path of the first address in the usual wallet apps.
    package enum FirstPath: Sendable {
        /// `m/purpose'/coin type'/0'/0/0`.
        case addresses(purpose: UInt32)
        /// `m/44'/coin type'`, and this number of steps `0'`.
        case hardened(zeros: Int)
    }

    /// The value of `chain` in requests and rules. Approvals cover it, so it never changes.
    package let name: String
    package let family: Family
    /// The number of SLIP-44. Only keys with it sign for this network.
    package let coinType: UInt32
    package let firstPath: FirstPath
    package let coin: Coin
    /// A digest could hide anything. Only the networks that were released with it have it.
    package let signs: [SigningKind]
    /// The other chains that have the same keys. A signature does not say for which of them it is.
    package var relatives: String?

    /// The name for a person who decides about signatures.
    package var shown: String {
        guard let relatives else { return name }
        return "\(name); the same key signs for \(relatives)"
    }
}

extension Network: Equatable {
    /// Compares the names.
    package static func == (one: Network, other: Network) -> Bool { one.name == other.name }
}

/// A network's own money.
package struct Coin: Hashable, Sendable {
    package let symbol: String
    /// How many digits of the smallest unit follow the point.
    package let decimals: Int

    package init(_ symbol: String, decimals: Int) {
        self.symbol = symbol
        self.decimals = decimals
    }
}

/// What a key can sign. The raw value is the field of `POST /sign` that holds it.
package enum SigningKind: String, CaseIterable, Sendable {
    case transaction, message
    case typedData = "typed_data"
    case digest
    /// Lets other code act as the account (EIP-7702).
    case authorization
}

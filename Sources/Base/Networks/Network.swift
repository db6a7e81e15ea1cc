// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A chain on which a wallet has addresses: a row of ``Network/rows``.
package struct Network: Hashable, Sendable {
    /// The path of the first address in the usual wallet apps.
    package enum FirstPath: Sendable {
        /// `m/purpose'/coin type'/0'/0/0`.
        case addresses(purpose: UInt32)
        /// `m/44'/coin type'`, and this number of steps `0'`.
        case hardened(zeros: Int)
    }

    /// The facts of one network.
    final class Row: Sendable {
        let name: String
        let family: Family
        let coinType: UInt32
        let firstPath: FirstPath
        let coin: Coin
        let signs: [SigningKind]
        let relatives: String?

        init(
            name: String, family: Family, coinType: UInt32, firstPath: FirstPath, coin: Coin, signs: [SigningKind],
            relatives: String? = nil
        ) {
            self.name = name
            self.family = family
            self.coinType = coinType
            self.firstPath = firstPath
            self.coin = coin
            self.signs = signs
            self.relatives = relatives
        }
    }

    /// The index of its row. Every step of a signature copies the network, so it is only this number.
    let place: Int
    private var row: Row { Self.rows[place] }

    /// The value of `chain` in requests and rules. Approvals cover it, so it never changes.
    package var name: String { row.name }
    package var family: Family { row.family }
    /// The number of SLIP-44. Only keys with it sign for this network.
    package var coinType: UInt32 { row.coinType }
    package var firstPath: FirstPath { row.firstPath }
    package var coin: Coin { row.coin }
    /// A digest could hide anything. Only the networks that were released with it have it.
    package var signs: [SigningKind] { row.signs }
    /// The other chains that have the same keys. A signature does not say for which of them it is.
    package var relatives: String? { row.relatives }

    /// The name for a person who decides about signatures.
    package var shown: String {
        guard let relatives else { return name }
        return "\(name); the same key signs for \(relatives)"
    }
}

extension Network: CustomStringConvertible {
    package var description: String { name }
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

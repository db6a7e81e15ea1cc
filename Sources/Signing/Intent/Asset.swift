// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// What is paid.
package enum Asset: Hashable, Sendable {
    /// The network's own money.
    case coin
    /// - Parameters:
    ///   - contract: nil if the transaction does not name the token.
    ///   - decimals: nil unless the network checks them.
    case token(contract: Address?, decimals: Int?)

    /// nil for the coin, and for a token that is not named.
    package var contract: Address? {
        if case .token(let contract, _) = self { contract } else { nil }
    }
}

/// An amount of an asset, in its smallest unit.
package struct Money: Sendable {
    package let amount: Amount
    package let asset: Asset

    package init(_ amount: Amount, _ asset: Asset) {
        self.amount = amount
        self.asset = asset
    }

    /// Whether an allowance never runs out. No token has 2^120 units, and some take 2^96 - 1 to mean no limit.
    package var isUnlimited: Bool {
        asset != .coin && (amount.bitCount > 120 || amount.bytes == Array(repeating: 0xFF, count: 12))
    }
}

/// The three methods of ERC-20 that move or release tokens, by their signatures.
package enum TokenMethod: String, CaseIterable, Sendable {
    case transfer = "transfer(address,uint256)"
    case approve = "approve(address,uint256)"
    case transferFrom = "transferFrom(address,address,uint256)"
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Networks

/// What is paid.
package enum Asset: Hashable, Sendable {
    /// The network's own money.
    case coin
    /// - Parameters:
    ///   - contract: nil if the transaction does not name the token.
    ///   - decimals: nil unless the network checks them.
    case token(contract: Address?, decimals: Int?)
}

/// An amount of an asset, in its smallest unit.
package struct Money: Sendable {
    package let amount: Amount
    package let asset: Asset

    package init(_ amount: Amount, _ asset: Asset) {
        self.amount = amount
        self.asset = asset
    }

    /// In words, exactly.
    package func text(on network: Network, chainID: Amount?) -> String {
        switch asset {
        case .coin:
            let number = amount.text(decimals: network.coin.decimals)
            guard let chainID else { return "\(number) \(network.coin.symbol)" }
            return "\(number) \(chainID == Amount(1) ? network.coin.symbol : "of the chain's coin") (\(amount) wei)"
        case .token(let contract, let decimals):
            let token = contract.map { "the token \($0)" } ?? "an unnamed token"
            if let decimals { return "\(amount.text(decimals: decimals)) of \(token)" }
            let mark = amount.bitCount >= 256 ? "UNLIMITED: " : ""
            return "\(mark)\(amount) of the smallest unit of \(token)"
        }
    }
}

/// The three methods of ERC-20 that move or release tokens, by their signatures.
package enum TokenMethod: String, CaseIterable, Sendable {
    case transfer = "transfer(address,uint256)"
    case approve = "approve(address,uint256)"
    case transferFrom = "transferFrom(address,address,uint256)"
}

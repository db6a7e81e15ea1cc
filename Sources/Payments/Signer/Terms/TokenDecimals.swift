// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import NodeAccess
import PaymentEngine
import SignerAPI
import Synchronization
import TextFormats

/// Confirms the decimals in the rules with the chain. With wrong ones, a payment moves a trillion times too much or
/// too little, and is still reported as mined.
final class TokenDecimals: Sendable {
    /// Of `decimals()`.
    private static let selector: [UInt8] = [0x31, 0x3C, 0xE5, 0x67]

    /// A token that reports none is asked again, because a node that is behind gives the same response.
    private let reported = Mutex<[[UInt8]: Int]>([:])

    /// Compares the written amount with the units that would move. That also catches a waiting payment whose units
    /// were computed before the rules were corrected.
    static func require(_ summary: PaymentSummary, toBe units: Amount, decimals: Int) throws(RequestError) {
        guard let (quantity, symbol) = summary.money, Amount(quantity, decimals: decimals) != units else { return }
        throw RequestError(
            .outOfRange, field: "amount",
            message:
                "The \(symbol) contract reports \(decimals) decimals, unlike the rules, so this payment would move "
                + "\(units.text(decimals: decimals).withThousands) \(symbol).",
            hint: #"ask the members to check the asset's "contract" and "decimals" in the rules"#)
    }

    /// nil if the token reports none.
    func decimals(of token: [UInt8], at nodes: Nodes, as payer: Payer) async throws(SignerError) -> Int? {
        if let known = reported.withLock({ $0[token] }) { return known }
        let found = try await nodes.withFailover { node throws(SignerError) in try await Self.ask(node, token, payer) }
        reported.withLock { $0[token] = found }
        return found
    }

    private static func ask(_ node: Node, _ token: [UInt8], _ payer: Payer) async throws(SignerError) -> Int? {
        let number: Amount?
        switch payer.network.family {
        case .solana:
            return try await node.accounts([token]).accounts[0]?.decimals
        case .tron:
            number = try await node.call(token, data: selector, from: payer.address.bytes).number
        default:
            number = try await node.number(calling: token, data: selector, from: payer.address.bytes, at: .latest)
        }
        // The standard's type is uint8, so a greater number is not a count of decimals.
        return number.flatMap { $0.bitCount <= 8 ? Int($0.low) : nil }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditReader
package import Intent
package import SignedOperations
import TextFormats

/// The sums of signed movements, for each chain and asset.
package struct MovementTotals: Sendable {
    private struct Key: Hashable {
        let total: ActionKind.Total
        let chain: String
        let chainID: String?
        let asset: String?
    }

    private var sums: [Key: (amount: Amount, namedBy: Movement)] = [:]

    package init() {}

    /// Counts a movement. Change, and actions without an amount, do not count.
    package mutating func add(_ movement: Movement) {
        guard let total = movement.action.total, let amount = movement.amount, amount != .zero else { return }
        let key = Key(total: total, chain: movement.payer.chain, chainID: movement.payer.chainID, asset: movement.asset)
        var sum = sums[key] ?? (.zero, movement)
        sum.amount = sum.amount + amount
        // The newest entry that has a symbol names the asset.
        if movement.symbol != nil { sum.namedBy = movement }
        sums[key] = sum
    }

    /// One line for each sum.
    package var rows: [Statement] {
        let rows = sums.map { key, sum -> Statement in
            var movement = sum.namedBy
            movement.units = sum.amount.description
            return (key.total.rawValue, "\(movement.money?.asMoney ?? "") on \(movement.payer.chainWords)")
        }
        return rows.sorted { ($1.label, $0.text) < ($0.label, $1.text) }
    }
}

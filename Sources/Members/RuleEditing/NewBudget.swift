// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// An entry of `budgets` that a command is about to write.
struct NewBudget {
    let name: String
    let symbol: String
    /// With its symbol.
    let limit: String
    var window = DailyRules.window
    var countsOnlyFees = false

    var json: JSONValue {
        .fields([
            "name": .string(name), "limit": .string(limit), "window": .string(window),
            "only_fees": countsOnlyFees ? .bool(true) : nil,
        ])
    }
}

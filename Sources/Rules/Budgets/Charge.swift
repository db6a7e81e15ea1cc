// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
package import TextFormats

/// An amount that counts against a budget: in an entry of the audit log, a grant or a handover.
package struct Charge: Equatable, Sendable {
    package let budget: Budget.Identity
    package var amount: WholeUnits
    /// In a grant: when it was signed, in milliseconds since 1970. In a handover: milliseconds until it returns.
    package let time: Int64?

    package init(_ amount: WholeUnits, to budget: Budget.Identity, time: Int64? = nil) {
        self.budget = budget
        self.amount = amount
        self.time = time
    }

    package init(_ node: JSONNode) throws {
        let object = try node.object(["budget", "window_ms", "amount", "symbol", "ms"])
        let window = try object.required("window_ms").milliseconds()
        guard let amount = WholeUnits(try object.required("amount").string()), Budget.Identity.windows.contains(window)
        else { throw node.refusal(.outOfRange, "has an invalid amount or window") }
        let budget = try Budget.Identity(
            name: object.required("budget").string(), symbol: object.required("symbol").string(), window: window)
        self.init(amount, to: budget, time: try object["ms"]?.milliseconds())
    }

    package var json: JSONValue {
        .fields([
            "budget": .string(budget.name), "window_ms": .number(budget.window), "amount": .string(amount.description),
            "symbol": .string(budget.symbol), "ms": time.map { .number($0) },
        ])
    }
}

extension JSONNode {
    /// A time or a duration, small enough that sums of a few do not overflow.
    package func milliseconds() throws -> Int64 { Int64(try number(in: 0...(1 << 53))) }
}

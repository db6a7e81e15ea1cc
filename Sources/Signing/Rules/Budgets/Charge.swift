// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
package import TextFormats

/// An amount that counts against a budget.
package struct Charge: Equatable, Sendable {
    private static let fields = ["budget", "window_ms", "amount", "symbol"]

    package let budget: Budget.Identity
    package let amount: WholeUnits

    package init(_ amount: WholeUnits, to budget: Budget.Identity) {
        self.budget = budget
        self.amount = amount
    }

    /// Reads a charge without a time, as an entry of the audit log has it.
    package init(_ node: JSONNode) throws {
        try self.init(node.object(Self.fields), of: node)
    }

    /// Reads a charge with `ms`, which is required: any default could return the amount too early.
    package static func withTime(_ node: JSONNode) throws -> (charge: Charge, milliseconds: Int64) {
        let object = try node.object(fields + ["ms"])
        return try (Charge(object, of: node), object.required("ms").milliseconds())
    }

    private init(_ object: JSONBody, of node: JSONNode) throws {
        let window = try object.required("window_ms").milliseconds()
        guard let amount = WholeUnits(try object.required("amount").string()), Budget.Identity.windows.contains(window)
        else { throw node.refusal(.outOfRange, "has an invalid amount or window") }
        let budget = try Budget.Identity(
            name: object.required("budget").string(), symbol: object.required("symbol").string(), window: window)
        self.init(amount, to: budget)
    }

    package var json: JSONValue {
        .fields([
            "budget": .string(budget.name), "window_ms": .number(budget.window), "amount": .string(amount.description),
            "symbol": .string(budget.symbol),
        ])
    }

    /// What ``withTime(_:)`` reads.
    package func json(withTime milliseconds: Int64) -> JSONValue { json.adding("ms", .number(milliseconds)) }
}

/// A charge in the terms of a grant: what a lost grant has signed, and when.
package struct SignedCharge: Equatable, Sendable {
    package let charge: Charge
    package let signedAt: Moment

    package init(_ charge: Charge, signedAt: Moment) {
        self.charge = charge
        self.signedAt = signedAt
    }

    init(_ node: JSONNode) throws {
        let (charge, milliseconds) = try Charge.withTime(node)
        self.init(charge, signedAt: Moment(milliseconds: milliseconds))
    }

    var json: JSONValue { charge.json(withTime: signedAt.milliseconds) }
}

extension JSONNode {
    /// A time or a duration, small enough that sums of a few do not overflow.
    package func milliseconds() throws -> Int64 { Int64(try number(in: 0...(1 << 53))) }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Intent
package import Rules
package import TextFormats
package import Wallets

/// A ledger for another run. Its times are durations, which that run counts from their arrival. So amounts return no
/// earlier than they would have, whatever happens to clocks meanwhile.
package struct CarriedCounts: Sendable {
    /// Older operations count again in the other run. It keeps the text small.
    package static let mostOperations = 512

    /// Each with the milliseconds until it returns.
    package var slots: [Charge]
    /// What single operations have in those slots, the oldest first.
    var operations: [(key: [UInt8], charge: Charge)] = []

    package init(slots: [Charge]) {
        self.slots = slots
    }

    /// - Parameter names: of the operations that the other run must not count again, each once.
    package init(_ ledger: Ledger, operations names: [InlineDigest], at now: Int64) {
        slots = ledger.counts.flatMap { budget, count in
            count.slots.filter { $0.returnsAt > now }.map { Charge($0.amount, to: budget, time: $0.returnsAt - now) }
        }
        let all = names.flatMap { name in
            ledger.counted(name, at: now).map {
                (key: name.bytes, charge: Charge($0.amount, to: $0.budget, time: $0.returnsAt - now))
            }
        }
        operations = all.suffix(Self.mostOperations)
    }

    /// The ledger in the other run's time.
    package func ledger(at now: Int64) -> Ledger {
        var ledger = Ledger()
        for slot in slots { ledger.add(slot.amount, to: slot.budget, returningAt: now + (slot.time ?? 0)) }
        for (key, entries) in Dictionary(grouping: operations, by: \.key) {
            let counted = entries.map(\.charge).map {
                Ledger.Counted(
                    budget: $0.budget, amount: $0.amount, returnsAt: now + ($0.time ?? 0), serial: 0,
                    logging: .byOtherRun)
            }
            ledger.remember(counted, of: CountedOperations.Name(key))
        }
        return ledger
    }

    /// The names of its operations, each once for each of its budgets.
    package var operationNames: [InlineDigest] { operations.map { InlineDigest($0.key) } }

    package var slotsJSON: JSONValue { .array(slots.map(\.json)) }

    package var operationsJSON: JSONValue {
        .array(operations.map { .fields(["key": .hex($0.key), "counted": $0.charge.json]) })
    }

    /// Reads the fields `slots` and `operations`.
    package init(_ object: JSONBody) throws {
        slots = try object.required("slots").elements(atMost: 65_536).map(Charge.init)
        operations = try object.required("operations").elements(atMost: Self.mostOperations).map { node in
            let entry = try node.object(["key", "counted"])
            return try (entry.required("key").hex(), Charge(entry.required("counted")))
        }
    }
}

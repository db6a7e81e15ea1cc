// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Intent
package import Rules
package import TextFormats
package import Wallets

/// A charge in a handover or a stored state.
package struct CarriedCharge: Sendable {
    package let charge: Charge
    package let returnsIn: TimeSpan

    package init(_ charge: Charge, returnsIn: TimeSpan) {
        self.charge = charge
        self.returnsIn = returnsIn
    }

    init(_ node: JSONNode) throws {
        let (charge, milliseconds) = try Charge.withTime(node)
        self.init(charge, returnsIn: TimeSpan(milliseconds: milliseconds))
    }

    var json: JSONValue { charge.json(withTime: returnsIn.milliseconds) }

    /// In the time of the run at which it arrives now.
    func counted(from now: Uptime) -> CountedCharge { CountedCharge(charge: charge, returnsAt: now + returnsIn) }
}

/// A ledger for another run. Its times are durations, which that run counts from their arrival. So amounts return no
/// earlier than they would have, whatever happens to clocks meanwhile.
package struct CarriedCounts: Sendable {
    /// Older operations count again in the other run. It keeps the text small.
    package static let mostOperations = 512

    package var slots: [CarriedCharge]
    /// What single operations have in those slots, the oldest first.
    var operations: [(key: [UInt8], charge: CarriedCharge)] = []

    package init(slots: [CarriedCharge]) {
        self.slots = slots
    }

    /// - Parameter names: of the operations that the other run must not count again, each once.
    package init(_ ledger: Ledger, operations names: [InlineDigest], at now: Uptime) {
        slots = ledger.counts.flatMap { budget, count in
            count.slots.filter { $0.returnsAt > now }.map { slot in
                CarriedCharge(Charge(slot.amount, to: budget), returnsIn: slot.returnsAt - now)
            }
        }
        let all = names.flatMap { name in
            ledger.operations.counted(name, at: now).charges.map { counted in
                (key: name.bytes, charge: CarriedCharge(counted.charge, returnsIn: counted.returnsAt - now))
            }
        }
        operations = all.suffix(Self.mostOperations)
    }

    /// The ledger in the other run's time.
    package func ledger(at now: Uptime) -> Ledger {
        var ledger = Ledger()
        for slot in slots { ledger.add(slot.counted(from: now)) }
        for (key, entries) in Dictionary(grouping: operations, by: \.key) {
            ledger.remember(entries.map { $0.charge.counted(from: now) }, of: InlineDigest(key))
        }
        return ledger
    }

    /// Joins each budget's slots in fours. An amount then returns up to four slots later, and never earlier.
    mutating func mergeSlots() {
        slots = Dictionary(grouping: slots, by: \.charge.budget).flatMap { budget, own -> [CarriedCharge] in
            let groups = Dictionary(grouping: own) { $0.returnsIn.milliseconds / (4 * budget.slot) }
            return groups.values.map { group -> CarriedCharge in
                let sum = group.reduce(WholeUnits.zero) { $0 + $1.charge.amount }
                let latest = group.reduce(TimeSpan.zero) { max($0, $1.returnsIn) }
                return CarriedCharge(Charge(sum, to: budget), returnsIn: latest)
            }
        }
    }

    /// The names of its operations, each once for each of its budgets.
    package var operationNames: [InlineDigest] { operations.map { InlineDigest($0.key) } }

    package var slotsJSON: JSONValue { .array(slots.map(\.json)) }

    package var operationsJSON: JSONValue {
        .array(operations.map { .fields(["key": .hex($0.key), "counted": $0.charge.json]) })
    }

    /// Reads the fields `slots` and `operations`.
    package init(_ object: JSONBody) throws {
        slots = try object.required("slots").elements(atMost: 65_536).map(CarriedCharge.init)
        operations = try object.required("operations").elements(atMost: Self.mostOperations).map { node in
            let entry = try node.object(["key", "counted"])
            return try (entry.required("key").hex(), CarriedCharge(entry.required("counted")))
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import EnclaveCore
import Intent
import Protocol
import Rules
import TextFormats

extension TimeSpan {
    /// How long a state stays fresh without a write.
    static let freshState = TimeSpan(milliseconds: Limits.storedStateMilliseconds)
}

/// The small record, which changes often: the age of the state, and the grant with its counts.
struct CountsRecord: Sendable {
    /// A grant without its counts.
    struct StoredGrant: Sendable {
        let terms: RunStatus.Grant
        let endsIn: TimeSpan
    }

    /// When a run with the key last wrote it.
    var time = Moment(milliseconds: 0)
    /// Once set, it stays until the key arrives, whatever the clock says by then.
    private(set) var flaw: StateFlaw?
    var grant: StoredGrant?
    /// Without a grant, they are those of a lost one.
    var counts = CarriedCounts(slots: [])
    /// What the run may have signed beyond the counts.
    var reserve: [Budget.Identity: WholeUnits] = [:]

    var freshUntil: Moment { time + .freshState }

    /// Takes the grant out for good. The counts stay.
    mutating func invalidate(for flaw: StateFlaw) {
        self.flaw = flaw
        grant = nil
    }

    /// All that may be spent. The reserve counts as if it were signed now.
    func ledger(at now: Uptime) -> Ledger {
        var all = counts
        all.slots += reserve.map { budget, amount in
            CarriedCharge(Charge(amount, to: budget), returnsIn: budget.longestSpan)
        }
        return all.ledger(at: now)
    }
}

// MARK: As JSON

extension CountsRecord {
    var text: [UInt8] {
        let grant: JSONValue? = grant.map {
            .fields([
                "id": .hex($0.terms.identifier), "since_ms": .number($0.terms.since),
                "valid_until_ms": .number($0.terms.validUntil), "ends_in_ms": .number($0.endsIn.milliseconds),
            ])
        }
        return JSONValue.fields([
            "time_ms": .number(time.milliseconds), "flaw": flaw.map { .string($0.rawValue) }, "grant": grant,
            "slots": counts.slotsJSON, "operations": counts.operationsJSON,
            "reserve": .array(reserve.map { Charge($1, to: $0).json }),
        ]).compact()
    }

    /// A field that this build does not know could be a limit, so it is refused.
    init(text: [UInt8]) throws {
        let object = try JSONNode(parsing: text).object(["time_ms", "flaw", "grant", "slots", "operations", "reserve"])
        time = Moment(milliseconds: try object.required("time_ms").milliseconds())
        counts = try CarriedCounts(object)
        for charge in try object.required("reserve").elements(atMost: 65_536).map(Charge.init) {
            reserve[charge.budget] = charge.amount
        }
        if let stored = try object["grant"]?.object(["id", "since_ms", "valid_until_ms", "ends_in_ms"]) {
            let terms = try RunStatus.Grant(
                identifier: stored.required("id").hex(count: 32), since: stored.required("since_ms").milliseconds(),
                validUntil: stored.required("valid_until_ms").milliseconds())
            let endsIn = TimeSpan(milliseconds: try stored.required("ends_in_ms").milliseconds())
            grant = StoredGrant(terms: terms, endsIn: endsIn)
        }
        if let name = try object["flaw"]?.string() { invalidate(for: StateFlaw(rawValue: name) ?? .laterFormat) }
    }
}

// MARK: A lower bound

extension CarriedCounts {
    /// Counts that have, at every moment, as much spent as the higher of two. Both tell of the same payments, so their
    /// sum would count those twice.
    static func higher(_ one: CarriedCounts, _ other: CarriedCounts) -> CarriedCounts {
        var slots: [CarriedCharge] = []
        for budget in Set((one.slots + other.slots).map(\.charge.budget)) {
            let (ofOne, ofOther) = (one.amountsByTime(of: budget), other.amountsByTime(of: budget))
            // What is still spent just before a time, from the last one backwards.
            var (sumOfOne, sumOfOther) = (WholeUnits.zero, WholeUnits.zero)
            for time in Set(ofOne.keys).union(ofOther.keys).sorted(by: >) {
                let spentAfter = max(sumOfOne, sumOfOther)
                sumOfOne = sumOfOne + ofOne[time, default: .zero]
                sumOfOther = sumOfOther + ofOther[time, default: .zero]
                let returning = max(sumOfOne, sumOfOther).reduced(by: spentAfter)
                slots.append(CarriedCharge(Charge(returning, to: budget), returnsIn: time))
            }
        }
        return CarriedCounts(slots: slots)
    }

    private func amountsByTime(of budget: Budget.Identity) -> [TimeSpan: WholeUnits] {
        let amounts = slots.filter { $0.charge.budget == budget }.map { ($0.returnsIn, $0.charge.amount) }
        return Dictionary(amounts, uniquingKeysWith: +)
    }
}

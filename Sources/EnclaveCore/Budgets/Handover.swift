// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Rules
import TextFormats
import Wallets

/// A grant on its way to another run. Its times are durations from the moment at which it was dropped. The receiver
/// counts them from its arrival, so amounts return no earlier than they would have.
struct Handover: Sendable {
    /// Older operations count again after a handover. It keeps the message small.
    private static let mostOperations = 512

    /// The receiver's ticket.
    let challenge: [UInt8]
    let floor: RulesFloor
    private let terms: RunStatus.Grant
    private let endsIn: Int64
    private let slots: [Charge]
    private var operations: [(key: [UInt8], charge: Charge)]

    init(_ grant: Grant, floor: RulesFloor, to challenge: [UInt8], at now: Int64) {
        self.challenge = challenge
        self.floor = floor
        terms = grant.terms
        endsIn = max(0, grant.endsAt - now)
        slots = grant.ledger.counts.flatMap { budget, count in
            count.slots.filter { $0.returnsAt > now }.map { Charge($0.amount, to: budget, time: $0.returnsAt - now) }
        }
        operations = grant.ledger.newest(Self.mostOperations, at: now).map { key, counted in
            (key, Charge(counted.amount, to: counted.budget, time: counted.returnsAt - now))
        }
    }

    /// The grant in the receiver's time.
    func grant(at now: Int64) -> Grant {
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
        return Grant(terms: terms, endsAt: now + endsIn, lowestVersion: floor.lowestVersion, ledger: ledger)
    }

    /// Forgets the older half of its operations.
    ///
    /// - Returns: false if it has none.
    mutating func shorten() -> Bool {
        guard !operations.isEmpty else { return false }
        operations = operations.suffix(operations.count / 2)
        return true
    }

    /// What the quorum key signs.
    var text: [UInt8] {
        JSONValue.fields([
            "challenge": .hex(challenge), "grant": .hex(terms.identifier), "since_ms": .number(terms.since),
            "valid_until_ms": .number(terms.validUntil), "ends_in_ms": .number(endsIn),
            "floor_version": .string("\(floor.version)"), "floor_hash": .hex(floor.hash),
            "slots": .array(slots.map(\.json)),
            "operations": .array(operations.map { .fields(["key": .hex($0.key), "counted": $0.charge.json]) }),
        ]).compact()
    }

    /// A field that this build does not know could be a limit, so it is refused.
    init(text: [UInt8]) throws {
        let object = try JSONNode(signed: text).object([
            "challenge", "grant", "since_ms", "valid_until_ms", "ends_in_ms", "floor_version", "floor_hash", "slots",
            "operations",
        ])
        challenge = try object.required("challenge").hex(count: 32)
        floor = try RulesFloor(
            version: object.required("floor_version").amount(bits: 64).low,
            hash: object.required("floor_hash").hex(count: 32))
        terms = try RunStatus.Grant(
            identifier: object.required("grant").hex(count: 32), since: object.required("since_ms").milliseconds(),
            validUntil: object.required("valid_until_ms").milliseconds())
        endsIn = try object.required("ends_in_ms").milliseconds()
        slots = try object.required("slots").elements(atMost: 65_536).map(Charge.init)
        operations = try object.required("operations").elements(atMost: Self.mostOperations).map { node in
            let entry = try node.object(["key", "counted"])
            return try (entry.required("key").hex(), Charge(entry.required("counted")))
        }
    }
}

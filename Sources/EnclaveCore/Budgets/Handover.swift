// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Rules
import TextFormats
import Wallets

/// A grant on its way to another run. Its times are durations from the moment at which it was dropped.
struct Handover: Sendable {
    /// The receiver's ticket.
    let challenge: [UInt8]
    let floor: RulesFloor
    /// What is proven, if the floor is only a higher claim. A server forgets a claim at its next start.
    fileprivate var provenFloor: RulesFloor?
    /// nil if there are none.
    fileprivate var freezes: FreezeLog?
    private let terms: RunStatus.Grant
    private let endsIn: TimeSpan
    private var counts: CarriedCounts

    init(_ grant: Grant, floor: RulesFloor, to challenge: [UInt8], at now: Uptime) {
        self.challenge = challenge
        self.floor = floor
        terms = grant.terms
        endsIn = max(.zero, grant.endsAt - now)
        let newest = grant.ledger.operations.newest(CarriedCounts.mostOperations, at: now)
        counts = CarriedCounts(grant.ledger, operations: newest, at: now)
    }

    init(_ grant: Grant, from holdings: Holdings, to receiver: RunStatus, at now: Uptime) {
        // If the key came without a floor, the holdings still know what is proven.
        let proven = max(RulesFloor(at: holdings.lastActive), RulesFloor(after: holdings.freezes))
        let floor = max(holdings.floor ?? proven, proven, RulesFloor(version: grant.lowestVersion))
        self.init(grant, floor: floor, to: receiver.ticket, at: now)
        if proven.isProven, !floor.isProven { provenFloor = proven }
        if !holdings.freezes.isEmpty { freezes = holdings.freezes }
    }

    /// The grant in the receiver's time.
    func grant(at now: Uptime) -> Grant {
        Grant(terms: terms, endsAt: now + endsIn, lowestVersion: floor.lowestVersion, ledger: counts.ledger(at: now))
    }

    /// Merges its slots, or else forgets the older half of its operations.
    ///
    /// - Returns: false if neither is possible.
    mutating func shorten() -> Bool {
        let slotCount = counts.slots.count
        counts.mergeSlots()
        if counts.slots.count < slotCount { return true }
        guard !counts.operations.isEmpty else { return false }
        counts.operations = counts.operations.suffix(counts.operations.count / 2)
        return true
    }

    /// What the quorum key signs.
    var text: [UInt8] {
        JSONValue.fields([
            "challenge": .hex(challenge), "grant": .hex(terms.identifier), "since_ms": .number(terms.since),
            "valid_until_ms": .number(terms.validUntil), "ends_in_ms": .number(endsIn.milliseconds),
            "floor_version": .string("\(floor.version)"), "floor_hash": .hex(floor.hash),
            "proven_version": provenFloor.map { .string("\($0.version)") },
            "proven_hash": provenFloor.map { .hex($0.hash) },
            "freezes": freezes.map { .string(String(decoding: $0.text, as: UTF8.self)) },
            "slots": counts.slotsJSON, "operations": counts.operationsJSON,
        ]).compact()
    }

    /// A field that this build does not know could be a limit, so it is refused.
    init(text: [UInt8]) throws {
        let object = try JSONNode(signed: text).object([
            "challenge", "grant", "since_ms", "valid_until_ms", "ends_in_ms", "floor_version", "floor_hash", "slots",
            "operations", "proven_version", "proven_hash", "freezes",
        ])
        challenge = try object.required("challenge").hex(count: 32)
        floor = try RulesFloor(
            version: object.required("floor_version").amount(bits: 64).low,
            hash: object.required("floor_hash").hex(count: 32))
        provenFloor = try object["proven_version"].map {
            try RulesFloor(version: $0.amount(bits: 64).low, hash: object.required("proven_hash").hex(count: 32))
        }
        freezes = try object["freezes"].map { try FreezeLog(text: $0.utf8()) }
        terms = try RunStatus.Grant(
            identifier: object.required("grant").hex(count: 32), since: object.required("since_ms").milliseconds(),
            validUntil: object.required("valid_until_ms").milliseconds())
        endsIn = TimeSpan(milliseconds: try object.required("ends_in_ms").milliseconds())
        counts = try CarriedCounts(object)
    }
}

extension Holdings {
    /// Adds what comes with a grant.
    mutating func learn(_ handover: Handover) {
        if let freezes = handover.freezes { learn(freezes) }
        if let proven = handover.provenFloor { raiseFloor(to: proven) }
        raiseFloor(to: handover.floor)
    }
}

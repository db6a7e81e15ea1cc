// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// A state that stops payments, and that only members can end. The raw value is the `cause` in the event.
enum MembersNeed: String, Sendable {
    case locked
    case noRules = "no_rules"
    case rulesEnded = "rules_ended"
    case frozen
    case noGrant = "no_grant"
    case grantEnded = "grant_ended"
    case grantLocked = "grant_locked"
    case floorUnknown = "floor_unknown"

    /// What one look at the fleet shows.
    enum Finding: Equatable, Sendable {
        case needed(MembersNeed)
        case notNeeded
        /// It depends on a process that does not answer, or on a handover.
        case unknown
    }

    /// What an instance lacks, unless a peer makes up for it.
    static func find(at own: EnclaveInfo, in fleet: FleetSurvey) -> Finding {
        guard own.phase == .applicationReady else {
            guard fleet.ready.isEmpty else { return .notNeeded }
            return fleet.away.isEmpty ? .needed(.locked) : .unknown
        }
        guard let rules = own.rules else { return .notNeeded }
        let run = own.run
        if let machine = own.machineStatus, run?.isFrozen != true {
            // That takes an operator, not members.
            guard machine.isWritable else { return .unknown }
            if machine.awaitsFloor { return fleet.away.isEmpty ? .needed(.floorUnknown) : .unknown }
        }
        if rules.signs == .nothing {
            let versions = fleet.ready.values.filter(\.hasRulesInForce).compactMap(\.rulesVersion)
            if versions.contains(where: { $0 >= rules.lowestVersion ?? 0 }) { return .notNeeded }
            if run?.isFrozen == true { return .needed(.frozen) }
            return .needed(rules.version == nil ? .noRules : .rulesEnded)
        }
        guard let run, !run.budgets.isEmpty else { return .notNeeded }
        return switch fleet.grantPlace(seenFrom: own) {
        case .here, .peer: .notNeeded
        case .moving, .perhapsAway, .rejoining: .unknown
        case .locked: .needed(.grantLocked)
        case .ended: .needed(.grantEnded)
        case .nowhere, .perhapsGone: .needed(.noGrant)
        }
    }

    /// The event's `command`, which programs read. For rules, people are told the way through the inbox instead.
    var command: String {
        switch self {
        case .locked, .grantLocked, .floorUnknown: "renclave unlock"
        case .noRules, .rulesEnded: "renclave rules approve"
        case .frozen: "renclave unfreeze"
        case .noGrant, .grantEnded: "renclave budget grant"
        }
    }

    /// The cause and the way out. For rules that have ended, the event adds the commands.
    var words: String {
        switch self {
        case .locked:
            "The enclave is locked, and no peer has the key. Run \(command). On a server, do this within an "
                + "hour of the restart, or members will also have to confirm the budgets again."
        case .noRules: "The enclave has no rules. To see your next step, run: renclave status"
        case .rulesEnded: "The rules have expired."
        case .frozen: "Signing is frozen. Resolve the cause, then run \(command)."
        case .noGrant:
            """
            No reachable enclave holds the budget grant. Unless the enclave that held it comes back online, run \
            \(command).
            """
        case .grantLocked:
            "The budget grant is stored on a locked peer that hasn't rejoined. Run \(command) for that peer."
        case .floorUnknown:
            """
            The enclave unlocked itself, but no peer has confirmed that its rules are current. Start a peer, or \
            run \(command).
            """
        case .grantEnded: "The budget grant has expired. Run \(command)."
        }
    }
}

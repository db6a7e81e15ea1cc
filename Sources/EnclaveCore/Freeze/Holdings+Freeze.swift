// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Quorum
import Rules

extension AdoptedManifest {
    /// Names its members. A gateway can withhold the commitments from an enclave that gets a forwarded key. Its members
    /// then form a line of their own, because former members could end a freeze if they passed for the first set.
    package var lineage: FreezeLog.Lineage { commitments?.successions.map(\.after) ?? [checked.hash] }
}

/// How the rules, their floor and the freezes change together. Nothing here does input or output.
extension Holdings {
    /// Whether no payment may be signed. Only ``FreezeLog/resume(by:threshold:holding:at:)`` ends a freeze with an ID.
    var isFrozen: Bool { freezes.isFrozen }

    /// What the status tells about the rules.
    package var rulesState: RunStatus.Rules {
        if let voided = freezes.openVoidedVersion {
            return .voided(version: voided, validUntil: rules?.rules.validUntil)
        }
        if let held = rules?.rules { return .held(version: held.version, validUntil: held.validUntil) }
        return .missing(lowestVersion: min(floor?.lowestVersion ?? 0, ReleasedFreezeOrder.reachOfOneMember))
    }

    /// Puts the open freezes under the present members, so that former ones can't end them at another enclave.
    mutating func holdFreezesUnderMembers() {
        if let members { freezes = freezes.under(members.lineage) }
    }

    /// Adds what is known about freezes, and raises the floor to the rules under which they have ended.
    package mutating func learn(_ log: FreezeLog) {
        holdFreezesUnderMembers()
        freezes.merge(log)
        raiseFloor(to: RulesFloor(after: freezes))
    }

    /// Raises the floor, and drops rules below it. An unknown floor stays unknown.
    package mutating func raiseFloor(to other: RulesFloor) {
        if let voided = other.voidedVersion { freezes.merge(FreezeLog(voidedVersion: voided)) }
        if let document = other.document, document.version > lastActive.version { lastActive = document }
        freezes.endVoid(under: lastActive)
        if let own = floor, own < other { floor = other }
        if let held = rules, !mayKeep(held) { rules = nil }
    }

    /// Makes approved rules the active ones.
    package mutating func activate(_ held: HeldRules) {
        rules = held
        rulesProblem = nil
        lastActive = held.rules.mark
        floor = RulesFloor(at: lastActive)
        freezes.endVoid(under: lastActive)
    }

    /// Takes the rules that this enclave, or the one that forwarded the key, has held before.
    package mutating func restore(_ held: HeldRules) {
        guard mayKeep(held) else { return }
        rules = held
        raiseFloor(to: RulesFloor(at: held.rules.mark))
    }

    /// Whether rules are recent enough to be loaded.
    func admits(_ held: HeldRules) -> Bool {
        // Two documents can have one version, and the floor then keeps the first that it met.
        floor?.admits(held.rules) == true && held.rules.mark.isAtLeast(freezes.resumedUnder)
    }

    /// Void rules stay to identify the callers.
    private func mayKeep(_ held: HeldRules) -> Bool { admits(held) || freezes.openVoidedVersion != nil }
}

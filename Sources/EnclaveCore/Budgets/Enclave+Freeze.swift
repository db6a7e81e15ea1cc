// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
package import Contract
import Protocol
package import Quorum
import Rules

extension Enclave {
    /// A member can void a version that exists, as this run or another one shows, and a draft in the lower half of all
    /// versions. So one member cannot block all future rules.
    ///
    /// - Parameter version: the highest that this enclave knows to exist.
    package func freeze(_ body: JSONBody, by members: CheckedManifest, knowing version: UInt64) throws {
        let others = try body.texts(BudgetCalls.runs).map { try RunStatus($0, by: members.quorumKey) }
        var void = others.filter(\.isFrozen).map { UInt64($0.rulesVersion) }.max()
        var cause = "as another run was"
        if let signed = try body[BudgetCalls.order].map(SignedText.init) {
            let order = try FreezeOrder(text: TextPurpose.freeze.text(of: signed, byMemberOf: members))
            let known = others.map { UInt64($0.rulesVersion) } + [version]
            guard known.contains(where: { $0 >= order.version }) else {
                throw RequestError(.outOfRange, "order", "names a version of the rules that no run is known to have")
            }
            void = max(void ?? 0, order.version, min(order.draftVersion ?? 0, RulesFloor.reachOfOneMember))
            cause = "by \(signed.member ?? "")"
        }
        guard let void else {
            throw RequestError(.missingField, "order", "is required, unless a run in \"runs\" is frozen")
        }
        try voidRules(upTo: void, cause: cause)
    }

    /// An approver can void only the rules that give them this right, so no draft and no later version.
    func freeze(byApprover body: JSONBody) throws {
        let (roster, held) = try roster()
        guard let rules = held else {
            throw RequestError(.rulesRequired, message: "The enclave holds no rules, so it signs nothing.")
        }
        guard try body[BudgetCalls.rulesHash] == rules.hash else {
            throw RequestError(
                .olderRules, BudgetCalls.rulesHash.name, "is not that of the rules in force",
                hint: "load the page again, or repeat the command")
        }
        let signature = try ApproverSignature(body)
        let entitled = roster.freezers
        guard entitled.people.contains(where: { $0.isNamed(signature.name) }) else {
            throw RequestError(
                .unknownMember, "name", "is not an approver with \"may_freeze\" in these rules",
                hint: "ask a member to run renclave freeze")
        }
        if let objection = try entitled.objection(to: signature, of: rules.freezeMessage) { throw objection }
        try voidRules(upTo: rules.version, cause: "by the approver \(signature.name)")
    }

    private func voidRules(upTo version: UInt64, cause: String) throws {
        try raiseFloor(to: RulesFloor(voiding: version)) {
            note("was frozen \(cause): version \(version) of the rules is void", kind: .freeze)
        }
    }
}

extension RulesFloor {
    /// One member's share or draft can name any version, so half of all versions stay out of their reach.
    fileprivate static let reachOfOneMember: UInt64 = 1 << 52
}

extension Holdings {
    /// The version that is void, or in force, or that would be loaded next.
    package var versionToFreeze: UInt64 {
        let lowest = floor?.version ?? 0
        return isFrozen ? lowest : rules?.rules.version ?? min(lowest, RulesFloor.reachOfOneMember)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Quorum
import Rules
import TextFormats

/// The terms of enough members for one grant. Where they differ, the most careful count.
struct ApprovedGrant: Sendable {
    let identifier: [UInt8]
    let isRenewal: Bool
    let members: [String]
    /// The highest that a member names.
    let rulesVersion: UInt64
    /// The earliest that a member names, so that each member's tool knows an end that is no earlier.
    let validUntil: Moment
    private let terms: [GrantTerms]

    init(_ approvals: [SignedText], under manifest: CheckedManifest) throws {
        terms = try approvals.map { try GrantTerms(text: TextPurpose.grant.text(of: $0, byMemberOf: manifest)) }
        guard let first = terms.first, terms.allSatisfy(first.agrees) else {
            throw RequestError(.badApproval, "approvals", "must contain only approvals for the same grant")
        }
        let set = manifest.manifestSet
        members = set.aliases(at: Set(approvals.compactMap { $0.member.flatMap(set.index(ofAlias:)) }))
        guard members.count >= set.neededForGrant else {
            throw RequestError(
                .notEnoughApprovals, "approvals",
                """
                contains approvals from only \(members.count) of the \(set.neededForGrant) members required for a \
                grant
                """,
                hint: """
                    a grant requires both the threshold and a majority of the members; ask each to run renclave budget \
                    grant
                    """)
        }
        identifier = first.grant
        isRenewal = first.kind == .renewal
        rulesVersion = terms.map(\.rulesVersion).max() ?? first.rulesVersion
        validUntil = Moment(milliseconds: terms.map(\.validUntil).min() ?? first.validUntil)
    }

    /// Refuses a new grant before the end of the one that it replaces, and after the time of its approvals.
    func requireTimely(at now: Moment) throws(RequestError) {
        for case .new(_, let notBefore, let before) in terms.map(\.kind) {
            let (start, end) = (Moment(milliseconds: notBefore), Moment(milliseconds: before))
            guard now >= start else {
                throw RequestError(
                    .grantInForce,
                    message: """
                        This grant can't start yet, because the previous grant is valid until \(start.text). Try again \
                        after that time.
                        """)
            }
            guard now < end else {
                throw RequestError(
                    .grantEnded, message: "An approval for this grant expired at \(end.text).",
                    hint: "ask the members to run renclave budget grant")
            }
        }
    }

    /// What counts as spent at the start. For each slot of a budget, that is the most that any member names.
    func charges(to budgets: [Budget], at now: Moment) -> [CarriedCharge] {
        var most: [Budget.Identity: [TimeSpan: WholeUnits]] = [:]
        for case .new(let loss, _, _) in terms.map(\.kind) {
            for (budget, slots) in loss.slots(of: budgets, at: now) {
                most[budget, default: [:]].merge(slots, uniquingKeysWith: max)
            }
        }
        return most.flatMap { budget, slots in
            slots.map { returnsIn, amount in CarriedCharge(Charge(amount, to: budget), returnsIn: returnsIn) }
        }
    }
}

extension GrantTerms.Loss {
    /// By budget, and by the time until an amount returns.
    fileprivate func slots(of budgets: [Budget], at now: Moment) -> [Budget.Identity: [TimeSpan: WholeUnits]] {
        var slots: [Budget.Identity: [TimeSpan: WholeUnits]] = [:]
        for signed in charges(to: budgets, at: now) {
            let budget = signed.charge.budget
            let signedAt = min(signed.signedAt, now)
            let nextSlot = Moment(milliseconds: budget.endOfSlot(at: signedAt.milliseconds) + 1)
            let returnsAt = nextSlot + budget.windowSpan
            guard returnsAt > now else { continue }
            slots[budget, default: [:]].merge([returnsAt - now: signed.charge.amount], uniquingKeysWith: +)
        }
        return slots
    }

    private func charges(to budgets: [Budget], at now: Moment) -> [SignedCharge] {
        let limits = budgets.map { Charge($0.limit, to: $0.identity) }
        return switch self {
        case .none: []
        case .endedAt(let end): limits.map { SignedCharge($0, signedAt: Moment(milliseconds: end)) }
        case .everything: limits.map { SignedCharge($0, signedAt: now) }
        case .logged(let charges): charges
        }
    }
}

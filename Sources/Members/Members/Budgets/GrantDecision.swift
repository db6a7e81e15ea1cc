// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Rules

/// Decides which grant a member approves. `docs/decisions/0013-one-grant.md` has the argument.
///
/// Its functions are pure. Each returns the verdict, or what it needs to know next, with the state to resume from.
/// Times are milliseconds since 1970.
struct GrantDecision: Sendable {
    enum Step: Sendable {
        case finish(Verdict)
        case askWhetherGone(GrantDoubt, GrantProof, Draft)
        case askWhatIsSpent(assumed: GrantTerms.Loss, LastGrant, Draft)
        case proveAgain(Check)
    }

    enum Verdict: Sendable {
        /// The record must be on the disk before the signature exists.
        case sign(GrantTerms, GrantMemory.Record)
        /// A run holds a grant that lasts long enough.
        case keep(GrantMemory.Record)
        case decline(GrantRefusal)

        /// What the member remembers from now on; nil if nothing changes.
        var record: GrantMemory.Record? {
            switch self {
            case .sign(_, let record), .keep(let record): record
            case .decline: nil
            }
        }
    }

    /// The member's record when the command began.
    var record: GrantMemory.Record?
    var rulesVersion: UInt64
    /// When the grant should end.
    var end: Int64
    /// The identity of the present manifest set.
    var members: [UInt8]
    var haveMembersChanged = false
    /// Whether the member says that the members before a change never gave a grant.
    var isFirstGrant = false
    /// All present and former servers.
    var machines: [Machine] = []

    /// The first step of a command.
    ///
    /// - Parameter round: the number of this proof, if the command starts over.
    func begin(in situation: GrantSituation, at now: Int64, round: Int = 0) -> Step {
        guard situation.failure != nil || situation.runs.rivalHolders.isEmpty else { return .decline(.rivals) }
        if let keeper = situation.keeper {
            guard let record, knowsAllGrants, end > record.validUntil else { return .decline(.stored(keeper)) }
            return .finish(renewal(of: record))
        }
        if let verdict = verdictOnShownGrant(in: situation, at: now) { return .finish(verdict) }
        switch situation.target(after: record?.grant) {
        case .blocked(let refusal):
            return .decline(refusal)
        case .ticket(let ticket):
            return beginNewGrant(for: ticket, in: situation, at: now, round: round)
        case .unreached:
            guard let record, knowsAllGrants else { return .decline(.unreached) }
            return .finish(renewal(of: record))
        }
    }

    /// The argument that two grants share a member holds only within one set of members.
    var knowsAllGrants: Bool {
        guard let record else { return !haveMembersChanged }
        return record.members == members
    }

    /// A renewal is safe wherever the grant is, because only its holder takes one.
    private func renewal(of known: GrantMemory.Record) -> Verdict {
        var renewed = known
        renewed.validUntil = max(known.validUntil, end)
        return .sign(GrantTerms(grant: known.grant, .renewal, rulesVersion: rulesVersion, validUntil: end), renewed)
    }

    /// nil if no run shows a grant, or if a new one must replace it.
    private func verdictOnShownGrant(in situation: GrantSituation, at now: Int64) -> Verdict? {
        guard let holder = situation.runs.holder?.status, let grant = holder.grant else { return nil }
        let isActive = holder.custody == .held
        // Members who cannot renew an ended grant replace it, and the others join them.
        let canRenewEnded = knowsAllGrants && situation.support(for: holder.ticket) == 0
        guard isActive || canRenewEnded else { return nil }
        if let refusal = objection(to: grant, at: now) { return isActive ? .decline(refusal) : nil }
        let seen = GrantMemory.Record(
            grant: grant.identifier, validUntil: max(grant.validUntil, record?.validUntil ?? 0), since: grant.since,
            members: members, first: nil)
        return end > grant.validUntil ? renewal(of: seen) : .keep(seen)
    }

    /// Why this member must not renew a grant that a run shows.
    private func objection(to grant: RunStatus.Grant, at now: Int64) -> GrantRefusal? {
        guard let record, record.grant != grant.identifier else { return nil }
        if grant.since <= record.since { return .replaced }
        if record.isPending(at: now) { return .pending }
        // Once that grant had ended, other members could complete this member's approval without any question.
        if record.isPending(at: grant.validUntil) { return .replaced }
        return nil
    }
}

extension GrantDecision.Step {
    static func decline(_ refusal: GrantRefusal) -> Self { .finish(.decline(refusal)) }
}

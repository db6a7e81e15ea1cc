// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Protocol
import Rules

/// A new grant takes a proof, two answers and another proof, in this order. Only once the other enclaves are stopped do
/// their logs have all entries, and only a proof after that shows that none has handed its grant over as it stopped.
extension GrantDecision {
    /// A new grant whose questions are open.
    struct Draft: Sendable {
        fileprivate let ticket: [UInt8]
        /// The first proof, which the member's answers refer to.
        fileprivate let situation: GrantSituation
        fileprivate let past: Past
        /// The number of that proof, from 0.
        fileprivate let round: Int
    }

    /// A new grant that waits for the next proof.
    struct Check: Sendable {
        fileprivate let draft: Draft
        fileprivate let loss: GrantTerms.Loss
        fileprivate let previous: GrantSituation
        /// The number of the next proof.
        fileprivate let round: Int
    }

    /// What a member's record says of the grants before a new one.
    fileprivate struct Past: Sendable {
        /// Why one may still be in use; nil if none can be.
        var doubt: GrantDoubt?
        /// What they count as without an audit log.
        let loss: GrantTerms.Loss
        let lastGrant: LastGrant.Identity
        /// The new one may not begin before this.
        var end: Int64 = 0
    }

    func beginNewGrant(for ticket: [UInt8], in situation: GrantSituation, at now: Int64, round: Int) -> Step {
        guard !isStale(ticket, in: situation, at: now) else { return .decline(.staleEvidence) }
        let draft = Draft(ticket: ticket, situation: situation, past: past(before: ticket, at: now), round: round)
        guard let doubt = draft.past.doubt else { return askWhatIsSpent(draft) }
        // The question leaves out the enclave that the member is unlocking, although it may have the key by now.
        if let waiting = situation.waiting, !situation.covers(waiting, inPlaceOf: ticket) {
            return .decline(.waitingUnproven)
        }
        let cleared = situation.clearedMachines
        let proof = GrantProof(
            runs: situation.provenRuns(beside: ticket), machines: cleared, unprovenMachines: machines.except(cleared))
        return .askWhetherGone(doubt, proof, draft)
    }

    /// Continues after the first question.
    func resume(_ draft: Draft, despite doubt: GrantDoubt, if areOthersGone: Bool) -> Step {
        areOthersGone ? askWhatIsSpent(draft) : .decline(.unconfirmed(doubt))
    }

    /// Continues after the second question.
    ///
    /// - Parameter loss: nil if the member accepts no figures.
    func resume(_ draft: Draft, counting loss: GrantTerms.Loss?) -> Step {
        guard let loss else { return .decline(.noFigures) }
        return .proveAgain(Check(draft: draft, loss: loss, previous: draft.situation, round: draft.round + 1))
    }

    /// Continues with a proof that was requested after the answers.
    func resume(_ check: Check, in situation: GrantSituation, at now: Int64) -> Step {
        let hasFoundGrant = situation.runs.holder?.status.custody == .held || situation.keeper != nil
        if hasFoundGrant { return begin(in: situation, at: now) }
        if let change = situation.change(since: check.previous) { return .decline(.changed(change)) }
        // A locked server has no ticket that would show a handover. If it has had the key since, it proves again.
        if situation.hasNewRuns(since: check.previous) || situation.hasRelockedServer(since: check.previous) {
            guard check.round <= situation.machines.count else { return .decline(.unsteady) }
            // It could also have kept the grant during the answer, and then passed it to a machine without a proof.
            if isAnswerAboutUnprovenMachines(check.draft) { return begin(in: situation, at: now, round: check.round) }
            return .proveAgain(Check(draft: check.draft, loss: check.loss, previous: situation, round: check.round + 1))
        }
        // Another member may have chosen a run meanwhile.
        guard case .ticket(let ticket) = situation.target(after: record?.grant),
            check.draft.situation.covers(ticket, inPlaceOf: check.draft.ticket)
        else { return .decline(.unsteady) }

        let kind = GrantTerms.Kind.new(
            check.loss, notBefore: check.draft.past.end, before: now + Limits.longestApprovalMilliseconds)
        let terms = GrantTerms(grant: ticket, kind, rulesVersion: rulesVersion, validUntil: end)
        return .finish(.sign(terms, record(ofNew: terms, in: situation, at: now)))
    }

    /// An old ticket may have become a grant that the member's last one has replaced. The member could then renew it.
    private func isStale(_ ticket: [UInt8], in situation: GrantSituation, at now: Int64) -> Bool {
        guard let record, record.grant != ticket, let time = situation.timeOfRelayedEvidence(for: ticket) else {
            return false
        }
        // Until the last grant ends, no evidence can be newer than its end.
        return time < (record.validUntil > now ? record.since - Limits.clockSkewMilliseconds : record.validUntil)
    }

    private func isAnswerAboutUnprovenMachines(_ draft: Draft) -> Bool {
        draft.past.doubt != nil && !machines.except(draft.situation.clearedMachines).isEmpty
    }

    private func askWhatIsSpent(_ draft: Draft) -> Step {
        let assumed = draft.situation.hasOnlyFigures(below: rulesVersion) ? .everything : draft.past.loss
        let last = LastGrant(identity: draft.past.lastGrant, counted: record?.counted ?? [])
        return .askWhatIsSpent(assumed: assumed, last, draft)
    }

    private func past(before ticket: [UInt8], at now: Int64) -> Past {
        if knowsAllGrants, record?.grant == ticket, case .new(let loss, let end, _) = record?.first?.kind {
            // The member repeats the command, so the record is already of the new grant.
            switch loss {
            case .none, .logged: return Past(loss: loss, lastGrant: .none, end: end)
            case .everything, .endedAt: return Past(loss: loss, lastGrant: .unknown, end: end)
            }
        }
        if let record, record.validUntil > now {
            let doubt = GrantDoubt.lost(approvedAt: record.since, until: record.validUntil)
            return Past(doubt: doubt, loss: .everything, lastGrant: record.identity)
        }
        guard knowsAllGrants || isFirstGrant else {
            return Past(doubt: .otherMembers, loss: .everything, lastGrant: .unknown)
        }
        guard let record else { return Past(loss: .none, lastGrant: .none) }
        return Past(loss: .endedAt(record.validUntil), lastGrant: record.identity, end: record.validUntil)
    }

    /// What the member remembers of a new grant. It is always later than the one before.
    private func record(ofNew terms: GrantTerms, in situation: GrantSituation, at now: Int64) -> GrantMemory.Record {
        let run = situation.runs.first { $0.status.ticket == terms.grant }
        let time = run?.status.time ?? now - Limits.clockSkewMilliseconds
        // The host may never deliver the new grant, and can then still use the member's renewal of the old one.
        let signedEnd = max(end, record?.validUntil ?? 0)
        return GrantMemory.Record(
            grant: terms.grant, validUntil: signedEnd, since: max(time, (record?.since ?? 0) + 1), members: members,
            first: GrantTerms(grant: terms.grant, terms.kind, rulesVersion: 0, validUntil: end))
    }
}

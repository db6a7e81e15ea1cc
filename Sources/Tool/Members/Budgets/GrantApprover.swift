// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAccess
import Protocol
import Quorum
import RuleAnalysis
package import Rules
import Session
import TextFormats

/// Decides which grant a member approves, and signs it. `docs/decisions/0013-one-grant.md` has the argument.
package struct GrantApprover: Sendable {
    /// A member's approval, or why the member does not approve.
    package enum Outcome: Sendable {
        case approved(SignedText, GrantTerms)
        /// A run holds a grant that lasts as long as the rules.
        case notNeeded
        /// Completes "You approve no grant: …".
        case declined(String)
    }

    private static let unsteady = "the enclaves have changed meanwhile. Run the command again"

    private let member: OwnKey
    private let exchange: GrantExchange
    private let haveMembersChanged: Bool

    private var manifest: CheckedManifest { exchange.manifest }
    private var session: any ToolSession { exchange.session }

    package init(_ member: OwnKey, at exchange: GrantExchange) {
        self.member = member
        self.exchange = exchange
        haveMembersChanged = exchange.manifests.contains { $0.manifestSet.set != exchange.manifest.manifestSet.set }
    }

    /// Approves a new grant or a renewal, if one is needed and safe.
    package func approve(
        rulesVersion: UInt64, until end: Int64, in situation: GrantSituation, asking questions: some GrantQuestions
    ) async throws -> Outcome {
        let memory = try GrantMemory(of: member, manifest.quorumKey, in: session)
        let choice = try await memory.update(in: session) { record in
            let choice = try await choose(&record, rulesVersion, until: end, situation, questions)
            if case .sign = choice, let known = record?.validUntil { record?.validUntil = max(known, end) }
            return choice
        }
        guard case .sign(let grant, let kind) = choice else {
            if case .decline(let cause) = choice { return .declined(cause) }
            return .notNeeded
        }
        let terms = GrantTerms(grant: grant, kind, rulesVersion: rulesVersion, validUntil: end)
        return .approved(try member.sign(terms.text, as: .grant, for: manifest.quorumKey), terms)
    }

    private enum Choice {
        case sign([UInt8], GrantTerms.Kind)
        case decline(String)
        case keep
    }

    private var now: Int64 { session.clock().milliseconds }

    private func choose(
        _ record: inout GrantMemory.Record?, _ rulesVersion: UInt64, until end: Int64, _ situation: GrantSituation,
        _ questions: some GrantQuestions
    ) async throws -> Choice {
        guard situation.failure != nil || situation.runs.rivalHolders.isEmpty else {
            return .decline("more than one run holds a grant. See: renclave budget show")
        }
        if let keeper = situation.keeper {
            // A renewal is safe wherever the grant is, because only its holder takes one.
            guard let record, knowsAllGrants(record), end > record.validUntil else { return .decline(keeper.words) }
            return .sign(record.grant, .renewal)
        }
        if let choice = renewal(&record, until: end, situation) { return choice }
        switch situation.target(after: record?.grant) {
        case .blocked(let cause): return .decline(cause)
        case .ticket(let ticket):
            return try await newGrant(for: ticket, &record, rulesVersion, until: end, situation, questions)
        case .unreached:
            guard let record, knowsAllGrants(record) else { return .decline("no enclave with the key was reached") }
            return .sign(record.grant, .renewal)
        }
    }

    /// The order matters. Only once the other enclaves are stopped do their logs have all entries, and only a proof
    /// after that shows that none of them has handed its grant over as it stopped.
    private func newGrant(
        for proposed: [UInt8], _ record: inout GrantMemory.Record?, _ rulesVersion: UInt64, until end: Int64,
        _ situation: GrantSituation,
        _ questions: some GrantQuestions
    ) async throws -> Choice {
        let past = past(before: proposed, record, isFirstGrant: questions.isFirstGrant)
        if let doubt = past.doubt {
            let cleared = situation.clearedMachines
            let proof = GrantProof(
                runs: situation.provenRuns(beside: proposed), machines: cleared,
                unprovenMachines: exchange.manifests.allMachines.except(cleared))
            guard questions.areOthersGone(because: doubt, beyond: proof) else { return .decline(doubt.words) }
        }
        let assumed = situation.hasOnlyFigures(below: rulesVersion) ? .everything : past.loss
        let last = LastGrant(identity: past.lastGrant, counted: record?.counted ?? [])
        guard let loss = try await questions.loss(assuming: assumed, after: last) else {
            return .decline("you have accepted no figures for what is spent")
        }

        // A locked server has no ticket that would show a handover. If it has joined since, its run proves twice.
        var after = situation
        for round in 1... {
            let before = after
            after = await exchange.situation(with: situation.offers, waiting: situation.waiting)
            if after.runs.holder?.status.custody == .held || after.keeper != nil {
                return try await choose(&record, rulesVersion, until: end, after, questions)
            }
            if let change = after.change(since: before) { return .decline("\(change). Run the command again") }
            guard after.hasNewRuns(since: before) else { break }
            guard round <= after.machines.count else { return .decline(Self.unsteady) }
        }
        // Another member may have chosen a run meanwhile.
        guard case .ticket(let ticket) = after.target(after: record?.grant),
            situation.covers(ticket, inPlaceOf: proposed)
        else { return .decline(Self.unsteady) }

        let kind = GrantTerms.Kind.new(loss, notBefore: past.end, before: now + Limits.longestApprovalMilliseconds)
        record = self.record(ofNew: ticket, kind, until: end, after: record, after)
        return .sign(ticket, kind)
    }

    /// What a member's record says of the grants before a new one.
    private struct Past {
        /// Why one may still be in use; nil if none can be.
        var doubt: GrantDoubt?
        /// What they count as without an audit log.
        let loss: GrantTerms.Loss
        let lastGrant: LastGrant.Identity
        /// The new one may not begin before this.
        var end: Int64 = 0
    }

    private func past(before ticket: [UInt8], _ record: GrantMemory.Record?, isFirstGrant: Bool) -> Past {
        let knowsAll = knowsAllGrants(record)
        if knowsAll, record?.grant == ticket, case .new(let loss, let end, _) = record?.first?.kind {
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
        guard knowsAll || isFirstGrant else {
            return Past(doubt: .otherMembers, loss: .everything, lastGrant: .unknown)
        }
        guard let record else { return Past(loss: .none, lastGrant: .none) }
        return Past(loss: .endedAt(record.validUntil), lastGrant: record.identity, end: record.validUntil)
    }

    /// The argument that two grants share a member holds only within one set of members.
    private func knowsAllGrants(_ record: GrantMemory.Record?) -> Bool {
        guard let record else { return !haveMembersChanged }
        return record.members == manifest.manifestSet.identity
    }

    /// What to do about a grant that a run shows; nil if a new one is needed.
    private func renewal(_ record: inout GrantMemory.Record?, until end: Int64, _ situation: GrantSituation) -> Choice?
    {
        guard let holder = situation.runs.holder?.status, let grant = holder.grant else { return nil }
        let isInForce = holder.custody == .held
        // Members who cannot renew an ended grant replace it, and the others join them.
        let canRenewEnded = knowsAllGrants(record) && situation.support(for: holder.ticket) == 0
        guard isInForce || canRenewEnded else { return nil }
        if let cause = objection(to: grant, record) { return isInForce ? .decline(cause) : nil }
        record = GrantMemory.Record(
            grant: grant.identifier, validUntil: max(grant.validUntil, record?.validUntil ?? 0), since: grant.since,
            members: manifest.manifestSet.identity, first: nil)
        return end > grant.validUntil ? .sign(grant.identifier, .renewal) : .keep
    }

    /// What the member remembers of a new grant. It is always later than the one before.
    private func record(
        ofNew ticket: [UInt8], _ kind: GrantTerms.Kind, until end: Int64, after earlier: GrantMemory.Record?,
        _ situation: GrantSituation
    ) -> GrantMemory.Record {
        let run = situation.runs.first { $0.status.ticket == ticket }
        let time = run?.status.time ?? now - Limits.clockSkewMilliseconds
        var signedEnd = end
        if let earlier, earlier.grant == ticket { signedEnd = earlier.validUntil }
        return GrantMemory.Record(
            grant: ticket, validUntil: signedEnd, since: max(time, (earlier?.since ?? 0) + 1),
            members: manifest.manifestSet.identity,
            first: GrantTerms(grant: ticket, kind, rulesVersion: 0, validUntil: end))
    }

    /// Why this member must not renew a grant that a run shows.
    private func objection(to grant: RunStatus.Grant, _ record: GrantMemory.Record?) -> String? {
        guard let record, record.grant != grant.identifier else { return nil }
        if grant.since <= record.since {
            return "a run holds a grant that you have replaced. Stop its machine. \(GrantOnServer.erasing)"
        }
        guard record.isPending(at: now) else { return nil }
        return
            "you approved another one in the last seven days, which a run could still take. "
            + "Let other members renew this one"
    }
}

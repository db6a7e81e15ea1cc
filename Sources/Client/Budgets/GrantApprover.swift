// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Protocol
package import Quorum
package import Rules
import TextFormats

/// What a member knows when they are asked for a grant.
package struct GrantSituation: Sendable {
    /// Verified. The one that should get a new grant is first.
    package var runs: [ProvenRun] = []
    /// The ticket of an enclave that still waits for its key; it gets the grant then.
    package var waiting: [UInt8]?
    /// What other members have approved, verified.
    package var others: [GrantTerms] = []

    /// Whether the member names audit logs, whose figures replace those of their last approval for the same run.
    package var hasFigures = false

    package init() {}
}

/// Why a member's tool cannot rule out that an earlier grant is still in use.
package enum GrantDoubt: Sendable {
    /// The member has signed for one, which no run shows.
    case lost(approvedAt: Int64, until: Int64)
    /// The member corrects their figures for a grant that no run has taken yet.
    case revised
    /// The members have changed, and the earlier ones may have given one.
    case otherMembers
}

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

    private let member: OwnKey
    private let manifest: CheckedManifest
    private let haveMembersChanged: Bool
    private let session: CommandSession

    /// - Parameter manifests: all that the members have stood behind, the present one last.
    package init(
        _ member: OwnKey, under manifest: CheckedManifest, after manifests: [CheckedManifest],
        in session: CommandSession
    ) {
        self.member = member
        self.manifest = manifest
        haveMembersChanged = manifests.contains { $0.manifestSet.set != manifest.manifestSet.set }
        self.session = session
    }

    /// - Parameter resolve: asks the member what an earlier grant may have spent; nil if it may still be in use.
    package func approve(
        rulesVersion: UInt64, until end: Int64, in situation: GrantSituation,
        resolve: (GrantDoubt) async throws -> GrantTerms.Loss?
    ) async throws -> Outcome {
        let memory = try GrantMemory(of: member, manifest.quorumKey, in: session)
        let choice = try await memory.update(in: session) { record in
            let choice = try await choose(&record, until: end, situation, resolve)
            if case .sign = choice, let known = record?.validUntil { record?.validUntil = max(known, end) }
            return choice
        }
        guard case .sign(let grant, let kind) = choice else {
            if case .decline(let cause) = choice { return .declined(cause) }
            return .notNeeded
        }
        let terms = GrantTerms(grant: grant, kind, rulesVersion: rulesVersion, validUntil: end)
        return .approved(
            try TextPurpose.grant.sign(terms.text, as: member.alias, with: member.pair, for: manifest.quorumKey), terms)
    }

    private enum Choice {
        case sign([UInt8], GrantTerms.Kind)
        case decline(String)
        case keep
    }

    private var now: Int64 { session.clock().milliseconds }

    private func choose(
        _ record: inout GrantMemory.Record?, until end: Int64, _ situation: GrantSituation,
        _ resolve: (GrantDoubt) async throws -> GrantTerms.Loss?
    ) async throws -> Choice {
        if let choice = renewal(&record, until: end, situation) { return choice }
        guard let ticket = ticket(after: record, situation) else {
            guard let record, knowsAllGrants(record) else { return .decline("no enclave with the key was reached") }
            return .sign(record.grant, .renewal)
        }
        let before = now + Limits.longestApprovalMilliseconds
        let kind: GrantTerms.Kind
        if record?.grant == ticket, case .new(let loss, let notBefore, _) = record?.first?.kind {
            let revised = situation.hasFigures && loss.isByChoice ? try await resolve(.revised) : nil
            kind = .new(revised ?? loss, notBefore: notBefore, before: before)
        } else if let doubt = doubt(record) {
            guard let loss = try await resolve(doubt) else { return .decline(doubt.words) }
            kind = .new(loss, notBefore: 0, before: before)
        } else if let ended = record?.validUntil {
            kind = .new(.endedAt(ended), notBefore: ended, before: before)
        } else {
            kind = .new(.none, notBefore: 0, before: before)
        }
        record = self.record(ofNew: ticket, kind, until: end, after: record, situation)
        return .sign(ticket, kind)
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
        guard isInForce || knowsAllGrants(record) else { return nil }
        if let cause = objection(to: grant, record) { return isInForce ? .decline(cause) : nil }
        record = GrantMemory.Record(
            grant: grant.identifier, validUntil: max(grant.validUntil, record?.validUntil ?? 0), since: grant.since,
            members: manifest.manifestSet.identity, first: nil)
        return end > grant.validUntil ? .sign(grant.identifier, .renewal) : .keep
    }

    /// The ticket for a new grant: one that this member or another has begun to approve, or else the first.
    private func ticket(after record: GrantMemory.Record?, _ situation: GrantSituation) -> [UInt8]? {
        let open =
            [situation.waiting].compactMap(\.self)
            + situation.runs.filter { $0.status.custody != .expected }.map(\.status.ticket)
        let begun = [record?.grant].compactMap(\.self) + situation.others.reversed().map(\.grant)
        return begun.first(where: open.contains) ?? open.first
    }

    /// Why an earlier grant may still be in use; nil if all earlier grants are known to have ended.
    private func doubt(_ record: GrantMemory.Record?) -> GrantDoubt? {
        if let record, record.validUntil > now { return .lost(approvedAt: record.since, until: record.validUntil) }
        return knowsAllGrants(record) ? nil : .otherMembers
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
        if grant.since <= record.since { return "a run holds a grant that you have replaced. Stop its machine" }
        guard record.isPending(at: now) else { return nil }
        return
            "you approved another one in the last seven days, which a run could still take. "
            + "Let other members renew this one"
    }
}

extension GrantDoubt {
    /// A sentence without a full stop.
    package var words: String {
        switch self {
        case .lost(let time, let end):
            "no run shows the grant that you approved at \(Moment(milliseconds: time).text), "
                + "which lasts until \(Moment(milliseconds: end).text)"
        case .revised: "you have approved it with other figures, which a hostile host can still use"
        case .otherMembers: "the members have changed, and the earlier ones may have given a grant"
        }
    }
}

extension GrantTerms.Loss {
    /// Whether the member chose it, by naming audit logs or not.
    fileprivate var isByChoice: Bool {
        switch self {
        case .everything, .logged: true
        case .none, .endedAt: false
        }
    }
}

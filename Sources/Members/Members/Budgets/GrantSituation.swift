// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
import QuotedText
import Rules
package import Session
import TextFormats

/// What a member knows when they are asked for a grant.
package struct GrantSituation: Sendable {
    /// What other members have sent.
    let offers: [GrantOffer]
    /// The ticket of an enclave that still waits for its key; it gets the grant then.
    let waiting: [UInt8]?
    /// When that enclave was attested, in milliseconds since 1970; nil if the member has just asked it.
    package var waitingAttestedAt: Int64?
    /// Verified. The instance that was asked is first.
    package var runs: [ProvenRun] = []
    /// Why the gateway showed no runs. They are then those of the offers, and not fresh.
    package var failure: CommandFailure?
    /// The fresh statuses of present and former servers.
    var machines: [ProvenMachine] = []
    /// The approvals of new grants, verified.
    var approvals: [(member: String?, terms: GrantTerms)] = []

    /// Where a new grant can go.
    enum Target {
        case ticket([UInt8])
        case unreached
        case blocked(GrantRefusal)
    }

    /// How many members have approved a new grant for a ticket.
    func support(for ticket: [UInt8]) -> Int { Set(approvals.filter { $0.terms.grant == ticket }.map(\.member)).count }

    /// Of the budgets that the runs show, in milliseconds.
    package var windows: [Int64] { runs.flatMap(\.status.budgets).compactMap { Budget.milliseconds(of: $0.window) } }

    /// Whether members have read the logs only for the budgets of older rules, whose windows may be shorter.
    func hasOnlyFigures(below version: UInt64) -> Bool {
        let open = [waiting].compactMap(\.self) + runs.map(\.status.ticket)
        let versions = approvals.map(\.terms).compactMap { terms -> UInt64? in
            guard case .new(.logged, _, _) = terms.kind, open.contains(terms.grant) else { return nil }
            return terms.rulesVersion
        }
        return !versions.isEmpty && versions.allSatisfy { $0 < version }
    }

    /// Chooses the run for a new grant, so that no other run here could come to hold one too.
    ///
    /// - Parameter own: the ticket that this member has approved last.
    func target(after own: [UInt8]?) -> Target {
        if let moving = runs.first(where: { $0.status.custody == .expected }) { return .blocked(.moving(to: moving)) }
        // An ended grant can be renewed, and an approval stays valid. A new grant for the same run replaces both.
        let bound = runs.filter { $0.status.grant != nil || $0.status.ticket == own }
        let tickets = Set(bound.map(\.status.ticket) + [waiting].compactMap(\.self).filter { $0 == own })
        guard tickets.count <= 1 else { return .blocked(.split(bound)) }
        let open = [waiting].compactMap(\.self) + runs.map(\.status.ticket)
        let most = open.map(support).max()
        guard let ticket = tickets.first ?? open.first(where: { support(for: $0) == most }) else { return .unreached }
        return .ticket(ticket)
    }

    /// The date of the line or file from which a ticket comes; nil if its enclave has just answered the member.
    func timeOfRelayedEvidence(for ticket: [UInt8]) -> Int64? {
        guard let run = runs.first(where: { $0.status.ticket == ticket }) else { return waitingAttestedAt }
        return failure == nil ? nil : run.status.time
    }

    /// The runs that need not be stopped. An old status proves nothing, except for the run that gets the grant: the
    /// approval is void if its ticket has changed.
    func provenRuns(beside ticket: [UInt8]) -> [ProvenRun] {
        failure == nil ? runs : Array(runs.filter { $0.status.ticket == ticket }.prefix(1))
    }

    /// Whether an answer about one ticket also holds for another, because both runs were listed with fresh proofs.
    func covers(_ ticket: [UInt8], inPlaceOf proposed: [UInt8]) -> Bool {
        if ticket == proposed { return true }
        guard failure == nil else { return false }
        let proven = runs.map(\.status.ticket)
        return proven.contains(ticket) && proven.contains(proposed)
    }

    /// Why an earlier proof no longer holds; nil if each of its runs has proved the same again. A run that has
    /// expected, taken or given a grant in between has another ticket.
    func change(since earlier: GrantSituation) -> String? {
        if let machine = earlier.clearedMachines.except(clearedMachines).first {
            return "the machine \(machine.name.quoted) has stopped responding"
        }
        guard earlier.failure == nil else { return nil }
        for run in earlier.runs {
            guard failure == nil, let again = runs.first(where: { $0.status.run == run.status.run }) else {
                return "\(run.words) has stopped responding"
            }
            guard again.status.ticket == run.status.ticket, again.status.grant == run.status.grant else {
                return "\(run.words) has changed"
            }
        }
        return nil
    }

    /// Whether a server that is locked in both proofs has had the key in between, and so could have passed a grant on.
    /// Only a run with the key moves the time until which its state is fresh.
    func hasRelockedServer(since earlier: GrantSituation) -> Bool {
        let lockedBefore = earlier.machines.filter { $0.status.run == nil }
        return machines.contains { server in
            guard server.status.run == nil, let freshUntil = server.status.stored?.freshUntil else { return false }
            return lockedBefore.contains { $0.machine == server.machine && $0.status.stored?.freshUntil != freshUntil }
        }
    }
}

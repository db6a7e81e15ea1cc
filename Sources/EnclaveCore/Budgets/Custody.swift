// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Intent
import Primitives
import Protocol
import Rules
import TextFormats

/// The right to spend the budgets, with their counts. At most one run has it (`docs/decisions/0013-one-grant.md`).
package struct Grant: Sendable {
    package var terms: RunStatus.Grant
    /// The end by the clock that cannot be set, so that a slow wall clock does not prolong it.
    package var endsAt: Uptime
    /// No older rules may spend it.
    var lowestVersion: UInt64
    package var ledger: Ledger

    package init(terms: RunStatus.Grant, endsAt: Uptime, lowestVersion: UInt64, ledger: Ledger) {
        self.terms = terms
        self.endsAt = endsAt
        self.lowestVersion = lowestVersion
        self.ledger = ledger
    }

    /// The end by the wall clock.
    var validUntil: Moment { Moment(milliseconds: terms.validUntil) }

    func hasEnded(_ now: Clocks) -> Bool { now.wall >= validUntil || now.uptime >= endsAt }
}

/// One run's part in the grant. It begins empty at each start, and is never copied with the key.
package struct Custody: Sendable {
    /// What has used a ticket up.
    private enum Use: Sendable {
        case grant, handover
        /// Its challenge got no answer in time.
        case lapse
        /// The run gave its grant away.
        case giving
    }

    /// Only the reason of a refusal depends on former tickets.
    private static let rememberedTickets = 64
    /// How long a challenge waits for its handover.
    private static let challengeLife = TimeSpan(milliseconds: Limits.handoverMilliseconds)
    private static let halfChallengeLife = TimeSpan(milliseconds: Limits.handoverMilliseconds / 2)

    /// A grant or a handover must name this, and uses it up. So each is taken once, and by one run.
    private(set) var ticket: [UInt8]
    private var formerTickets: [(ticket: [UInt8], use: Use)] = []
    /// When the ticket became a challenge.
    private var challengedAt: Uptime?
    private var latestWall = Moment(milliseconds: 0)
    package var grant: Grant?

    /// - Parameter ticket: the fingerprint of the setup key, which is random, and which members verify as they unlock.
    init(ticket: [UInt8]) {
        self.ticket = ticket
    }

    func standing(_ now: Clocks) -> RunStatus.Custody {
        if let grant, !grant.hasEnded(now) { return .held }
        if let age = challengeAge(now), age <= Self.challengeLife { return .expected }
        return grant == nil ? .none : .ended
    }

    private func challengeAge(_ now: Clocks) -> TimeSpan? { challengedAt.map { now.uptime - $0 } }

    private mutating func useTicket(for use: Use) {
        formerTickets = (formerTickets + [(ticket, use)]).suffix(Self.rememberedTickets)
        ticket = SHA256.digest(ticket)
        challengedAt = nil
    }

    private func use(of ticket: [UInt8]) -> Use? { formerTickets.first { $0.ticket == ticket }?.use }

    /// The ends of grants and rules are times of the wall clock, so one that goes back is not trusted.
    private mutating func requireSteadyClock(_ now: Clocks) throws(RequestError) {
        guard now.wall + .clockSkew >= latestWall else {
            throw RequestError(
                .clockWentBack,
                message: "The enclave's clock has moved backward from \(latestWall.text).",
                hint: "correct the machine's clock; if it's already correct, restart the instance")
        }
        latestWall = max(latestWall, now.wall)
    }

    // MARK: Spending

    /// Runs work on the counts of a grant that is in force.
    mutating func withLedger<Value>(
        underVersion version: UInt64, _ now: Clocks, _ work: (inout Ledger) throws -> Value
    ) throws -> Value {
        // Taken out, so that its dictionaries change in place.
        guard var held = grant.take() else { throw NoGrant(endedAt: nil) }
        defer { grant = held }
        guard !held.hasEnded(now) else { throw NoGrant(endedAt: held.terms.validUntil) }
        try requireSteadyClock(now)
        guard version >= held.lowestVersion else { throw EnclaveError(.busy) }
        return try work(&held.ledger)
    }

    // MARK: From the members

    /// Takes a grant, or renews the one that it holds.
    ///
    /// - Parameters:
    ///   - approved: the terms of enough members, which agree.
    ///   - budgets: of the rules in force.
    mutating func take(_ approved: ApprovedGrant, budgets: [Budget], _ now: Clocks) throws {
        try requireSteadyClock(now)
        guard now.wall < approved.validUntil else {
            throw RequestError(
                .grantEnded, message: "This grant expired at \(approved.validUntil.text).")
        }
        guard !approved.isRenewal else { return try renew(approved, now) }
        guard approved.identifier == ticket, challengedAt == nil else {
            guard use(of: approved.identifier) != .grant else { throw RequestError.grantUsed }
            throw RequestError(
                .otherRun,
                message: """
                    This grant was approved for a different run of the enclave, or this run has taken part in a \
                    handover since then.
                    """,
                hint: "ask the members to run renclave budget grant")
        }
        guard standing(now) != .held else { throw RequestError.grantInForce }
        try approved.requireTimely(at: now.wall)
        var ledger = grant?.ledger ?? Ledger()
        for spent in approved.charges(to: budgets, at: now.wall) { ledger.add(spent.counted(from: now.uptime)) }
        useTicket(for: .grant)
        let terms = RunStatus.Grant(
            identifier: approved.identifier, since: now.wall.milliseconds, validUntil: approved.validUntil.milliseconds)
        grant = Grant(
            terms: terms, endsAt: now.uptime + (approved.validUntil - now.wall), lowestVersion: approved.rulesVersion,
            ledger: ledger)
    }

    private mutating func renew(_ approved: ApprovedGrant, _ now: Clocks) throws(RequestError) {
        guard var held = grant, held.terms.identifier == approved.identifier else {
            throw RequestError(
                .otherRun, message: "The grant can't be renewed here, because this run of the enclave doesn't hold it.")
        }
        guard approved.validUntil > held.validUntil else { throw .grantUsed }
        held.terms.validUntil = approved.validUntil.milliseconds
        held.endsAt = now.uptime + (approved.validUntil - now.wall)
        held.lowestVersion = max(held.lowestVersion, approved.rulesVersion)
        grant = held
    }

    // MARK: Between runs

    /// Drops the grant for a handover. That voids the approvals of a new grant in its place: an ended grant could
    /// otherwise be renewed at the receiver, while this run takes the new one.
    mutating func giveGrant() {
        grant = nil
        useTicket(for: .giving)
    }

    /// Makes a new ticket a challenge. One that is open for less than half its time stays.
    mutating func openChallenge(_ now: Clocks) throws(RequestError) {
        guard standing(now) != .held else { throw .grantInForce }
        if let age = challengeAge(now), age < Self.halfChallengeLife { return }
        useTicket(for: .lapse)
        challengedAt = now.uptime
    }

    /// Lets a challenge lapse whose time is over, so that members can use the next ticket.
    mutating func closeLateChallenge(_ now: Clocks) {
        if let age = challengeAge(now), age > Self.challengeLife { useTicket(for: .lapse) }
    }

    /// Refuses a handover that does not answer the open challenge.
    func requireOpen(challenge: [UInt8]) throws(RequestError) {
        guard challenge != ticket || challengedAt == nil else { return }
        switch use(of: challenge) {
        case .handover:
            throw RequestError(
                .handoverUsed, message: "This run of the enclave has already accepted this grant handover.")
        case .lapse:
            throw RequestError(
                .handoverLate,
                message: """
                    The challenge for this grant handover has expired. The grant wasn't transferred. Run renclave \
                    budget show; if no enclave holds the grant, ask the members to run renclave budget grant.
                    """)
        case .grant, .giving, nil:
            throw RequestError(
                .handoverForOtherRun, message: "This grant handover is for a different run of the enclave.")
        }
    }

    mutating func take(_ handover: Handover, _ now: Clocks) throws(RequestError) {
        try requireOpen(challenge: handover.challenge)
        useTicket(for: .handover)
        grant = handover.grant(at: now.uptime)
    }
}

/// This run holds no grant that is in force.
struct NoGrant: Error {
    /// Milliseconds since 1970; nil if it holds none at all.
    let endedAt: Int64?
}

extension RequestError {
    fileprivate static let grantUsed = RequestError(
        .grantUsed, message: "This run of the enclave has already accepted this grant.")
    fileprivate static let grantInForce = RequestError(
        .grantInForce, message: "This run of the enclave already holds a grant.")
}

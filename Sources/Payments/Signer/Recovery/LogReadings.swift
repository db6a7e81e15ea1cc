// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import GatewayAccess
import Intent
import Networks
import PaymentEngine
import PaymentJournal
import SignerAPI
import Synchronization
import TextFormats
import Timing

/// Where engines and calls ask for readings of the audit log. The ``LogFollower`` serves them one at a time.
final class LogReadings: Sendable {
    /// One piece of work for the follower.
    enum Request: Sendable {
        case read(after: Instant, LogAcceptance)
        /// Entries that the tool has read.
        case add(LogExtract)
        case tick
    }

    /// What the last reading has shown.
    struct Status: Sendable {
        var term: Term?
        /// nil while a loss is being settled.
        var reports: LogReports?
        /// The nonces that the EVM addresses had used before a reading, while another address is in doubt.
        var usedCounts: [AccountName: Int64] = [:]
        /// Why only the journal protects at the moment.
        var trouble: String?
        /// The IDs that the log and the journal give to different payments.
        var conflicts: Set<String> = []
        /// When it last imported a payment of another journal that is alive.
        var lastForeignPayment: Moment?
        /// Whether the journal may have stops without a payment that the log lacks.
        var mayHaveWishes = true

        mutating func beginTerm() { self = Status(lastForeignPayment: lastForeignPayment) }

        /// For the signer as a whole.
        var report: LogReport? { reports?.overall }

        mutating func take(_ new: LogReports, in term: Term) {
            self.term = term
            reports = new
            if new.obstacles.isEmpty { usedCounts = [:] }
        }

        /// nil if the engine must wait for a new reading.
        func report(meeting demand: LogDemand, of account: AccountName, in term: Term?) -> LogReport? {
            guard demand == .known, self.term == term, let reports, reports.covers(account) else { return nil }
            return reports[account]
        }
    }

    typealias Waiter = CheckedContinuation<LogReports, Never>

    let clock: any SignerClock
    let requests = AsyncStream.makeStream(of: (Request, Waiter).self)
    let signingMarks = SigningMarks()
    private let state = Mutex(Status())
    private let isUnfenced = Atomic(false)

    init(clock: any SignerClock) { self.clock = clock }

    var status: Status { state.withLock { $0 } }

    func update(_ change: (inout Status) -> Void) { state.withLock { change(&$0) } }

    /// Why only the journal protects at the moment.
    var trouble: String? {
        if let trouble = status.trouble { return trouble }
        guard isUnfenced.load(ordering: .relaxed), status.report?.hasNoLog == false else { return nil }
        return "The gateway doesn't get the signer's Renclave-Position header. Make each proxy pass it on."
    }

    /// - Returns: whether that is news.
    func record(isUnfenced new: Bool) -> Bool { isUnfenced.exchange(new, ordering: .relaxed) != new }

    // MARK: Readings

    func report(_ demand: LogDemand, for account: AccountName, in term: Term?) async -> LogReport {
        if let report = status.report(meeting: demand, of: account, in: term) { return report }
        return await ask(.read(after: clock.instant, .nothing))[account]
    }

    /// The journal has the audit log's IDs once this returns, as far as that can be read.
    func firstReport(in term: Term?) async -> LogReport {
        let known = status
        if known.term == term, let report = known.report { return report }
        return await ask(.read(after: clock.instant - .seconds(3600), .nothing)).overall
    }

    func ask(_ request: Request) async -> LogReports {
        await withCheckedContinuation { waiter in
            if case .terminated = requests.continuation.yield((request, waiter)) { waiter.resume(returning: .stopping) }
        }
    }
}

/// One address on one chain.
struct AccountName: Hashable, Sendable {
    let chain: ChainName
    let address: Address
}

extension AccountName {
    init(_ row: AccountRow) { self.init(chain: row.chain, address: row.sender) }

    /// As the audit log names it, which has a chain's ID only for EVM chains. The journal stores decisions under it.
    var payer: String {
        Self.payer(network: chain.network.name, chainID: chain.evmID?.description, address: address.description)
    }

    static func payer(network: String, chainID: String?, address: String) -> String {
        [network, chainID, address].compactMap(\.self).joined(separator: " ")
    }
}

extension LogReports {
    static var stopping: LogReports { LogReports(LogReport(failure: "The signer is shutting down.")) }
}

extension LogReport {
    init(failure: String) {
        self.init()
        self.failure = failure
    }
}

extension ChainContext {
    /// A deposit address reads no log, unless it's watched.
    func report(_ demand: LogDemand, for payer: Payer, on chain: ChainName) async -> LogReport {
        if payer.isDeposit {
            let isWatched = (try? await watchedType.covers(payer.wallet.origin, isOwn: false)) ?? true
            return isWatched ? await sweepLog.report(demand) : LogReport()
        }
        return await readings.report(demand, for: AccountName(chain: chain, address: payer.address), in: journal.term)
    }
}

extension Payments {
    var role: SignerHealth.Role {
        guard journal.isUsable else { return .withoutJournal }
        guard let term = journal.term else { return .standby }
        // A signer that needs a person must stay reachable for the confirmation.
        let status = readings.status
        return status.term == term && status.reports?.awaitsLog != true ? .sender : .comparing
    }

    /// A new journal can take minutes, and probes must get their responses meanwhile.
    func awaitFirstReading(atMost limit: Duration) async {
        let end = clock.instant + limit
        while role == .comparing, readings.status.term == nil, clock.instant < end {
            guard (try? await clock.pause(for: .milliseconds(2))) != nil else { return }
        }
    }
}

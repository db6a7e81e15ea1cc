// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import GatewayAccess
import HTTPClient
import Intent
import Logging
import Networks
import PaymentJournal
import SignerAPI
import TextFormats
import Timing

/// Tells the gateway the signer's balances and the states of its recent payments. No payment waits for it, and none of
/// its failures reaches a client.
actor Reporter {
    /// Payments wait for the journal's lock, so each read is short.
    private static let paymentsPerRead = 100
    /// For each of the two steps before a command exits.
    private static let lastStepLimit = Duration.seconds(3)

    private let terms: PaymentTerms
    private let gateway: GatewayClient
    /// nil inside a command.
    private let health: HealthWatch?
    private let logger: Logger
    private let start: Instant
    private var schedule = ReportSchedule()
    private var recent = RecentPayments()
    /// How far ``recent`` has followed the journal.
    private var position: (term: Term, event: Int64, mark: JournalMark?)?
    private var hasPromised = false
    private var lastReview = Duration.zero
    private var lists: [(name: String, summary: ReportedList)] = []
    /// Those whose summaries are outdated.
    private var changedLists: Set<String> = []
    private var nextListReading = Duration.zero
    private var balances: (list: [WrittenJSON], time: Duration)?

    init(terms: PaymentTerms, gateway: GatewayClient, health: HealthWatch?, logger: Logger) {
        self.health = health
        self.terms = terms
        self.gateway = gateway
        self.logger = logger
        start = terms.payments.clock.instant
    }

    private nonisolated var clock: any SignerClock { terms.payments.clock }
    private var now: Duration { clock.instant - start }
    private var journal: Journal { terms.payments.journal }

    /// Balances have their own timer, so that a node that hangs delays no report.
    ///
    /// - Parameter gate: of a signer inside a command.
    nonisolated func timers(after gate: SendingGate? = nil) -> [SignerTimer] {
        [
            TimerName.report.timer { if gate?.isOpen ?? true { await self.reportIfDue() } },
            TimerName.reportedBalances.timer { await self.readBalancesIfDue() },
        ]
    }

    /// Reports during a command's work, and once more at its end, unless it has only read the journal.
    nonisolated func reporting<Value>(
        after gate: SendingGate?, during work: () async throws -> Value
    ) async throws -> Value {
        let before = await lastEvent()
        let result: Result<Value, any Error> = await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.clock.run(self.timers(after: gate)) }
            defer { group.cancelAll() }
            do { return .success(try await work()) } catch { return .failure(error) }
        }
        if await lastEvent() != before || gate?.isOpen == true {
            try? await withTimeLimit(Self.lastStepLimit) {
                try await self.catchUp()
                try await self.readBalances(spacing: .zero)
            }
            try? await withTimeLimit(Self.lastStepLimit) { if try await self.catchUp() { await self.send() } }
        }
        return try result.get()
    }

    private func lastEvent() async -> Int64? { try? await journal.read { try $0.lastEvent() } }

    private func reportIfDue() async {
        guard schedule.mayReport(at: now) else { return }
        let isCurrent = (try? await catchUp()) == true
        let hasProblems = await health?.problems.isEmpty == false
        // A sender that can't read its journal still reports that.
        guard isCurrent || hasProblems && journal.term != nil, schedule.isReportDue(at: now) else { return }
        await send()
    }

    /// Reads the payments that have changed.
    ///
    /// - Returns: false on a standby, which leaves reports to the signer that sends.
    @discardableResult
    private func catchUp() async throws -> Bool {
        guard let term = journal.term else { return false }
        let known = position?.term == term ? position?.event : nil
        let mark = journal.mark
        var (event, changed) = (known ?? 0, Set<Int64>())
        if known == nil || journal.mayHaveChanged(since: position?.mark) {
            (event, changed) = try await journal.read { try $0.paymentsToReport(afterEvent: known) }
        }
        let isReviewDue = now >= lastReview + ReportSchedule.heartbeat
        let items = try await read(changed.union(isReviewDue ? recent.unsettled : []).sorted())
        if known == nil { recent = RecentPayments() }
        if !items.isEmpty { recent.record(items) }
        if items.contains(where: { changed.contains($0.number) }) { schedule.recordChange(at: now) }
        if isReviewDue { lastReview = now }
        position = (term, event, mark)
        changedLists.formUnion(items.compactMap(\.list))
        if !items.isEmpty || now >= nextListReading { changedLists.formUnion(recent.listsInInbox) }
        if !changedLists.isEmpty { try await readLists() }
        return true
    }

    /// Rows are announced, and begin to wait for a budget, without an event.
    private func readLists() async throws {
        let (caller, start) = (terms.payments.caller, now)
        let outdated = changedLists
        var found: [(name: String, summary: ReportedList)] = []
        for name in recent.lists {
            if !outdated.contains(name), let known = lists.first(where: { $0.name == name }) {
                found.append(known)
                continue
            }
            let rows = try await journal.read { try $0.rows(ofList: name, caller: caller) }
            found.append((name, ReportedList(name: name, rows: rows)))
        }
        changedLists.subtract(outdated)
        if found.map(\.summary) != lists.map(\.summary) { schedule.recordChange(at: now) }
        lists = found
        nextListReading = now + max(.seconds(5), (now - start) * 100)
    }

    /// Signers that share a journal each report the payments of their own addresses.
    private func read(_ numbers: [Int64]) async throws -> [RecentPayments.Item] {
        let payments = terms.payments
        var items: [RecentPayments.Item] = []
        for first in stride(from: 0, to: numbers.count, by: Self.paymentsPerRead) {
            try Task.checkCancellation()
            let page = Array(numbers[first...].prefix(Self.paymentsPerRead))
            let reports = try await journal.read { try $0.reports(numbered: page) }
            for report in reports where payments.chains.contains(where: { $0.owns(report.account) }) {
                items.append(RecentPayments.Item(report.reported))
            }
        }
        return items
    }

    /// Withdraws the promise of another report, so that the gateway doesn't take a clean stop for a failure.
    func signOff() async {
        guard hasPromised, journal.term != nil else { return }
        try? await withTimeLimit(Self.lastStepLimit) { await self.send(isLast: true) }
    }

    private func healthFields(isLast: Bool) async -> WrittenJSON.Members {
        guard let health else { return [] }
        let problems = await health.problems.prefix(ReportCalls.mostProblems).map {
            WrittenJSON.object([
                ("kind", .text($0.kind.rawValue)), ("subject", .text($0.chain)), ("text", .reported($0.text)),
            ])
        }
        let next = WrittenJSON(.number(1000 * ReportSchedule.longestSilence.components.seconds))
        return [("problems", problems.isEmpty ? nil : .list(problems)), ("next_ms", isLast ? nil : next)]
    }

    private func send(isLast: Bool = false) async {
        let added = await healthFields(isLast: isLast)
        let time = now
        let age = balances.map { WrittenJSON(.number(1000 * (time - $0.time).components.seconds)) }
        var head: WrittenJSON.Members = [
            ("signer", .text(terms.payments.signerName)), ("caller", .reported(terms.payments.caller)),
            ("balances", .list(balances?.list ?? [])), ("balances_age_ms", age), ("open", recent.open),
        ]
        head += added
        if !lists.isEmpty { head.append(("lists", .list(lists.map { WrittenJSON(valid: $0.summary.json) }))) }
        if !added.isEmpty { hasPromised = true }
        let room = schedule.mostBytes - WrittenJSON.object(head + [("payments", .list([]))]).bytes.count
        let body = WrittenJSON.object(head + [("payments", recent.list(within: room))]).bytes
        let status = try? await gateway.call(ReportCalls.add, body).status
        schedule.recordReport(of: body.count, madeAt: time, status: status)
        if let status, status != 200 { logger.debug("the gateway refused a report", metadata: ["status": "\(status)"]) }
    }

    private func readBalancesIfDue() async {
        guard journal.term != nil, schedule.areBalancesDue(at: now, isWatching: recent.hasWatched) else { return }
        schedule.postponeBalances(at: now)
        try? await readBalances(spacing: .milliseconds(200))
    }

    /// A freeze costs no node calls.
    private func readBalances(spacing: Duration) async throws {
        guard try await !terms.rules.runs().contains(where: \.isFrozen) else { return }
        let time = now
        let list = try await terms.reportedBalances(beside: recent, spacing: spacing)
        balances = (list, time)
        schedule.recordBalances(count: list.count, from: time, to: now)
    }
}

extension Records {
    /// - Parameter event: nil for the newest payments and all open ones.
    /// - Returns: also the last event.
    fileprivate func paymentsToReport(afterEvent event: Int64?) throws -> (Int64, Set<Int64>) {
        if let event {
            let rows = try database.run("SELECT number, payment FROM events WHERE number > ?", [event])
            let payments = Set(try rows.map { try $0["payment"] as Int64 })
            return (try rows.map { try $0["number"] as Int64 }.max() ?? event, payments.subtracting([0]))
        }
        let newest = "SELECT number FROM payments ORDER BY number DESC LIMIT \(ReportCalls.mostPayments)"
        var rows = try database.run(newest)
        for state in StateName.open { rows += try database.run("SELECT number FROM payments WHERE state = ?", [state]) }
        return (try lastEvent(), Set(try rows.map { try $0["number"] as Int64 }))
    }
}

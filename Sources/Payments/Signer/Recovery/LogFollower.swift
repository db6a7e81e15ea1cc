// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Logging
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats
import Timing

/// Reads the audit log from the journal's ``Bookmark``, imports what the journal lacks, and tells the engines. It does
/// so at each start and takeover, whenever an engine asks, and in between to keep those readings short.
///
/// It only does the I/O. ``ReadingSchedule``, ``LogComparison`` and ``ImportPlan`` decide, also in the simulation.
struct LogFollower {
    /// The wall clock dates what is stored, and the other one spaces the readings.
    private typealias Time = (moment: Moment, instant: Instant)

    private let payments: Payments
    /// nil if nothing is verified, or the journal takes no IDs.
    private let log: PaymentLog?
    /// nil before the first term.
    private var schedule: ReadingSchedule?

    private init(_ payments: Payments, log: PaymentLog?) {
        self.payments = payments
        self.log = log?.waitingAtRateLimit(on: payments.clock)
    }

    /// The signer's follower, and in a sweep that of the deposits.
    static func all(for payments: Payments, client: WalletClient, options: SendingOptions) -> [LogFollower] {
        let log = payments.journal.isDurable && client.trust != nil ? options.log?(client.gateway) : nil
        let readings = [payments.readings, options.sweep?.depositReadings].compactMap(\.self)
        return readings.map { LogFollower(payments.followed(through: $0), log: log) }
    }

    private var readings: LogReadings { payments.readings }

    private var now: Time { (payments.clock.now, payments.clock.instant) }

    /// Runs until its task is cancelled.
    consuming func run() async {
        for await (request, waiter) in readings.requests.stream {
            waiter.resume(returning: Task.isCancelled ? .stopping : await serve(request))
        }
    }

    private mutating func serve(_ request: LogReadings.Request) async -> LogReport {
        do {
            var present = try schedule(of: payments.journal.requireTerm())
            defer { schedule = present }
            return try await serve(request, by: &present)
        } catch {
            let report = LogReport(failure: SignerError(error).sentence)
            if payments.journal.term != nil, !Task.isCancelled { record(trouble: report.failure) }
            return report
        }
    }

    private func schedule(of term: Term) -> ReadingSchedule {
        if let schedule, schedule.term == term { return schedule }
        readings.update { $0.beginTerm() }
        return ReadingSchedule(term: term, startingAt: now.moment)
    }

    private func serve(_ request: LogReadings.Request, by schedule: inout ReadingSchedule) async throws -> LogReport {
        switch request {
        case .read(let time, let acceptance):
            let isAnswered = schedule.hasAnswered(requestAt: time, accepting: acceptance, key: payments.bookmarkKey)
            if isAnswered, let report = readings.status.report { return report }
            return try await read(accepting: acceptance, by: &schedule)
        case .add(let extract):
            let importer = importer(for: schedule, at: now.moment)
            let outcome = try await importer.add(importer.unknown(in: extract), checksAll: true)
            return outcome.hasFoundLoss ? try await read(accepting: .nothing, by: &schedule) : LogReport()
        case .tick:
            let hasTrouble = readings.status.trouble != nil
            switch schedule.tick(key: payments.bookmarkKey, hasTrouble: hasTrouble, at: now.instant) {
            case .none: return LogReport()
            case .readingAfter(let event):
                if (try? await payments.journal.read { try $0.lastEvent() }) == event { return LogReport() }
            case .reading: break
            }
            return try await read(accepting: .nothing, by: &schedule)
        }
    }

    private func importer(for schedule: ReadingSchedule, at now: Moment) -> LogImporter {
        LogImporter(payments: payments, term: schedule.term, intactSince: schedule.intactSince, now: now)
    }

    // MARK: One reading

    private func read(accepting acceptance: LogAcceptance, by schedule: inout ReadingSchedule) async throws -> LogReport
    {
        let (began, accounts, key) = (now, payments.knownAccounts.map(\.name), payments.bookmarkKey)
        let (start, event) = try await payments.journal.read { [payments] records in
            let rows = try payments.followedRows(in: records)
            return try (LogComparison(of: accounts, rows: rows, key: key, in: records), records.lastEvent())
        }
        let importer = importer(for: schedule, at: began.moment)
        var comparison = start
        comparison.add(unknown: try await importer.unknown(in: start.bookmark.unmatched))
        var reading: LogReading?
        if let log, !accounts.isEmpty {
            reading = try await log.read(after: start.bookmark.position, of: accounts) { page in
                comparison.add(unknown: try await importer.unknown(in: page), of: page)
            }
        }
        let outcome = try await importer.add(comparison.unknown, checksAll: false)
        let verdict = comparison.verdict(on: reading, after: outcome, accepting: acceptance)

        try await importer.tell(verdict.report, to: verdict.covered)
        if let settlement = verdict.settlement {
            try await payments.journal.write(in: schedule.term) { [time = now.moment] records in
                try records.store(settlement, as: key, at: time)
            }
        }
        if verdict.endsRecovery {
            payments.monitor.logger.warning(
                "the journal went back in time, and has been recovered from the audit log",
                metadata: ["hint": "send all unfinished payments again with the same IDs"])
        }
        schedule.record(verdict, key: key, event: event, from: began.instant, to: now.instant)
        readings.update { $0.take(verdict, in: schedule.term) }
        record(trouble: verdict.trouble)
        return verdict.result
    }

    private func record(trouble: String?) {
        guard readings.status.trouble != trouble else { return }
        readings.update { $0.trouble = trouble }
        guard let trouble else { return }
        payments.monitor.logger.warning(
            "cannot compare the journal with the audit log", metadata: ["cause": "\(trouble)"])
    }
}

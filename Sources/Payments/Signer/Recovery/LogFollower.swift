// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Logging
import Networks
import NodeAccess
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats
import Timing

/// Reads the audit log from each address's ``Bookmark``, imports what the journal lacks, and tells the engines. It does
/// so at each start and takeover, whenever an engine asks, and in between to keep those readings short.
///
/// It only does the I/O. ``ReadingSchedule``, ``LogComparison`` and ``ImportPlan`` decide, also in the simulation.
struct LogFollower {
    /// The wall clock dates what is stored, and the other one spaces the readings.
    private typealias Time = (moment: Moment, instant: Instant)

    private let payments: Payments
    /// nil if nothing is verified, or the journal takes no IDs.
    private let log: PaymentLog?
    private let copier: LogCopier?
    /// nil before the first term.
    private var schedule: ReadingSchedule?

    init(_ payments: Payments, client: WalletClient, options: SendingOptions, copier: LogCopier?) {
        self.payments = payments
        self.copier = copier
        log = PaymentLog(for: payments.journal, client: client, options: options, clock: payments.clock)
    }

    private var readings: LogReadings { payments.readings }

    private var now: Time { (payments.clock.now, payments.clock.instant) }

    /// Runs until its task is cancelled.
    consuming func run() async {
        for await (request, waiter) in readings.requests.stream {
            waiter.resume(returning: Task.isCancelled ? .stopping : await serve(request))
        }
    }

    private mutating func serve(_ request: LogReadings.Request) async -> LogReports {
        do {
            var present = try schedule(of: payments.journal.requireTerm())
            defer { schedule = present }
            return try await serve(request, by: &present)
        } catch {
            let report = LogReport(failure: SignerError(error).sentence)
            if payments.journal.term != nil, !Task.isCancelled { record(trouble: report.failure) }
            return LogReports(report)
        }
    }

    private func schedule(of term: Term) -> ReadingSchedule {
        if let schedule, schedule.term == term { return schedule }
        readings.update { $0.beginTerm() }
        return ReadingSchedule(term: term)
    }

    private func serve(_ request: LogReadings.Request, by schedule: inout ReadingSchedule) async throws -> LogReports {
        let nothing = LogReports(LogReport())
        switch request {
        case .read(let time, let acceptance):
            let isAnswered = schedule.hasAnswered(requestAt: time, accepting: acceptance, key: payments.accountsKey)
            if isAnswered, let reports = readings.status.reports { return reports }
            return try await read(accepting: acceptance, by: &schedule)
        case .add(let extract):
            let importer = importer(for: schedule, at: now.moment)
            let outcome = try await importer.add(importer.unknown(in: extract), meaning: .loss, checksAll: true)
            return outcome.hasFoundLoss ? try await read(accepting: .nothing, by: &schedule) : nothing
        case .tick:
            let hasTrouble = readings.status.trouble != nil
            switch schedule.tick(key: payments.accountsKey, hasTrouble: hasTrouble, at: now.instant) {
            case .none: return nothing
            case .readingAfter(let event):
                if (try? await payments.journal.read { try $0.lastEvent() }) == event { return nothing }
            case .reading: break
            }
            return try await read(accepting: .nothing, by: &schedule)
        }
    }

    private func importer(for schedule: ReadingSchedule, at now: Moment) -> LogImporter {
        LogImporter(payments: payments, term: schedule.term, now: now)
    }

    // MARK: One reading

    private func read(
        accepting acceptance: LogAcceptance, by schedule: inout ReadingSchedule
    ) async throws -> LogReports {
        let (began, accounts, key) = (now, payments.knownAccounts.map(\.name), payments.accountsKey)
        let start = try await payments.journal.read { [payments] in try Start(of: accounts, of: payments, in: $0) }
        let hasNonces = log != nil && payments.chains.contains { $0.context.nodes.network == .ethereum }
        let needsNonces = { (hasLoss: Bool) in
            hasNonces && start.comparisons.contains { $0.needsNonces(afterLoss: hasLoss) }
        }
        // First, so that a complete log has each nonce that was used by then.
        let nodeFailure = needsNonces(false) ? await payments.countUsedNonces() : nil

        let importer = importer(for: schedule, at: began.moment)
        let (read, unknown) = try await readLog(for: start.comparisons, importer)
        let meaning = schedule.meaningOfUnknownID(key: key, isWhole: read.allSatisfy { $0.1?.isWhole == true })
        let outcome = try await importer.add(unknown, meaning: meaning, checksAll: false)
        if needsNonces(outcome.hasFoundLoss), !needsNonces(false) {
            // The loss has left a mark, so the next reading begins with the nonces.
            return try await self.read(accepting: acceptance, by: &schedule)
        }
        var nonces = NonceEvidence(failure: nodeFailure)
        if needsNonces(false), nodeFailure == nil { nonces = try await payments.nonceEvidence(afterReading: accounts) }
        let verdicts = read.map { comparison, reading in
            comparison.verdict(on: reading, after: outcome, nonces: nonces, accepting: acceptance)
        }

        try await settle(verdicts, hasMark: start.hasMark, importer)
        let reports = verdicts.isEmpty ? LogReports(start.reportWithoutAddress) : LogReports(verdicts)
        schedule.record(verdicts, key: key, event: start.event, from: began.instant, to: now.instant)
        readings.update { $0.take(reports, in: schedule.term) }
        record(trouble: verdicts.trouble)
        return reports
    }

    /// The addresses whose bookmarks have one position share a reading. Usually, all do.
    ///
    /// - Returns: each address with its reading, and what the journal lacks.
    private func readLog(
        for comparisons: [LogComparison], _ importer: LogImporter
    ) async throws -> ([(LogComparison, LogReading?)], LogExtract) {
        var (rest, unknown) = (comparisons, LogExtract())
        var read: [(LogComparison, LogReading?)] = []
        // Once in a term is enough, because an engine keeps them.
        for each in rest where readings.status.reports?.covers(each.account) != true {
            unknown.append(try await importer.unknown(in: each.bookmark.unmatched))
        }
        while let first = rest.first {
            let position = first.bookmark.position
            var group = rest.filter { $0.bookmark.position == position }
            rest.removeAll { $0.bookmark.position == position }
            let caller = payments.caller.isEmpty ? nil : payments.caller
            let accounts = group.map(\.account)
            let reading = try await log?.read(after: position, of: accounts, caller: caller, copier: copier) { page in
                let lacking = try await importer.unknown(in: page)
                unknown.append(lacking)
                for place in group.indices {
                    group[place].count(page)
                    group[place].keepRivals(in: page, unknown: lacking)
                }
            }
            read += group.map { ($0, reading) }
        }
        return (read, unknown)
    }

    private func settle(_ verdicts: [LogVerdict], hasMark: Bool, _ importer: LogImporter) async throws {
        let byAccount = Dictionary(verdicts.map { ($0.account, $0) }) { first, _ in first }
        let stopped = readings.status.reports?.obstacles ?? [:]
        if verdicts.hasNewDoubts {
            try await payments.journal.write(in: importer.term) { try $0.storeDoubts(verdicts) }
        }
        try await importer.tellEngines { account, row in
            guard let verdict = byAccount[account] else { return nil }
            return verdict.isNews(for: row, wasStopped: stopped[account] != nil) ? verdict.report : nil
        }
        guard verdicts.needsWrite(hasMark: hasMark) else { return }
        try await payments.journal.write(in: importer.term) { [time = now.moment] in try $0.store(verdicts, at: time) }
        guard verdicts.contains(where: \.endsRecovery) else { return }
        payments.monitor.logger.warning(
            "the journal went back in time, and has been recovered from the audit log",
            metadata: ["hint": "send all unfinished payments again with the same IDs"])
    }

    private func record(trouble: String?) {
        guard readings.status.trouble != trouble else { return }
        readings.update { $0.trouble = trouble }
        guard let trouble else { return }
        payments.monitor.logger.warning(
            "cannot compare the journal with the audit log", metadata: ["cause": "\(trouble)"])
    }
}

/// What the journal shows when a reading begins.
private struct Start: Sendable {
    let comparisons: [LogComparison]
    let hasMark: Bool
    let event: Int64
    /// For when no node has told its chain.
    private(set) var reportWithoutAddress = LogReport(LogReading(hasNoLog: true))

    init(of accounts: [AccountName], of payments: Payments, in records: Records) throws {
        let rows = try payments.rows(in: records)
        comparisons = try LogComparison.all(of: accounts, rows: rows, caller: payments.caller, in: records)
        hasMark = try records.stopsNewAccounts()
        event = try records.lastEvent()
        if accounts.isEmpty { reportWithoutAddress.hasGoneBack = try records.hasGoneBack(rows: rows) }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Logging
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// Reads the audit log from the journal's ``Bookmark``, imports what the journal lacks, and tells the engines. It does
/// so at each start and takeover, whenever an engine asks, and in between to keep those readings short.
struct LogFollower {
    private static let tick = Duration.milliseconds(250)
    private static let busyPause = Duration.seconds(5)
    private static let idlePause = Duration.seconds(120)

    /// What the journal shows at the start of a reading.
    private struct Start: Sendable {
        let bookmark: Bookmark
        let isNew: Bool
        let hasMark: Bool
        /// Those of this signer.
        let rows: [AccountRow]

        /// Earlier releases kept the journal's own mark for good, so it counts only beside those of the accounts.
        var hasGoneBack: Bool { hasMark && (rows.isEmpty || rows.contains(where: \.isRestored)) }
    }

    private let payments: Payments
    /// nil if nothing is verified, or the journal takes no IDs.
    private let log: PaymentLog?
    private let options: SendingOptions
    private var term: (number: Term, start: Moment, hasRead: Bool)?
    private var last: (start: ContinuousClock.Instant, key: Int64, event: Int64?)?
    private var nextLook = ContinuousClock.now

    private init(_ payments: Payments, log: PaymentLog?, options: SendingOptions) {
        self.payments = payments
        self.log = log
        self.options = options
    }

    /// The signer's follower, and in a sweep that of the deposits.
    static func all(for payments: Payments, client: WalletClient, options: SendingOptions) -> [LogFollower] {
        let log = payments.journal.isDurable && client.trust != nil ? options.log?(client.gateway) : nil
        let readings = [payments.readings, options.sweep?.depositReadings].compactMap(\.self)
        return readings.map { LogFollower(payments.followed(through: $0), log: log, options: options) }
    }

    private var readings: LogReadings { payments.readings }

    /// Runs until its task is cancelled.
    consuming func run() async {
        let (requests, follows) = (readings.requests, options.followsLog)
        var follower = self
        await withDiscardingTaskGroup { group in
            group.addTask {
                while follows, (try? await Task.sleep(for: Self.tick)) != nil {
                    requests.continuation.yield((.tick, nil))
                }
            }
            for await (request, waiter) in requests.stream {
                let report = Task.isCancelled ? .stopping : await follower.serve(request)
                waiter?.resume(returning: report)
            }
        }
    }

    private mutating func serve(_ request: LogReadings.Request) async -> LogReport {
        do {
            let term = try beginTermIfNew()
            switch request {
            case .read(let time, let acceptance):
                let isCurrent =
                    acceptance == .nothing && last?.start ?? time > time && last?.key == payments.bookmarkKey
                if isCurrent, let report = readings.status.report { return report }
                return try await read(in: term, accepting: acceptance)
            case .add(let extract):
                let importer = importer(in: term)
                let hasFoundLoss = try await importer.add(importer.unknown(in: extract), checksAll: true).hasFoundLoss
                return hasFoundLoss ? try await read(in: term, accepting: .nothing) : LogReport()
            case .tick: return await isDue() ? try await read(in: term, accepting: .nothing) : LogReport()
            }
        } catch {
            let report = LogReport(failure: SignerError(error).sentence)
            if payments.journal.term != nil, !Task.isCancelled { record(trouble: report.failure) }
            return report
        }
    }

    private mutating func beginTermIfNew() throws -> Term {
        let present = try payments.journal.requireTerm()
        guard term?.number != present else { return present }
        term = (present, .now, false)
        last = nil
        nextLook = .now
        readings.update { $0 = LogReadings.Status(lastForeignPayment: $0.lastForeignPayment) }
        return present
    }

    private mutating func isDue() async -> Bool {
        if let last, last.key != payments.bookmarkKey { return true }
        guard .now >= nextLook else { return false }
        nextLook = .now + Self.busyPause
        guard let last, readings.status.trouble == nil, .now < last.start + Self.idlePause else { return true }
        return (try? await payments.journal.read { try $0.lastEvent() }) != last.event
    }

    private func importer(in term: Term) -> LogImporter {
        // Only a signer whose journal has stayed open knows that it has lost nothing.
        let start = self.term.flatMap { $0.hasRead ? $0.start : nil }
        return LogImporter(payments: payments, term: term, intactSince: start)
    }

    // MARK: One reading

    private mutating func read(in term: Term, accepting acceptance: LogReadings.Acceptance) async throws -> LogReport {
        let (began, accounts, key) = (ContinuousClock.now, payments.knownAccounts, payments.bookmarkKey)
        let (start, event) = try await payments.journal.read { [payments] records in
            let rows = try payments.followedRows(in: records)
            let bookmark = try records.bookmark(key)
            // Other signers can share the journal.
            let isNew = try bookmark == nil && !records.hasPayments(of: rows)
            let start = try Start(
                bookmark: bookmark ?? Bookmark(), isNew: isNew, hasMark: records.stopsNewAccounts(), rows: rows)
            return (start, try records.lastEvent())
        }
        let importer = importer(in: term)
        var (report, extract) = (LogReport(), try await importer.unknown(in: start.bookmark.unmatched))
        var bookmark = Bookmark(after: start.bookmark)
        var reading = LogReading(hasNoLog: true)
        if let log, !accounts.isEmpty {
            reading = try await log.read(after: bookmark.position, of: accounts.map(\.name)) { page in
                bookmark.signatureCount += Int64(page.signatures.count)
                extract.append(try await importer.unknown(in: page))
            }
        }
        let outcome = try await importer.add(extract, checksAll: false)
        report.take(reading)
        report.hasGoneBack = start.hasGoneBack || outcome.hasFoundLoss
        report.isNew = start.isNew
        report.accept(acceptance)

        let covered = accounts.filter { !outcome.skipped.contains($0.name) }
        try await importer.tell(covered, report)
        let obstacle = report.obstacle(isRestored: start.rows.contains(where: \.isRestored))
        if obstacle == nil, let first = accounts.first?.name {
            let isPassed = reading.outages.isEmpty && reading.position != nil && outcome.skipped.isEmpty
            bookmark.advance(over: reading)
            bookmark.gaps = report.isAccepted ? [] : bookmark.gaps + reading.gaps
            try await settle(report, after: start, at: isPassed ? bookmark : start.bookmark, key, first, in: term)
            (report.hasGoneBack, report.isNew) = (false, false)
        }
        if reading.failure == nil, !accounts.isEmpty { self.term?.hasRead = true }
        last = (began, key, event)
        // During an outage, each reading starts at the same place, and takes longer than the last.
        nextLook = .now + max(obstacle == nil ? Self.busyPause : .seconds(1), began.duration(to: .now) * 10)
        publish(report, covering: covered, obstacle, passed: bookmark.gaps)
        return report
    }

    /// The engines have stopped their waiting payments by now, so clients can repeat them after the event.
    private func settle(
        _ report: LogReport, after start: Start, at bookmark: Bookmark, _ key: Int64, _ account: AccountName,
        in term: Term
    ) async throws {
        guard report.hasGoneBack || start.hasMark || start.isNew || bookmark != start.bookmark else { return }
        try await payments.journal.write(in: term) { records in
            try records.save(bookmark, as: key)
            guard try records.stopsNewAccounts() else { return }
            try records.admitNewAccounts()
            // A signer can have stopped after its engines resumed, so every mark ends with the event.
            try records.addEventOfRestore(for: account.address, on: account.chain, at: .now)
        }
        guard report.hasGoneBack else { return }
        payments.monitor.logger.warning(
            "the journal went back in time, and has been recovered from the audit log",
            metadata: ["hint": "send all unfinished payments again with the same IDs"])
    }

    private func publish(
        _ report: LogReport, covering accounts: [KnownAccount], _ obstacle: SignerError?, passed gaps: [String]
    ) {
        readings.update { [term] status in
            status.term = term?.number
            status.report = report
            status.accounts = Set(accounts.map(\.name))
        }
        let missing = report.missing + gaps.filter { !report.missing.contains($0) }
        let causes = log == nil || accounts.isEmpty ? [] : [report.failure].compactMap(\.self) + missing
        record(trouble: obstacle?.sentence ?? (causes.isEmpty ? nil : causes.joined(separator: " ")))
    }

    private func record(trouble: String?) {
        guard readings.status.trouble != trouble else { return }
        readings.update { $0.trouble = trouble }
        guard let trouble else { return }
        payments.monitor.logger.warning(
            "cannot compare the journal with the audit log", metadata: ["cause": "\(trouble)"])
    }
}

extension LogReport {
    fileprivate mutating func take(_ reading: LogReading) {
        hasNoLog = reading.hasNoLog
        failure = reading.failure
        missing = hasNoLog ? ["There is no audit log that the signer can verify."] : reading.outages + reading.gaps
    }

    fileprivate mutating func accept(_ acceptance: LogReadings.Acceptance) {
        switch acceptance {
        case .nothing: break
        case .named(let sentence):
            let hasSeenAll = hasNoLog || missing.allSatisfy { sentence?.contains($0) == true }
            isAccepted = failure == nil && hasSeenAll
        case .everything: isAccepted = true
        }
    }
}

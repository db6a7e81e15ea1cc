// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import SignerAPI
import TextFormats

@testable import PaymentEngine
@testable import PaymentJournal
@testable import Signer

/// What one process of the signer remembers between its readings of the audit log.
final class SimulatedFollower {
    let accounts: [AccountName]
    var schedule: ReadingSchedule
    var status = LogReadings.Status()
    /// Only distances from it matter.
    private let origin = ContinuousClock.now

    init(for rows: [AccountRow], term: Term) {
        accounts = rows.map(AccountName.init)
        schedule = ReadingSchedule(term: term)
    }

    func instant(at now: Moment) -> ContinuousClock.Instant { origin + .milliseconds(now.milliseconds) }
}

// Stands in for the I/O of `LogFollower` and `LogImporter`. `ReadingSchedule`, `LogComparison` and `ImportPlan` decide,
// as they do in a signer. The process can crash before each write.

extension Simulation {
    private struct Crash: Error {}

    private static var key: Int64 { 0 }

    /// Events would make long runs too slow, and each comes with a commit.
    private var lastEvent: Int64 { Int64(signer.commitCount) }

    var bookmark: Bookmark? {
        get throws { try signer.records.bookmarks(of: follower?.accounts ?? [], caller: "").first?.bookmark }
    }

    func tickFollower() throws {
        guard signer.engine != nil, let follower else { return }
        let hasTrouble = follower.status.trouble != nil
        switch follower.schedule.tick(key: Self.key, hasTrouble: hasTrouble, at: follower.instant(at: now)) {
        case .none, .readingAfter(event: lastEvent): break
        case .reading, .readingAfter: try readLog()
        }
    }

    /// What the engine gets when it asks; nil after a crash.
    func report(for demand: LogDemand) throws -> LogReport? {
        guard let follower, let account = follower.accounts.first else { return nil }
        if let known = follower.status.report(meeting: demand, of: account, in: follower.schedule.term) { return known }
        return try readLog() == nil ? nil : follower.status.reports?[account]
    }

    /// - Parameter isAddressInUse: whether another process holds the address, so that its engine can't be reached.
    /// - Returns: nil after a crash.
    @discardableResult
    func readLog(accepting acceptance: LogAcceptance = .nothing, isAddressInUse: Bool = false) throws -> LogReport? {
        guard signer.engine != nil, let follower, let account = follower.accounts.first else { return nil }
        let (records, event) = (signer.records, lastEvent)
        var comparison = try LogComparison.all(of: [account], rows: records.accounts(), caller: "", in: records)[0]
        let hasMark = try records.stopsNewAccounts()
        let (page, reading) = gateway.readLog(after: comparison.bookmark.position, of: account)
        let unknown = try records.unknown(in: page)
        comparison.count(page)
        do {
            let meaning = follower.schedule.meaningOfUnknownID(key: Self.key, isWhole: reading.isWhole)
            let outcome = try add(unknown, meaning: meaning, by: follower, isAddressInUse: isAddressInUse)
            let verdict = comparison.verdict(
                on: reading, after: outcome, nonces: NonceEvidence(), accepting: acceptance)
            if [verdict].hasNewDoubts { try write { try $0.storeDoubts([verdict]) } }
            let wasStopped = follower.status.reports?.obstacles[account] != nil
            if !isAddressInUse, verdict.isNews(for: try signer.records.accounts().first, wasStopped: wasStopped) {
                try ask(.take(verdict.report))
            }
            if [verdict].needsWrite(hasMark: hasMark) { try write { try $0.store([verdict], at: now) } }
            if verdict.endsRecovery { seen["recovery", default: 0] += 1 }
            let instant = follower.instant(at: now)
            follower.schedule.record([verdict], key: Self.key, event: event, from: instant, to: instant)
            follower.status.take(LogReports([verdict]), in: follower.schedule.term)
            follower.status.trouble = verdict.trouble
            return verdict.result
        } catch is Crash {
            return nil
        }
    }

    private func add(
        _ extract: LogExtract, meaning: ImportFinding, by follower: SimulatedFollower, isAddressInUse: Bool
    ) throws -> ImportOutcome {
        let finding = try signer.records.lacksID(among: extract.signatures) ? meaning : ImportFinding.nothing
        let plan = ImportPlan(
            for: extract, showing: finding, accounts: follower.accounts, caller: signer.settings.caller,
            checksAll: false)
        var outcome = plan.outcome
        for step in plan.steps {
            switch step {
            case .markLoss:
                follower.status.reports = nil
                try write { try $0.markAsGoneBack() }
            case .tellEngines(let report): if !isAddressInUse { try ask(.take(report)) }
            case .reportOtherJournal: seen["other journal", default: 0] += 1
            case .addRequests(let page): try write { try $0.add(page.map(ImportedRequest.init)) }
            case .addSignatures(_, let account, _) where isAddressInUse,
                .applyDecisions(_, let account) where isAddressInUse:
                seen["address in use", default: 0] += 1
                outcome.skipped.insert(account)
            case .applyDecisions(let ids, _): try ask(.takeDecisions(signer.decisions(on: ids)))
            case .addSignatures(let pages, _, let lastOld):
                for page in pages { try recover(page.map { invoices.signature(in: $0, on: chain, oldUntil: lastOld) }) }
            }
        }
        return outcome
    }

    private func recover(_ signatures: [LoggedSignature<Family>]) throws {
        let plan = try signer.plan(recovering: signatures)
        try ask(.recover(plan.payments, loggedSlots: Set(signatures.compactMap(\.slot))))
        if !plan.conflicts.isEmpty { try write { try $0.bar(plan.conflicts) } }
    }

    private func ask(_ request: EngineRequest<Family>) throws {
        try deliver(.request(0, request))
        if signer.engine == nil { throw Crash() }
    }

    private func write(_ change: (Records) throws -> Void) throws {
        guard !dice.chance(crashes) else {
            crash()
            throw Crash()
        }
        try change(signer.records)
    }
}

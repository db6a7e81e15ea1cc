// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import PaymentEngine
@testable import PaymentJournal
@testable import Signer
@testable import SignerAPI

/// The shell of the simulation: the real engine and the real journal, in a process that can crash at any write.
final class SimulatedSigner<World: SimulatedWorld> {
    typealias Family = World.Family

    private(set) var engine: Engine<Family>?
    /// Counts the starts. An earlier process gets no results.
    private(set) var generation = 0
    private(set) var commitCount = 0
    var settings = EngineSettings(
        caller: "payouts", bumps: !Family.transactionsExpire, resendAfter: .seconds(Family.transactionsExpire ? 2 : 6),
        bumpAfter: .seconds(15), stuckAfter: .seconds(40), mostUnmined: 16)
    /// Whether commits also write events, as `AccountRunner` does. That is too slow for a million payments.
    var writesEvents = false
    /// Reading each commit back would make long runs too slow.
    private static var comparedCommits: Int { 200 }
    private var database: SQLiteDatabase
    private var backup: SQLiteDatabase?
    private var account: Int64 = 0
    private var payer = ""
    private var writer = AccountWriter(account: 0)

    var records: Records { Records(database: database) }

    init() throws {
        database = try Self.emptyJournal()
    }

    private static func emptyJournal() throws -> SQLiteDatabase {
        let database = try SQLiteDatabase(nil)
        try JournalSchema.create(in: database)
        return database
    }

    func start(at now: Moment) throws {
        let row = try records.account([UInt8](repeating: 1, count: 20), on: World.name, startingWith: World.newLedger)
        let state: AccountState<Family.Stored> = try row.state()
        account = row.number
        payer = AccountName(row).payer
        writer = AccountWriter(account: account)
        engine = Engine(
            settings, family: World.family(state.family, at: now), account: state, book: try records.book(of: account),
            at: now)
    }

    func crash() {
        engine = nil
        generation += 1
    }

    func step(_ event: Event<Family>, at now: Moment) -> Step<Family>? { engine?.step(event, at: now) }

    func commit(_ step: Step<Family>) throws {
        guard step.hasChanges else { return }
        commitCount += 1
        try database.transaction(writes: true) {
            let before = writesEvents ? try records.account(numbered: account) : nil
            let numbers = try writer.write(step, in: records)
            for (change, number) in zip(step.payments, numbers) where commitCount <= Self.comparedCommits {
                try requireWhole(change.payment, number: number)
            }
            guard let before, let engine else { return }
            var after = before
            (after.head, after.isRestored) = (engine.head, engine.isRestored)
            try records.addEvents(for: step.payments, numbers: numbers, of: after, at: engine.now)
            if before.isRestored, !after.isRestored { try records.addEventsAfterRecovery(of: account, at: engine.now) }
        }
    }

    /// The journal gets only differences, which must add up to the engine's payment.
    private func requireWhole(_ payment: Payment<Family>, number: Int64) throws {
        let found: [JournalEntry<Family>] = try records.entries("WHERE number = ?", number)
        let stored = try #require(found.first?.payment)
        try #require(stored.key == payment.key && stored.columns == payment.columns)
        let row = try records.account(numbered: account)
        let reported = PaymentReport(payment, number: number, of: row, caller: nil).reported
        try #require(try records.reports(numbered: [number]).first?.reported.written.bytes == reported.written.bytes)
        try #require(stored.attempts.map(\.columns) == payment.attempts.map(\.columns))
    }

    func payment(withID id: String) throws -> Payment<Family>? {
        (try records.entry(withID: PaymentID(id)) as JournalEntry<Family>?)?.payment
    }

    /// With what the journal knows of its ID and its list.
    func request(for order: Order<Family>, following: [Order<Family>] = []) throws -> EngineRequest<Family> {
        var order = order
        let id = order.id ?? ""
        order.review = try records.completing(
            order.review, of: PaymentID(id), inList: order.summary.list, caller: settings.caller, payer: payer)
        return .pay(order, earlier: try payment(withID: id), .init(following: following))
    }

    func decisions(on ids: [PaymentID]) throws -> [LoggedDecision<Family>] {
        try records.decisions(on: ids, of: account, caller: settings.caller, payer: payer)
    }

    func plan(recovering log: [LoggedSignature<Family>]) throws -> RecoveryPlan<Family> {
        try records.plan(recovering: log, into: account, finalCount: engine?.family.stored.finalCount ?? 0) {
            World.sign($1).id == $0
        }
    }

    /// Takes the journal of a primary as it is now.
    func replicate(_ primary: SimulatedSigner) throws { database = try primary.database.copied() }

    /// - Parameter isMarked: false for a snapshot of the disk.
    func takeBackup(isMarked: Bool = true) throws {
        let copy = try database.copied()
        if isMarked { try Records(database: copy).markAsRestored() }
        backup = copy
    }

    func loseDisk(withBackup: Bool) throws {
        crash()
        database = try (withBackup ? backup : nil)?.copied() ?? Self.emptyJournal()
    }
}

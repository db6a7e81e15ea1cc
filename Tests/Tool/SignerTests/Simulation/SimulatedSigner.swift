// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import TextFormats

@testable import Signer

/// The shell of the simulation: the real engine and the real journal, in a process that can crash at any write.
final class SimulatedSigner {
    static let settings = EngineSettings(
        caller: "payouts", bumps: true, resendAfter: .seconds(6), bumpAfter: .seconds(15), stuckAfter: .seconds(40),
        mostUnmined: 16)
    private static let familySettings = EVMFamily.Settings(
        nodes: ["node"], stuckAfter: .seconds(40), maxFee: FeeCap("1000000000"))

    private(set) var engine: Engine<EVMFamily>?
    /// Counts the starts. An earlier process gets no results.
    private(set) var generation = 0
    private var database: Database
    private var backup: Database?
    private var account: Int64 = 0

    var records: Records { Records(database: database) }

    init() throws {
        database = try Self.emptyJournal()
    }

    private static func emptyJournal() throws -> Database {
        let database = try Database(nil)
        try JournalSchema.create(in: database)
        return database
    }

    func start(at now: Moment) throws {
        let row = try records.account(Simulation.address.bytes, on: "1", startingWith: NonceLedger(nodes: ["node"]))
        let state: AccountState<NonceLedger> = try row.state()
        let family = EVMFamily(
            address: Simulation.address, chainID: Amount(1), settings: Self.familySettings, stored: state.family)
        account = row.number
        engine = Engine(Self.settings, family: family, account: state, book: try records.book(of: account), at: now)
    }

    func crash() {
        engine = nil
        generation += 1
    }

    func step(_ event: Event<EVMFamily>, at now: Moment) -> Step<EVMFamily>? { engine?.step(event, at: now) }

    func commit(_ step: Step<EVMFamily>) throws {
        guard step.hasChanges else { return }
        try database.transaction(writes: true) { try records.commit(step, of: account) }
    }

    func payment(withID id: String) throws -> Payment<EVMFamily>? {
        (try records.entry(withID: PaymentID(id)) as JournalEntry<EVMFamily>?)?.payment
    }

    func recoveryRequest(for log: [LoggedSignature<EVMFamily>]) throws -> EngineRequest<EVMFamily> {
        let plan = try records.plan(recovering: log, into: account, finalCount: engine?.family.stored.finalCount ?? 0)
        return .recover(plan.payments, loggedSlots: Set(log.map(\.slot)))
    }

    func takeBackup() throws {
        let copy = try database.copied()
        try Records(database: copy).markAsRestored()
        backup = copy
    }

    /// - Returns: whether a backup takes the journal's place.
    func loseDisk(withBackup: Bool) throws -> Bool {
        crash()
        guard withBackup, let backup else {
            database = try Self.emptyJournal()
            return false
        }
        database = try backup.copied()
        return true
    }
}

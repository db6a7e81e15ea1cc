// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats

@testable import NodeCache
@testable import PaymentEngine
@testable import PaymentJournal
@testable import SignerAPI

/// Two callers with their own journals pay one list from one address. People cancel, hold, correct and reject rows,
/// while journals are restored and the inbox is emptied. The chain is the judge.
final class StopStory<World: SimulatedWorld> {
    private static var count: Int { 24 }
    /// Is added to the amount of a corrected row.
    private static var correction: UInt64 { 300 }

    private let signers: [Simulation<World>]
    private let people = SimulatedPeople()
    private var dice: Dice
    private var corrected: Set<String> = []
    /// The effects that a signer has reported as cancelled and final, by ID. Others need approvals.
    private var cancelled: [String: Set<[UInt8]>] = [:]
    private(set) var seen: Set<String> = []

    var gateway: SimulatedGateway<World> { signers[0].gateway }
    private var ids: [String] { signers[0].invoices.ids }

    init(seed: UInt64) throws {
        let first = try Simulation<World>(seed: seed)
        let second = try Simulation<World>(seed: seed ^ 0x5709, beside: first)
        signers = [first, second]
        dice = Dice(seed: seed ^ 0xD1CE)
        for each in signers {
            for amount in 1...UInt64(Self.count) { _ = each.invoices.add(amount: amount, continues: true) }
            each.invoices.checksAmounts = false
            each.crashes = 1
        }
        second.signer.settings.caller = "laptop"
        first.gateway.people = people
        try first.beginChain()
        // With one clock, both would build the same bytes.
        second.now = second.now.adding(.milliseconds(700))
    }

    func run() async throws {
        for tick in 0..<300 {
            changeCircumstances()
            for each in signers {
                let row = dice.number(0...min(Self.count - 1, tick / 8))
                try act(at: each, on: row)
                try await each.passTick(tick, requesting: 0, isCalm: true)
                try noteReports(of: each)
            }
            try judge()
        }
        try await repeatListFromEmptyJournal()
        seen.formUnion(gateway.stops.map(\.kind.rawValue))
        for each in signers { seen.formUnion(each.seen.keys) }
    }

    /// With room in the budget, and with nothing left of what the gateway knew.
    private func repeatListFromEmptyJournal() async throws {
        let last = signers[0]
        emptyInbox()
        people.hasBudget = true
        last.crashes = 0
        try last.loseDisk(withBackup: false)
        try last.startSigner()
        for row in ids.indices { try send(row, at: last, terms: ReviewTerms()) }
        for tick in 0..<60 { try await last.passTick(tick, requesting: 0, isCalm: true) }
        try judge()
    }

    private func emptyInbox() {
        people.expireRequests()
        // Its positions expire long before its requests do.
        gateway.restart()
    }

    private func changeCircumstances() {
        if dice.chance(people.hasBudget ? 10 : 3) { people.hasBudget.toggle() }
        if dice.chance(gateway.isLocked ? 20 : 2) { gateway.isLocked.toggle() }
        if dice.chance(gateway.isFrozen ? 8 : 4) { gateway.isFrozen.toggle() }
        if dice.chance(1) { emptyInbox() }
        for id in ids where dice.chance(1.5) && !gateway.hasSigned(id) { people.decide(id, rejects: dice.chance(30)) }
    }

    private func act(at simulation: Simulation<World>, on row: Int) throws {
        guard simulation.signer.engine != nil else { return }
        if dice.chance(4) { try simulation.signer.takeBackup(isMarked: dice.chance(50)) }
        if dice.chance(1) { return try simulation.loseDisk(withBackup: dice.chance(70)) }
        guard dice.chance(40) else { return }
        let id = ids[row]
        if dice.chance(12), let payment = try simulation.signer.payment(withID: id) {
            return try simulation.request(.cancel(payment), for: id)
        }
        var terms = ReviewTerms(requiresApprovals: dice.chance(10))
        terms.corrects = try dice.chance(12) && simulation.signer.payment(withID: id) != nil
        if terms.corrects { corrected.insert(id) }
        try send(row, at: simulation, terms: terms)
    }

    private func send(_ row: Int, at simulation: Simulation<World>, terms: ReviewTerms) throws {
        let id = ids[row]
        // Someone can still have the old file.
        let hasNewTerms = terms.corrects || corrected.contains(id) && dice.chance(70)
        let (transfer, effect) = World.transfer(of: UInt64(row + 1) + (hasNewTerms ? Self.correction : 0))
        let order = Order<World.Family>(
            id: id, note: nil, transfer: transfer, effect: effect, summary: PaymentSummary(), continues: true,
            review: terms)
        try simulation.request(simulation.signer.request(for: order), for: id)
    }

    private func noteReports(of simulation: Simulation<World>) throws {
        guard let engine = simulation.signer.engine else { return }
        let rows: [JournalEntry<UnreadChain>] = try simulation.signer.records.entries("WHERE state = 'cancelled'")
        let logged = Set(gateway.stops.filter { $0.kind == .cancel }.map(\.paymentID))
        for id in rows.compactMap(\.payment.id) where !logged.contains(id) {
            throw Violation(description: "\(id) is reported as cancelled before the audit log has that")
        }
        for payment in rows.map(\.payment) where payment.isReportedAsFinal(whileRestored: engine.isRestored) {
            if let id = payment.id { cancelled[id, default: []].insert(payment.effect) }
        }
    }

    private func judge() throws {
        let chain = signers[0].chain
        var paid: Set<String> = []
        for transaction in chain.signed.values where chain.places[transaction.id] != nil && transaction.result == .paid
        {
            guard let id = transaction.paymentID else { continue }
            guard paid.insert(id).inserted else { throw Violation(description: "\(id) was paid twice") }
            guard cancelled[id]?.contains(World.transfer(of: transaction.amount).effect) != true else {
                throw Violation(description: "\(id) was cancelled, and is mined")
            }
            guard !gateway.unapproved.contains(transaction.id) else {
                throw Violation(description: "\(id) was stopped, and is mined without new approvals")
            }
            if transaction.amount > Self.correction { seen.insert("corrected and paid") }
        }
    }
}

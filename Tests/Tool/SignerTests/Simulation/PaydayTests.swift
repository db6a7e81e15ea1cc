// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats
import VectorKit

@testable import NodeCache
@testable import PaymentEngine
@testable import SignerAPI

/// All times are those of the simulated clock.
@Suite("A long list that waits for people")
struct PaydaySimulationTests {
    private static let rows = RunLength.of(short: 200, long: 1000)

    private func waitingList<World: SimulatedWorld>(
        on _: World.Type, rows: Int = 60, _ people: SimulatedPeople
    ) async throws -> Simulation<World> {
        let simulation = try Simulation<World>(seed: 0)
        try await simulation.beginPayday(rows: UInt64(rows), with: people)
        return simulation
    }

    @Test("it waits for free, returns to the inbox after new rules, and is paid as fast as one without approvals")
    func payday() async throws {
        try await payday(on: SimulatedEVM.self)
        try await payday(on: SimulatedSolana.self)
        try await payday(on: SimulatedTron.self)
    }

    private func payday<World: SimulatedWorld>(on world: World.Type) async throws {
        let (rows, people, budget) = (Self.rows, SimulatedPeople(), SimulatedPeople())
        budget.hasBudget = true
        let plain = try Simulation<World>(seed: 0)
        let start = plain.now
        try await plain.beginPayday(rows: UInt64(rows), with: budget)
        try await plain.time(until: { plain.count(.sent, .mined) == rows })
        let usual = plain.now.time(since: start)
        // The next hint comes within two ticks.
        let limit = usual * 1.5 + Simulation<World>.tick * 2

        let list = try await waitingList(on: world, rows: rows, people)
        let idle = try await list.cost(ofSeconds: 60)
        #expect(idle.nodeCalls == 0 && idle.commits == 0 && idle.enclaveCalls <= 31, "\(World.name): \(idle)")
        people.rulesVersion += 1
        let reopening = try await list.time(until: { people.openCount == rows })
        #expect(reopening <= limit * 2, "\(World.name)")

        try await list.cost(ofSeconds: 2)
        list.crash()
        for id in list.invoices.ids.suffix(3) { people.decide(id, rejects: true) }
        #expect(try await list.time(until: { list.count(.rejected) == 3 }) <= .seconds(4), "\(World.name)")
        for id in list.invoices.ids { people.decide(id, rejects: false) }
        let paying = try await list.time(until: { list.count(.sent, .mined) == rows - 3 })
        print("\(World.name), \(rows) rows: \(usual) plain, \(paying) approved, \(reopening) to reopen")
        #expect(paying <= limit, "\(World.name)")
        #expect(list.gateway.log.count == rows - 3)
    }

    @Test("another payment is approved and sent while the list returns to the inbox")
    func overtaking() async throws {
        let people = SimulatedPeople()
        let list = try await waitingList(on: SimulatedEVM.self, rows: 200, people)
        people.rulesVersion += 1
        try await list.time(until: { people.openCount > 10 })
        let urgent = list.invoices.add(amount: 500, continues: true)
        try await list.time(until: { !people.requests(for: urgent).isEmpty })
        people.decide(urgent, rejects: false)
        try await list.time(until: { list.gateway.hasSigned(urgent) })
        #expect(people.openCount < 150)
    }

    @Test("false hints sign nothing, reject nothing, and soon cost nothing")
    func lies() async throws {
        let people = SimulatedPeople()
        let list = try await waitingList(on: SimulatedEVM.self, rows: 10, people)
        list.gateway.hints = .lies
        try await list.cost(ofSeconds: 120)
        let cost = try await list.cost(ofSeconds: 60)
        #expect(cost.nodeCalls == 0 && cost.commits == 0 && cost.enclaveCalls <= 31, "\(cost)")
        #expect(list.count(.waiting) == 10 && list.gateway.log.isEmpty)
    }

    @Test("polls find new rules and approvals if the gateway gives no hints")
    func olderGateway() async throws {
        let people = SimulatedPeople()
        let list = try await waitingList(on: SimulatedEVM.self, people)
        list.gateway.hints = .unsupported
        people.rulesVersion += 1
        #expect(try await list.time(until: { people.openCount == 60 }) <= .seconds(10))
        for id in list.invoices.ids { people.decide(id, rejects: false) }
        #expect(try await list.time(until: { list.count(.waiting) == 0 }) <= .seconds(10))
    }

    @Test("a budget that refills pays no row of a list that has asked people")
    func refill() async throws {
        let people = SimulatedPeople()
        let list = try await waitingList(on: SimulatedEVM.self, people)
        people.hasBudget = true
        try await list.cost(ofSeconds: 150)
        #expect(list.count(.waiting) == 60 && people.openCount == 60)
    }

    @Test("a list that waits only for a high fee asks the node little, and is paid when the fee drops")
    func feeSpike() async throws {
        let people = SimulatedPeople()
        people.hasBudget = true
        people.isFeeHigh = true
        let list = try await waitingList(on: SimulatedEVM.self, people)
        let cost = try await list.cost(ofSeconds: 60)
        #expect(list.count(.waiting) == 60 && cost.nodeCalls <= 240 && cost.commits == 0, "\(cost)")
        people.isFeeHigh = false
        list.chain.baseFee /= 2
        #expect(try await list.time(until: { list.count(.waiting) == 0 }) <= .seconds(10))
    }

    @Test("rows that find the inbox full ask ever less often, and all enter once it has room")
    func fullInbox() async throws {
        let people = SimulatedPeople()
        people.isInboxFull = true
        let list = try await waitingList(on: SimulatedEVM.self, people)
        try await list.cost(ofSeconds: 120)
        #expect(try await list.cost(ofSeconds: 60).enclaveCalls <= 10)
        #expect(try list.signer.payment(withID: "INV-0")?.state.explanation?.contains("inbox has room") == true)
        people.isInboxFull = false
        try await list.time(until: { people.openCount > 0 })
        #expect(try await list.time(until: { people.openCount == 60 }) <= .seconds(5))
    }
}

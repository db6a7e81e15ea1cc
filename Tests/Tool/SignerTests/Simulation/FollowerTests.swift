// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import PaymentEngine
@testable import Signer

@Suite("Following the audit log")
struct FollowerTests {
    @Test("a lost journal waits at a gap until a person names that gap, and then stores the answer")
    func lostEntry() async throws { try await Script<SimulatedTron>().loseEntryWithJournal() }

    @Test("an intact journal passes a gap but no outage, and reports the gap until a person vouches for it")
    func passedGap() async throws { try await Script<SimulatedTron>().passGap() }

    @Test("another journal's payment is no loss for a running signer, whatever the clocks say", arguments: [20, -20])
    func clockSkew(seconds: Int) async throws {
        let script = try Script<SimulatedEVM>()
        script.gateway.clockSkew = .seconds(seconds)
        let other = try Simulation(seed: 1, beside: script.simulation)
        let id = other.invoices.add(amount: 1, continues: true)
        try other.startSigner()
        for tick in 0..<10 { try await other.passTick(tick, requesting: 1, isCalm: true) }

        try script.simulation.readLog()
        #expect(Set(script.simulation.seen.keys).intersection(["other journal", "recovery"]) == ["other journal"])
        #expect(try script.payment(id).attempts.count == 1)
    }

    @Test("an idle signer reads every two minutes, a busy one every five seconds, and a new address at once")
    func schedule() throws {
        let follower = try #require(try Script<SimulatedEVM>().simulation.follower)
        let start = follower.instant(at: Moment(milliseconds: 1_800_000_000_000))
        func need(after seconds: Int, key: Int64 = 0, hasTrouble: Bool = false) -> ReadingSchedule.Need {
            var schedule = follower.schedule
            return schedule.tick(key: key, hasTrouble: hasTrouble, at: start + .seconds(seconds))
        }
        #expect(need(after: 4, hasTrouble: true) == .none && need(after: 5, hasTrouble: true) == .reading)
        #expect(need(after: 5) == .readingAfter(event: 0) && need(after: 119) == .readingAfter(event: 0))
        #expect(need(after: 120) == .reading && need(after: 0, key: 1) == .reading)
    }

    @Test("a reading answers only earlier requests, for the same addresses, that accept nothing")
    func answeredRequests() throws {
        let simulation = try Script<SimulatedEVM>().simulation
        let follower = try #require(simulation.follower)
        let (schedule, began) = (follower.schedule, follower.instant(at: simulation.now))
        let earlier = began - .milliseconds(1)
        #expect(schedule.hasAnswered(requestAt: earlier, accepting: .nothing, key: 0))
        #expect(!schedule.hasAnswered(requestAt: began, accepting: .nothing, key: 0))
        #expect(!schedule.hasAnswered(requestAt: earlier, accepting: .named([]), key: 0))
        #expect(!schedule.hasAnswered(requestAt: earlier, accepting: .nothing, key: 1))
    }
}

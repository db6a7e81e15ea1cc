// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import PaymentEngine
@testable import Signer
@testable import SignerAPI

@Suite("The screening of payments")
struct ScreeningSimulationTests {
    @Test("under all faults, each signature has a consent of its own, and no ID is mined twice")
    func faults() async throws {
        for seed: UInt64 in 0..<2 {
            try await Simulation<SimulatedEVM>(seed: seed).runWithScreening()
            try await Simulation<SimulatedSolana>(seed: seed).runWithScreening()
            try await Simulation<SimulatedTron>(seed: seed).runWithScreening()
        }
    }

    @Test("payments on which the program hangs hold up neither another payment nor a cancellation")
    func hanging() async throws {
        let (list, people) = (try Simulation<SimulatedEVM>(seed: 0), SimulatedPeople())
        people.hasBudget = true
        list.screening = SimulatedScreening { $0 == "INV-40" ? .allow : nil }
        try await list.beginPayday(rows: 40, with: people)
        try await list.cost(ofSeconds: 10)
        let urgent = list.invoices.add(amount: 100, continues: true)
        let payment = try #require(try list.signer.payment(withID: "INV-0"))
        try list.request(.cancel(payment), for: "INV-0")
        let wait = try await list.time(until: { list.gateway.hasSigned(urgent) && list.count(.cancelled) == 1 })
        #expect(wait <= .seconds(1))
        list.screening?.decide = { _ in .allow }
        #expect(try await list.time(until: { list.count(.waiting) == 0 }) <= .seconds(15))
        #expect(list.gateway.log.count == 40)
    }

    @Test("a denial also ends a repeat that is still being screened", arguments: [ScreeningVerdict.allow, nil])
    func overlapping(second: ScreeningVerdict?) async throws {
        let (list, people) = (try Simulation<SimulatedEVM>(seed: 0), SimulatedPeople())
        people.hasBudget = true
        list.screening = SimulatedScreening { _ in .allow }
        try await list.beginPayday(rows: 1, with: people)
        var verdicts = [.deny(reason: "listed"), second]
        list.screening?.decide = { _ in verdicts.isEmpty ? .allow : verdicts.removeFirst() }
        let id = list.invoices.add(amount: 100, continues: true)
        for _ in 0..<2 {
            list.inFlight.remove(id)
            try list.request(.pay(#require(list.invoices.orders[id]), earlier: nil, .init()), for: id)
        }
        list.requestedCount = 2
        try await list.cost(ofSeconds: 20)
        #expect(verdicts.isEmpty && !list.gateway.hasSigned(id))
    }

    @Test("payments from before the option are screened once approved, and no signer without it continues them")
    func mark() async throws {
        let (list, people) = (try Simulation<SimulatedSolana>(seed: 0), SimulatedPeople())
        try await list.beginPayday(rows: 3, with: people)
        list.screening = SimulatedScreening { _ in nil }
        try list.restart(screens: true)
        try list.restart(screens: false)
        for id in list.invoices.ids { people.decide(id, rejects: false) }
        try await list.cost(ofSeconds: 20)
        #expect(try list.signer.payment(withID: "INV-2")?.refusal?.reason == "screening_required")

        list.screening?.decide = { $0 == "INV-0" ? .deny(reason: "listed") : .allow }
        try list.restart(screens: true)
        try await list.time(until: { list.count(.mined) == 2 && list.count(.rejected) == 1 })
        try list.restart(screens: false)
        for _ in 0..<5 { try await list.passTick(0, requesting: 3, isCalm: true) }
        #expect(list.gateway.log.count == 2 && list.count(.rejected) == 1)
    }

    @Test(
        "a response that only resembles a decision means later",
        arguments: [
            "", "allow", "true", "{}", #"{"decision":"Allow"}"#, #"{"decision":["allow"]}"#, #"{"decision":"deny"}"#,
            #"{"decision":"allow","up_to":"5 USDC"}"#, #"{"decision":"deny","decision":"allow"}"#,
            #"{"decision":"allow","decision":"deny"}"#, #"{"decision":"allow"} x"#,
        ])
    func invalid(body: String) {
        let verdict = ScreeningVerdict(status: 200, body: Array(body.utf8))
        if case .later(failure: _?) = verdict { return }
        Issue.record("\(verdict)")
    }
}

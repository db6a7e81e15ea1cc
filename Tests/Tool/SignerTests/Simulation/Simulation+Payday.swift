// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

@testable import NodeCache
@testable import PaymentEngine
@testable import SignerAPI

// Stories about a long list that waits for people. Nothing fails in them, and each call takes 10 ms.

extension Simulation {
    /// What the signer has used.
    struct Cost {
        let nodeCalls: Int
        let commits: Int
        let enclaveCalls: Int
    }

    /// Requests a list that needs approvals, unless `people` have a budget.
    func beginPayday(rows: UInt64, with people: SimulatedPeople) async throws {
        latency = 10
        gateway.people = people
        signer.settings = EngineSettings(caller: "payouts", resendAfter: .seconds(2), mostUnmined: 2000)
        signer.settings.screens = screening != nil
        for amount in 1...rows { _ = invoices.add(amount: amount, continues: true) }
        try beginChain()
        try startSigner()
        try await time(until: { invoices.reported.count == invoices.ids.count && inFlight.isEmpty })
    }

    func count(_ states: StateName...) -> Int { invoices.reported.values.count(where: states.contains) }

    /// Lets time pass, in which the client repeats nothing.
    @discardableResult
    func time(until isDone: () -> Bool) async throws -> Duration {
        let start = now
        for tick in 1...2400 {
            if isDone() { return now.time(since: start) }
            try await passTick(tick, requesting: invoices.ids.count, isCalm: true, repeatsList: false)
        }
        throw Violation(description: "the wait never ends; \(count(.waiting)) payments are waiting")
    }

    @discardableResult
    func cost(ofSeconds seconds: Int) async throws -> Cost {
        let (nodeCalls, commits, enclaveCalls) = (node.callCount, signer.commitCount, gateway.callCount)
        let end = now.adding(.seconds(seconds))
        try await time(until: { now.hasReached(end) })
        return Cost(
            nodeCalls: node.callCount - nodeCalls, commits: signer.commitCount - commits,
            enclaveCalls: gateway.callCount - enclaveCalls)
    }
}

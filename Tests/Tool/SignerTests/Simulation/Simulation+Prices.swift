// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent

@testable import PaymentEngine

// A story about prices: the base fee and the tip jump, the node refuses low prices, and no person does anything.

extension Simulation {
    func runWithJumpingPrices() async throws {
        let people = SimulatedPeople()
        gateway.people = people
        people.hasBudget = true
        signer.settings = EngineSettings(
            caller: "payouts", resendAfter: .seconds(4), bumpAfter: .seconds(8), stuckAfter: .seconds(40),
            mostUnmined: 16)
        // That is 600 for each unit of a token transfer's gas.
        chain.feeLimit = Amount(36_000_000)
        for amount: UInt64 in 1...40 { _ = invoices.add(amount: amount, continues: true) }
        try startSigner()
        crashes = 1
        for tick in 0..<400 {
            if dice.chance(6) {
                chain.baseFee = UInt64(dice.chance(30) ? dice.number(300...2500) : dice.number(5...90))
            }
            if dice.chance(6) { chain.tip.suggested = UInt64(dice.number(1...40)) }
            if dice.chance(6) { chain.tip.least = UInt64(dice.chance(50) ? dice.number(1...40) : 0) }
            try await passTick(tick, requesting: min(tick / 8, invoices.ids.count), isCalm: false)
        }
        (crashes, chain.baseFee, chain.tip) = (0, 150, (suggested: 45, least: 45))
        for tick in 0..<2400 where !unsettled.isEmpty {
            try await passTick(tick, requesting: invoices.ids.count, isCalm: true, repeatsList: false)
        }
        guard unsettled.isEmpty, people.asked.isEmpty, people.openCount == 0 else {
            throw Violation(description: "\(unsettled + people.asked.sorted()) need a person after prices have settled")
        }
        try invoices.checkTotals(on: chain)
        if chain.signed.count > invoices.ids.count { seen["replaced price"] = 1 }
    }
}

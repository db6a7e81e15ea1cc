// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Testing

@testable import Signer

@Suite("the next step of a sweep")
struct SweepPlanTests {
    private func recorded(_ stage: SweepPlan.Recorded.Stage, isFinal: Bool = false) -> SweepPlan.Recorded {
        SweepPlan.Recorded(stage: stage, amount: Amount(77), isFinal: isFinal)
    }

    /// The deposit is 500, and the move needs 100 coins, or 95 at the lowest price.
    private func step(
        isCoin: Bool = false, coins: UInt64, _ change: (inout SweepPlan) -> Void = { _ in }
    ) -> SweepPlan.Step {
        var plan = SweepPlan(isCoin: isCoin, minimum: Amount(10))
        change(&plan)
        return plan.step(
            deposit: Amount(isCoin ? coins : 500), coins: Amount(coins), reserve: Amount(100), least: Amount(95))
    }

    @Test("a token is topped up only if it can't pay its fee, and then moves in full")
    func token() {
        #expect(step(coins: 40) == .topUp(Amount(85), isNew: true))
        #expect(step(coins: 100) == .move(Amount(500)))
    }

    @Test("a wallet that got its top-up moves at a lower price, and even below the minimum")
    func afterTopUp() {
        #expect(step(coins: 95) { $0.topUp = recorded(.mined) } == .move(Amount(500)))
        #expect(step(coins: 95) == .topUp(Amount(30), isNew: true))
        var plan = SweepPlan(isCoin: false, minimum: Amount(10))
        #expect(!plan.isWorthSweeping(Amount(9)))
        plan.topUp = recorded(.mined)
        #expect(plan.isWorthSweeping(Amount(9)))
    }

    @Test("a coin leaves its fee behind, and stays if it is worth no more")
    func coin() {
        #expect(step(isCoin: true, coins: 1000) == .move(Amount(875)))
        #expect(step(isCoin: true, coins: 125) == .stop(.nothingToSweep))
    }

    @Test("a step that the journal has is repeated with its recorded amount, once in a run")
    func repeats() {
        #expect(step(coins: 100) { $0.move = recorded(.needsRequest) } == .move(Amount(77)))
        #expect(step(isCoin: true, coins: 900) { $0.move = recorded(.needsRequest) } == .move(Amount(77)))
        #expect(step(coins: 0) { $0.topUp = recorded(.needsRequest) } == .topUp(Amount(77), isNew: false))
        #expect(
            step(coins: 100) { ($0.move, $0.hasRequestedMove) = (recorded(.needsRequest), true) } == .stop(.moveNotPaid)
        )
        #expect(
            step(coins: 0) { ($0.topUp, $0.requestedTopUp) = (recorded(.needsRequest), .repeated) }
                == .stop(.topUpNotPaid))
    }

    @Test("a recorded move that lacks its fee gets a limited top-up, and only if coins can help")
    func lacking() {
        let (move, first) = (recorded(.lacksCoins), recorded(.mined, isFinal: true))
        #expect(step(coins: 40) { ($0.move, $0.topUp) = (move, first) } == .topUp(Amount(85), isNew: true))
        #expect(step(coins: 125) { ($0.move, $0.topUp) = (move, first) } == .topUp(Amount(125), isNew: true))
        #expect(step(coins: 40) { ($0.move, $0.topUp) = (move, recorded(.mined)) } == .wait)
        #expect(step(coins: 250) { ($0.move, $0.topUp, $0.hasToppedUpForMove) = (move, first, true) } == .wait)
        #expect(step(coins: 500) { ($0.move, $0.topUp) = (move, first) } == .wait)
        #expect(step(isCoin: true, coins: 171) { $0.move = move } == .stop(.moveNotPaid))
        #expect(step(isCoin: true, coins: 172) { $0.move = move } == .wait)
        let tooLarge = SweepPlan.Recorded(stage: .lacksCoins, amount: Amount(501), isFinal: false)
        #expect(step(coins: 0) { $0.move = tooLarge } == .stop(.moveNotPaid))
    }

    @Test("no second top-up is paid before the first is final, nor in the same run")
    func secondTopUp() {
        for stage in [SweepPlan.Recorded.Stage.underWay, .mined, .ended] {
            #expect(step(coins: 0) { $0.topUp = recorded(stage) } == .wait)
        }
        let first = recorded(.mined, isFinal: true)
        #expect(step(coins: 90) { ($0.topUp, $0.requestedTopUp) = (first, .new) } == .stop(.feeRose))
        #expect(step(coins: 90) { $0.topUp = first } == .topUp(Amount(35), isNew: true))
    }

    @Test("a repeated top-up that is mined, but was spent, is followed by a new one")
    func spentTopUp() {
        let first = recorded(.mined, isFinal: true)
        #expect(
            step(coins: 0) { ($0.topUp, $0.requestedTopUp) = (first, .repeated) } == .topUp(Amount(125), isNew: true))
    }
}

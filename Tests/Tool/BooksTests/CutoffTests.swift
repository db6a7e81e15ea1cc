// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Testing

@testable import Books
@testable import ChainTransfers

/// A block's number is its time. The period ends at 100.
@Suite("a balance at the end of a period")
struct CutoffTests {
    private func figures(_ balance: UInt64, nonce: Int64? = nil) -> Figures {
        Figures(balance: Amount(balance), nonce: nonce)
    }

    private func reading(_ balance: UInt64, nonce: Int64? = nil, at time: Int64) -> SavedRuns.Reading {
        SavedRuns.Reading(block: BlockMark(number: time, time: time), figures: figures(balance, nonce: nonce))
    }

    /// It pays 10, and a fee of 1.
    private func payment(at time: Int64, nonce: Int64, of asset: String = Flow.coin) -> Execution {
        let flow = Flow(asset: asset, from: "Own", to: "Ann", amount: Amount(10))
        return Execution(
            id: "\(time)", block: time, time: time, signer: "Own", nonce: nonce, fee: Amount(1), flows: [flow])
    }

    private func cutoff(_ late: SavedRuns.Reading, _ executions: [Execution], of asset: String = Flow.coin) -> Cutoff {
        Cutoff(of: Holding(address: "Own", asset: asset), at: .time(100), late: late, executions: executions)
    }

    @Test("a payment in the first block of a period belongs to that period")
    func exact() {
        let payments = [payment(at: 99, nonce: 5), payment(at: 100, nonce: 6), payment(at: 151, nonce: 7)]
        let outcome = cutoff(reading(78, nonce: 7, at: 150), payments).outcome(since: reading(100, nonce: 5, at: 90))
        #expect(outcome == .exact(figures(89, nonce: 6)))
    }

    @Test("coins that no transaction lists count on the side where they had more time to arrive")
    func undated() {
        #expect(cutoff(reading(70, at: 150), []).outcome(since: reading(20, at: 90)) == .undated(figures(20)))
        #expect(cutoff(reading(70, at: 101), []).outcome(since: reading(20, at: 40)) == .undated(figures(70)))
    }

    @Test("missing coins, an unlisted nonce and a token that doesn't add up leave the balance unknown")
    func unknown() {
        let early = reading(100, nonce: 5, at: 90)
        #expect(cutoff(reading(99, nonce: 5, at: 150), []).outcome(since: early) == .unknown)
        #expect(cutoff(reading(500, nonce: 6, at: 150), []).outcome(since: early) == .unknown)
        #expect(cutoff(reading(101, at: 150), [], of: "USD").outcome(since: reading(100, at: 90)) == .unknown)
    }

    @Test("a new wallet's tokens are worked back, and its coins are income, unless it has an unlisted nonce")
    func new() {
        let sweep = [payment(at: 120, nonce: 0, of: "USD")]
        #expect(
            cutoff(reading(0, at: 150), sweep, of: "USD").outcomeOfNewHolding(wasFunded: false) == .exact(figures(10)))
        let coins = cutoff(reading(4, nonce: 1, at: 150), sweep)
        #expect(coins.outcomeOfNewHolding(wasFunded: false) == .undated(figures(0, nonce: 0)))
        #expect(coins.outcomeOfNewHolding(wasFunded: true) == .undated(figures(5, nonce: 0)))
        #expect(cutoff(reading(4, nonce: 2, at: 150), sweep).outcomeOfNewHolding(wasFunded: false) == .unknown)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Testing

@testable import Signer

@Suite("which sweeps begin")
struct SweepAdmissionTests {
    /// One budget. A step is its cost, and no rule permits one that costs nothing.
    private struct OneBudget: SweepForecast {
        var left = 10
        var symbol = "ETH"
        var whenShort = Reason.overBudget
        var countsOnlyFees = false

        mutating func add(_ cost: Int) -> RulesForecast.Outcome {
            guard cost > 0 else { return .init(reason: .notPermitted, explanation: nil) }
            guard cost <= left else {
                let short = RulesForecast.ShortBudget(name: "daily", symbol: symbol, countsOnlyFees: countsOnlyFees)
                return .init(reason: whenShort, explanation: nil, shortBudget: short)
            }
            left -= cost
            return .init(reason: nil, explanation: nil)
        }
    }

    private typealias Claim = SweepClaim<Int>

    private func verdicts(
        _ candidates: Claim..., after begun: [Claim] = [], in budget: OneBudget = OneBudget()
    ) -> [String] {
        SweepAdmission(forecast: budget, symbol: "USDC").verdicts(on: candidates, after: begun).map {
            switch $0 {
            case .begin: "begin"
            case .later: "later"
            case .leave(let obstacle): obstacle.reason.rawValue
            }
        }
    }

    @Test("a top-up is paid only if its move fits too, and a sweep that is left takes nothing")
    func whole() {
        #expect(verdicts(Claim(topUp: 5, move: 6), Claim(topUp: 5, move: 5)) == ["over_budget", "begin"])
        #expect(verdicts(Claim(topUp: 1, move: 0), Claim(move: 0)) == ["not_permitted", "begin"])
    }

    @Test("sweeps under way keep their share, and no smaller deposit overtakes one that waits for them")
    func underWay() {
        let usual = Claim(topUp: 2, move: 2)
        #expect(verdicts(usual, usual, Claim(move: 1), after: [Claim(move: 3)]) == ["begin", "later", "later"])
        #expect(verdicts(usual, after: [Claim(move: 7, awaitsApproval: true)]) == ["over_budget"])
    }

    @Test("approvers are asked about a large deposit, but not when the fee budget runs out")
    func approvals() {
        let claim = Claim(topUp: 1, move: 20)
        #expect(verdicts(claim, in: OneBudget(symbol: "USDC", whenShort: .approvalRequired)) == ["begin"])
        #expect(verdicts(claim, in: OneBudget(whenShort: .approvalRequired)) == ["over_budget"])
    }

    @Test("a budget in the swept coin is for fees if it counts only those", arguments: [true, false])
    func feesOfCoin(countsOnlyFees: Bool) {
        let admission = SweepAdmission(forecast: OneBudget(countsOnlyFees: countsOnlyFees), symbol: "ETH")
        let areOfFees = admission.verdicts(on: [Claim(move: 11)], after: []).map { verdict -> Bool? in
            if case .leave(let obstacle) = verdict { obstacle.isOfFees } else { nil }
        }
        #expect(areOfFees == [countsOnlyFees])
    }

    @Test("sweeps that have begun come first, then the largest")
    func order() {
        let ranks = [(true, 1), (false, 9), (false, 2)].map { SweepRank(hasBegun: $0.0, size: Amount(UInt64($0.1))) }
        #expect(ranks.reversed().sorted() == ranks)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Rules
import Testing

@testable import Members

@Suite("the figures for a new grant with many budgets")
struct ManyBudgetsTests {
    private static let now: Int64 = 1_800_000_000_000
    private static let slot: Int64 = 1_728_000

    /// One unit in each of the last slots of each budget.
    private func spending(budgets: Int, slots: Range<Int64> = 0..<50, after delay: Int64 = 0) -> LoggedSpending {
        var spending = LoggedSpending(at: Self.now + delay)
        for number in 0..<budgets {
            let budget = Budget.Identity(
                name: "payouts pays USDC on chain \(number)", symbol: "USDC", window: 86_400_000)
            for age in slots {
                spending.add(
                    Charge(WholeUnits(Amount(1), decimals: 0), to: budget), signedAt: Self.now - age * Self.slot)
            }
        }
        return spending
    }

    @Test("128 budgets with every slot in use keep their totals, in a quarter of a request")
    func size() throws {
        let charges = spending(budgets: 128).charges
        let terms = GrantTerms(
            grant: Array(repeating: 1, count: 32), .new(.logged(charges), notBefore: 0, before: 1), rulesVersion: 1,
            validUntil: 1)
        #expect(try GrantTerms(text: terms.text) == terms)
        #expect(terms.text.count < 262_144)
        #expect(charges.map(\.charge.amount).reduce(WholeUnits.zero, +).description == "6400")
        #expect(spending(budgets: 32).charges.count == 1600)
    }

    @Test("merged figures still match the same log later, and reveal a log that lacks a payment")
    func comparison() {
        let charges = spending(budgets: 128).charges
        for delay: Int64 in 0..<6 { #expect(spending(budgets: 128, after: delay * Self.slot).includes(charges)) }
        #expect(!spending(budgets: 128, slots: 1..<50).includes(charges))
    }
}

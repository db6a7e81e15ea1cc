// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import RuleAnalysis
import RuleEditing
import Rules
import Testing

@Suite("the fee budget of a new rule")
struct FeeBudgetTests {
    @Test(
        "a token's rule says how many payments its fee budget covers",
        arguments: [("solana", nil, "48"), ("tron", nil, "101"), ("solana", "10", "4,891")]
            as [(String, String?, String)])
    func count(chain: String, fees: String?, count: String) throws {
        var terms = DailyRules.Terms(daily: "1000", on: try #require(Network(named: chain)), chainID: nil)
        #expect(try DailyRules(terms).remarks.isEmpty)
        terms.token = "USDT"
        terms.dailyFees = fees
        let note = try #require(try DailyRules(terms).remarks.first)
        #expect(note.contains("about \(count) token payments"))
    }

    @Test(
        "a stolen key can't burn a coin's limit as fees",
        arguments: [
            ("solana", "1000", nil, "0.1 SOL"), ("solana", "1000", "3", "3 SOL"), ("solana", "0.1", nil, nil),
            ("bitcoin", "5", nil, "0.02 BTC"),
        ] as [(String, String, String?, String?)])
    func ofCoin(chain: String, daily: String, given: String?, expected: String?) throws {
        var terms = DailyRules.Terms(daily: daily, on: try #require(Network(named: chain)), chainID: nil)
        terms.dailyFees = given
        terms.ceiling = "2000"
        let budgets = try EditedRules(terms).rules.rules[0].budgets
        let fees = budgets.filter(\.countsOnlyFees).map { "\($0.limit) \($0.identity.symbol)" }
        #expect(fees.first == expected && budgets.count == fees.count + 1)
    }

    @Test("on Ethereum, it covers as many payments under Amsterdam as 0.1 ETH did before")
    func amsterdam() throws {
        var terms = try RandomEdit.terms()
        #expect(try EditedRules(terms).rules.tokenFeeBudgets.isEmpty)
        terms.token = "USDC"
        let budgets = try EditedRules(terms).rules.tokenFeeBudgets
        #expect(budgets.map(\.budget.plainWords) == ["0.3 ETH per 24h"])
        // A real geth gave these gas limits, and the price is 2 gwei.
        let budget = try #require(budgets.first)
        #expect(budget.paymentsPerDay(atFee: Amount(169_261 * 2_000_000_000)) == 886)
        #expect(budget.paymentsPerDay(atFee: Amount(3 * 61_300 * 2_000_000_000)) == 815)
        #expect(budget.paymentsPerDay(atFee: .zero) == nil && !budget.countsCoinPayments)
    }
}

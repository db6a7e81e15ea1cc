// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks
import RuleEditing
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
}

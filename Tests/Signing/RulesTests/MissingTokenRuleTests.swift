// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import RuleAnalysis
import Rules
import Testing
import TextFormats

@Suite("the refusal of a token that has no rule")
struct MissingTokenRuleTests {
    private let coins = Sketch(form: .payment, chainIDs: [1], maxValue: 10, maxFee: 300_000)
    private let tokens = Sketch(form: .transfer, chainIDs: [1], token: 0, maxAmount: 10, maxFee: 300_000)

    private func refusal(of deed: Deed, under sketches: [Sketch]) throws -> String {
        let rules = try SigningRules(Cast.document(sketches))
        let use = try WalletOperation(JSONNode(parsing: deed.request)).use
        try #require(rules.rule(for: use, by: "app") == nil)
        let (rule, failure) = try #require(rules.nearest(to: use, by: "app"))
        return rules.refusal(of: use, closest: rule, failure, noun: "request")
    }

    @Test("it names the token, and not a rule for the native coin")
    func unlistedToken() throws {
        for sketches in [[coins], [coins, tokens], [tokens, coins]] {
            let text = try refusal(of: Deed(form: .transfer, token: 1, tokens: 5), under: sketches)
            #expect(text.hasPrefix("No rule covers this transfer of the token "))
            #expect(text.lowercased().contains(Cast.text(Cast.token(1), on: "ethereum").lowercased()))
        }
    }

    @Test("it isn't used if the token has a rule, if another rule bars that one, or for other calls")
    func otherCauses() throws {
        for sketches in [[coins, tokens], [tokens, coins]] {
            #expect(try refusal(of: Deed(form: .transfer, tokens: 11), under: sketches).contains("max_amount"))
        }
        #expect(try refusal(of: Deed(form: .unknownCall), under: [coins]).contains("doesn't permit contract calls"))
        var withCoins = tokens
        withCoins.maxValue = 10
        let barred = [Sketch(form: .payment, approvals: true, chainIDs: [1]), withCoins]
        #expect(try refusal(of: Deed(form: .transfer, coins: 1, tokens: 5), under: barred).contains("less strict"))
    }
}

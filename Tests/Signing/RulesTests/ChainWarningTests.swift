// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import RuleAnalysis
import Rules
import Testing

@Suite("warnings of a rule that does not work on its chain")
struct ChainWarningTests {
    private func remarks(_ rule: String, _ vocabulary: String = "") throws -> String {
        try SigningRules.with(rules: [rule], vocabulary).review(quote: ForeignText.quoted).remarks.map(\.line).joined()
    }

    @Test(
        "a token of another chain than the Cosmos Hub needs chain_ids",
        arguments: [
            (#""contract":"uusdc""#, true), (#""contract":"ibc/AB","chain_id":"noble-1""#, true),
            (#""contract":"ibc/AB""#, false), (#""contract":"ibc/AB","chain_id":"cosmoshub-4""#, false),
        ])
    func token(fields: String, isForeign: Bool) throws {
        let assets = #""assets":[{"symbol":"USDC","chain":"cosmos","decimals":6,\#(fields)}],"#
        let rule = #""chain":"cosmos","max_amount":"25 USDC","max_fee":"0""#
        #expect(try remarks(rule, assets).contains("such as Noble") == isForeign)
        #expect(try !remarks(rule + #","chain_ids":["noble-1","cosmoshub-4"]"#, assets).contains("such as Noble"))
    }

    @Test("batches need a chain whose MultiSendCallOnly is known")
    func batches() throws {
        let rule = """
            "chain":"ethereum","allows":["typed_data"],"primary_type":"SafeTx","contract":"\(Cast.safe)",
            "also":["batches"],"max_value":"1","chain_ids":
            """
        #expect(try remarks(rule + "[1,324]").contains("doesn't know a MultiSendCallOnly contract on chain 324, so"))
        #expect(try !remarks(rule + "[1,8453]").contains("MultiSendCallOnly"))
    }
}

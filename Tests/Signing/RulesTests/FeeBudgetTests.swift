// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import RuleAnalysis
import Rules
import Testing
import TextFormats

@Suite("budgets that count only fees")
struct FeeBudgetTests {
    private static let assets = """
        "assets":[{"symbol":"ETH","chain":"ethereum","chain_id":1},\
        {"symbol":"USD","chain":"ethereum","chain_id":1,"contract":"\(Cast.text(0x23, on: "ethereum"))","decimals":6}],
        """

    private func rules(
        listing names: [String] = ["all", "fees"], fees: String = #""limit":"0.001 ETH","only_fees":true"#
    ) throws -> SigningRules {
        let budgets = #"{"name":"all","limit":"5 ETH","window":"24h"},{"name":"fees","window":"24h",\#(fees)}"#
        return try SigningRules.with(
            rules: [#""chain":"ethereum","chain_ids":[1],"max_fee":"0.01 ETH","budgets":\#(names)"#],
            #"\#(Self.assets)"budgets":[\#(budgets)],"#)
    }

    @Test("such a budget counts the fee, and the rule's other budget counts the payment and the fee")
    func costs() throws {
        let request = """
            {"seed_type":"hot","seed_data":"1","chain":"ethereum","transaction":{"chainId":1,"nonce":0,
            "to":"\(Cast.text(0x21, on: "ethereum"))","value":"1000000000000000000","gas":21000,"gasPrice":1000000000}}
            """
        let intent = try #require(try WalletOperation(JSONNode(parsing: Array(request.utf8))).use.intent)
        #expect(try rules().budgets.map { "\($0.cost(of: intent))" } == ["1.000021", "0.000021"])
    }

    @Test("it can't be a rule's only budget for the coin, or be in a token")
    func invalid() {
        let alone = #expect(throws: RequestError.self) { try rules(listing: ["fees"]) }
        #expect(alone?.message.contains("no other budget in ETH") == true)
        let inToken = #expect(throws: RequestError.self) { try rules(fees: #""limit":"1 USD","only_fees":true"#) }
        #expect(inToken?.message.contains("chain's coin") == true)
    }

    @Test("the exposure has the payments' budget as its amount, and names both budgets")
    func exposure() throws {
        let exposures = try rules().exposures(of: "app")
        #expect(exposures.map { $0.most?.text(decimals: 18) } == ["5"])
        #expect(exposures.first?.request != nil)
        let total = exposures.total(quote: ForeignText.quoted)
        #expect(total == #"at most 5 ETH per 24h ("all") and 0.001 ETH in fees per 24h ("fees")"#)
    }

    @Test("a budget that stops counting payments permits more, and so does a rule that loses its fee budget")
    func changes() throws {
        let (narrow, usual) = try (rules(fees: #""limit":"0.001 ETH""#), rules())
        #expect(usual.permitsMore(than: narrow) && !narrow.permitsMore(than: usual))
        #expect(try rules(listing: ["all"]).permitsMore(than: usual))
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import RuleAnalysis
import Rules
import Testing
import TextFormats

@Suite("a safeguard or a side effect takes no request past a stricter rule")
struct RuleOrderTests {
    private let onEthereum = #""chain":"ethereum","chain_ids":[1],"max_value":"1 ETH","max_fee":"1 ETH""#
    private let ether = """
        "assets":[{"symbol":"ETH","chain":"ethereum","chain_id":1}],
        "budgets":[{"name":"daily","limit":"1 ETH","window":"24h"}],
        """

    private func use(_ deed: Deed) throws -> WalletUse { try WalletOperation(JSONNode(parsing: deed.request)).use }

    private func use(named name: String) throws -> WalletUse {
        try #require(Specimen.all.first { $0.description == name }).use
    }

    private func remarks(_ rules: SigningRules) -> [String] {
        rules.review(quote: ForeignText.quoted).remarks.map(\.line)
    }

    @Test("an ordinary blockhash does not take a payment past the approvals of its wallet")
    func blockhash() throws {
        let rules = try SigningRules.with(
            rules: [#""chain":"solana","approvals":2"#, #""chain":"solana","max_value":"99 SOL","budgets":["daily"]"#],
            #""budgets":[{"name":"daily","limit":"100 SOL","window":"24h"}],"#)
        let expiring = try use(Deed(form: .solana, coins: 100, fee: 6000))
        #expect(rules.rule(for: expiring, by: "app") == nil)
        let (nearest, failure) = try #require(rules.nearest(to: expiring, by: "app"))
        #expect(nearest.name == "0" && rules.text(failure.objection, to: expiring).contains(#""flexible""#))
        let durable = try use(Deed(form: .solana, coins: 100, fee: 6000, isDurable: true))
        #expect(rules.rule(for: durable, by: "app")?.name == "0")
    }

    @Test("removing a rule that a barrier kept from deciding permits more")
    func removedBehindBarrier() throws {
        let (counted, approved) = (onEthereum + #","budgets":["daily"]"#, onEthereum + #","approvals":2"#)
        let barred = onEthereum + #","also":["large_access_lists"]"#
        let old = try SigningRules.with(rules: [counted, barred, approved], ether)
        let new = try SigningRules.with(rules: [counted, approved], ether)
        let request = try use(named: "a large access list")
        #expect(old.rule(for: request, by: "app") == nil && new.rule(for: request, by: "app")?.approvals == 2)
        #expect(new.permitsMore(than: old) && !old.permitsMore(than: old))
    }

    /// A rule for a token on chain 1 that also deploys, and these further rules.
    private func deploying(_ fields: String = "", then later: [String] = []) throws -> SigningRules {
        let token = Cast.text(Cast.token(0), on: "ethereum")
        let rule = """
            "chain":"ethereum","allows":["transaction","deploy"],"contract":"\(token)",\(fields)
            "method":"transfer(address,uint256)","max_amount":"5 USD","max_fee":"1000000","budgets":["eth","usd"]
            """
        return try .with(
            rules: [rule] + later,
            """
            "assets":[{"symbol":"ETH","chain":"ethereum","chain_id":1},
            {"symbol":"USD","chain":"ethereum","chain_id":1,"contract":"\(token)","decimals":6}],
            "budgets":[{"name":"eth","limit":"1 ETH","window":"24h"},{"name":"usd","limit":"9 USD","window":"24h"}],
            """)
    }

    @Test(
        "a deployment is refused on a chain where the rule's budget does not count its fee",
        arguments: ["", #""chain_ids":[1,5],"#])
    func feeOnAnotherChain(fields: String) throws {
        let rules = try deploying(fields)
        #expect(rules.rule(for: try use(Deed(form: .deployment, fee: 200_000)), by: "app") != nil)
        #expect(rules.rule(for: try use(Deed(form: .deployment, chainID: 5, fee: 200_000)), by: "app") == nil)
    }

    @Test("that deployment does not go on to a rule without approvals")
    func feeBarsWeakerRule() throws {
        let free = #""chain":"ethereum","allows":["deploy"],"max_fee":"1000000""#
        let rules = try deploying(#""approvals":2,"#, then: [free])
        #expect(rules.rule(for: try use(Deed(form: .deployment, chainID: 5, fee: 200_000)), by: "app") == nil)
    }

    @Test("a new rule for that deployment permits more, also with the same budgets")
    func newRuleForOtherChain() throws {
        let other =
            #""chain":"ethereum","chain_ids":[5],"allows":["deploy"],"max_fee":"1000000","budgets":["eth","usd"]"#
        #expect(try deploying(then: [other]).permitsMore(than: deploying()))
    }

    @Test("a later rule with fewer approvals gets a warning, and one with as many gets a note")
    func weakerLater() throws {
        let first = onEthereum + #","approvals":2,"budgets":["daily"]"#
        let weaker = remarks(try .with(rules: [first, onEthereum + #","approvals":1"#], ether))
        #expect(weaker.count == 1 && weaker[0].hasPrefix(#"Warning: The rule "1" overlaps "0", but is less strict."#))
        #expect(
            remarks(try .with(rules: [first, onEthereum + #","approvals":2"#], ether)) == [
                "Note: The rule \"1\" overlaps \"0\", which takes precedence when both match, as long as its "
                    + "budgets have enough left."
            ])
    }

    @Test("members who take over from an approver without a share get no warning")
    func membersAfterOutsider() throws {
        let dora = #""approvers":[{"name":"dora","public_key":"\#(World.recipients[0])"}],"#
        let first = onEthereum + #","approvals":1,"approvers":["dora"],"budgets":["daily"]"#
        let found = remarks(try .with(rules: [first, onEthereum + #","approvals":2"#], ether + dora))
        #expect(found.count == 1 && found[0].hasPrefix("Note: "))
    }

    @Test("members don't replace an approver without a share whom a rule without budgets requires", arguments: [1, 2])
    func requiredOutsider(_ members: Int) throws {
        let dora = #""approvers":[{"name":"dora","public_key":"\#(World.recipients[0])"}],"#
        let later = onEthereum + #","approvals":\#(members),"also":["blobs"]"#
        let request = try use(Deed(form: .payment, coins: 9, fee: 200_000, feature: "blobs"))
        for (list, isBarred) in [(#"["dora"]"#, true), (#"["alice","dora"]"#, false)] {
            let first = onEthereum + #","approvals":1,"approvers":\#(list)"#
            let rules = try SigningRules.with(rules: [first, later], ether + dora)
            #expect(rules.rule(for: request, by: "app")?.name == (isBarred ? nil : "1"))
        }
    }

    @Test("an asset with a budget's symbol changes that budget only on the chains of its rules")
    func sameSymbolElsewhere() throws {
        func rules(on chains: [Int], countedOn counted: [Int]) throws -> SigningRules {
            let assets = chains.map { #"{"symbol":"ETH","chain":"ethereum","chain_id":\#($0)}"# }
            return try .with(
                rules: [#""chain":"ethereum","chain_ids":\#(counted),"budgets":["daily"]"#],
                #""assets":[\#(assets.joined(separator: ","))],"#
                    + #""budgets":[{"name":"daily","limit":"1 ETH","window":"24h"}],"#)
        }
        let old = try rules(on: [1], countedOn: [1])
        #expect(try !rules(on: [1, 10], countedOn: [1]).permitsMore(than: old))
        let changes = try rules(on: [1, 10], countedOn: [1, 10]).changes(from: old, quote: ForeignText.quoted)
        #expect(changes.contains { $0.permitsMore && $0.text.hasSuffix("now covers DIFFERENT ASSETS") })
    }

    @Test("a further budget permits no more, but one that replaces another does")
    func furtherBudget() throws {
        func rules(_ windows: [String]) throws -> SigningRules {
            let budgets = windows.map { #"{"name":"\#($0)","limit":"1 SOL","window":"\#($0)"}"# }
            return try .with(
                rules: [#""chain":"solana","budgets":\#(windows)"#], #""budgets":[\#(budgets.joined(separator: ","))],"#
            )
        }
        #expect(try !rules(["24h", "1h"]).permitsMore(than: rules(["24h"])))
        let changes = try rules(["1h"]).changes(from: rules(["24h"]), quote: ForeignText.quoted)
        #expect(changes.contains { $0.permitsMore && $0.text.contains("counted from zero") })
    }

    @Test("removing a rule that barred a fallback permits more, also behind a wider rule with the same budgets")
    func removedBarrierOfFallback() throws {
        let wide = #""chain":"bitcoin","approvals":2,"budgets":["daily"]"#
        let narrow = wide + #","to":["\#(Cast.text(Cast.person(0), on: "bitcoin"))"]"#
        let last = #""chain":"bitcoin","approvals":1"#
        let budget = #""budgets":[{"name":"daily","limit":"1 BTC","window":"24h"}],"#
        let old = try SigningRules.with(rules: [wide, narrow, last], budget)
        let new = try SigningRules.with(rules: [wide, last], budget)
        let request = try use(Deed(form: .bitcoin, coins: 5000, fee: 900, memo: "x"))
        #expect(old.ways(for: request).count == 1 && new.ways(for: request).count == 2)
        #expect(new.permitsMore(than: old) && !old.permitsMore(than: old))
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import RuleAnalysis
import Rules
import Testing
import TextFormats

extension SigningRules {
    /// - Parameters:
    ///   - rules: the fields of each rule, apart from its name, caller and wallet.
    ///   - vocabulary: further fields of the document, each followed by a comma.
    static func with(rules: [String], _ vocabulary: String = "") throws -> SigningRules {
        let list = rules.enumerated().map { #"{"name":"\#($0)","callers":["app"],"seed_types":["hot"],\#($1)}"# }
        let text = """
            {"format":"renclave/rules/v1","quorum_key":"\(World.wallets[0])","namespace":"test","version":1,
            "valid_until":"2100-01-01","callers":[{"name":"app","public_key":"\(World.recipients[0].prefix(130))"}],
            \(vocabulary)"rules":[\(list.joined(separator: ","))]}
            """
        return try SigningRules(Array(text.utf8))
    }

    func permitsMore(than old: SigningRules) -> Bool {
        changes(from: old, quote: ForeignText.quoted).contains(where: \.permitsMore)
    }
}

@Suite("the analysis, in cases that the generator does not reach")
struct AnalysisCaseTests {
    private let safe = """
        "chain":"ethereum","chain_ids":[1],"allows":["typed_data"],"primary_type":"SafeTx","contract":"\(Cast.safe)"
        """
    private let one = Cast.text(0x21, on: "ethereum")
    private let other = Cast.text(0x22, on: "ethereum")
    private let budget = #""budgets":[{"name":"few","limit":"10 USD","window":"24h"}],"#

    private func onCosmos(_ chain: String, _ denom: String, _ decimals: Int) -> String {
        #"{"symbol":"USD","chain":"cosmos","chain_id":"\#(chain)","contract":"\#(denom)","decimals":\#(decimals)}"#
    }

    @Test("a Safe that pays two receivers at once passes the rules with approvals for each of them")
    func twoReceivers() throws {
        let rules = try SigningRules.with(rules: [
            #"\#(safe),"to":["\#(one)"],"approvals":2"#, #"\#(safe),"to":["\#(other)"],"approvals":2"#,
            #"\#(safe),"to":["\#(one)","\#(other)"]"#,
        ])
        let exposure = try #require(rules.exposures(of: "app").first { $0.stake == .coin })
        let use = try WalletOperation(JSONNode(parsing: try #require(exposure.request).compact())).use
        #expect(exposure.most == nil && rules.rule(for: use, by: "app")?.name == "2")
    }

    @Test("a token with other decimals on each chain is listed for each")
    func decimals() throws {
        let rules = try SigningRules.with(
            rules: [#""chain":"cosmos","max_amount":"7 USD","max_fee":"0""#],
            #""assets":[\#(onCosmos("a-1", "uusd", 1)),\#(onCosmos("b-1", "ausd", 3))],"#)
        #expect(rules.exposures(of: "app").map(\.most) == [Amount(70), Amount(7000)])
    }

    @Test("a rule with a budget for one chain does not hide a later rule on the other chains")
    func otherChains() throws {
        let rule = #""chain":"cosmos","contract":"uusd","max_fee":"0""#
        let rules = try SigningRules.with(
            rules: [rule + #","budgets":["few"]"#, rule + #","max_amount":"999""#],
            #""assets":[\#(onCosmos("a-1", "uusd", 1))],\#(budget)"#)
        #expect(rules.exposures(of: "app").contains { $0.most == Amount(999) && $0.budgets.isEmpty })
    }

    @Test("a Safe's rule with a budget for one token does not hide a later rule for another")
    func otherTokens() throws {
        let rule = """
            \(safe),"method":"transfer(address to,uint256 amount)","arguments":{"to":"any","amount":"any"},
            "to":["\(one)","\(other)"],"max_amount":"50"
            """
        let rules = try SigningRules.with(
            rules: [rule + #","budgets":["few"]"#, rule],
            #""assets":[{"symbol":"USD","chain":"ethereum","chain_id":1,"contract":"\#(one)","decimals":1}],\#(budget)"#
        )
        #expect(rules.exposures(of: "app").contains { $0.most == Amount(50) && $0.budgets.isEmpty })
    }

    @Test("an entry for a field of a Safe's message is not one for the argument with that name")
    func fieldOrArgument() throws {
        let rule = #"\#(safe),"approvals":2,"arguments":{"to":{"in":["\#(one)"]}}"#
        let new = try SigningRules.with(rules: [rule + #","method":"transfer(address to,uint256 amount)""#])
        #expect(new.permitsMore(than: try .with(rules: [rule])))
    }

    @Test("a new token is marked where a rule permits trust lines for all assets")
    func trustLines() throws {
        let token = #""assets":[{"symbol":"USD","chain":"xrp","contract":"USD.rHsMGQEkVNJmpGWs8XUBoTBiAAbwxZN5v3"}],"#
        let plain = #""chain":"xrp","max_value":"1","max_fee":"1""#
        for (rule, isMarked) in [(plain, false), (plain + #","also":["trust_lines"]"#, true)] {
            #expect(try SigningRules.with(rules: [rule], token).permitsMore(than: .with(rules: [rule])) == isMarked)
        }
    }

    // MARK: A rule between two with budgets

    private let twoBudgets = """
        "assets":[{"symbol":"ETH","chain":"ethereum","chain_id":1}],
        "budgets":[{"name":"a","limit":"1 ETH","window":"24h"},{"name":"b","limit":"1 ETH","window":"1h"}],
        "approvers":[{"name":"erik","passkey":{"origin":"http://localhost","id":"AA",
        "public_key":"\(World.recipients[1].prefix(130))"}}],
        """

    @Test("a rule behind one without budgets is reachable if it follows short budgets")
    func passedOver() throws {
        let rule = #""chain":"ethereum","chain_ids":[1],"max_value":"1 ETH","max_fee":"1 ETH""#
        let three = [rule + #","budgets":["a"]"#, rule, rule + #","budgets":["b"]"#]
        #expect(try SigningRules.with(rules: three, twoBudgets).hiders.last??.name == nil)
        #expect(try SigningRules.with(rules: Array(three[1...]), twoBudgets).hiders.last??.name == "0")
    }

    @Test("a change permits more if a rule that ended the search after short budgets matches less")
    func endOfSearch() throws {
        let rule = #""chain":"ethereum","chain_ids":[1],"max_fee":"1 ETH","approvals":1,"approvers":["erik"],"#
        func rules(endingUpTo value: String) throws -> SigningRules {
            let ends = [
                #""max_value":"1 ETH","budgets":["a"]"#, #""max_value":"\#(value)""#,
                #""max_value":"1 ETH","budgets":["b"]"#,
            ]
            return try .with(rules: ends.map { rule + #""passkeys":1,"# + $0 }, twoBudgets)
        }
        let (old, new) = (try rules(endingUpTo: "1 ETH"), try rules(endingUpTo: "0.5 ETH"))
        #expect(new.permitsMore(than: old))
        #expect(!old.permitsMore(than: old))
    }

    @Test("removing approvals between two budgets permits more, also behind a rule that the search goes past")
    func removedGuard() throws {
        let rule = #""chain":"ethereum","chain_ids":[1],"max_value":"1 ETH","max_fee":"1 ETH""#
        let first = [rule + #","budgets":["a"]"#, rule + #","also":["large_access_lists"]"#]
        let (guarding, last) = (rule + #","approvals":2"#, rule + #","budgets":["b"]"#)
        let old = try SigningRules.with(rules: first + [guarding, last], twoBudgets)
        #expect(try SigningRules.with(rules: first + [last], twoBudgets).permitsMore(than: old))
        #expect(!old.permitsMore(than: old))
    }
}

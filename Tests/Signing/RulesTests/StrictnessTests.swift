// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import RuleAnalysis
import Rules
import Testing

@Suite("the enclave and the warnings agree on which rule requires less")
struct StrictnessTests {
    private static let vocabulary = """
        "assets":[{"symbol":"ETH","chain":"ethereum","chain_id":1}],
        "budgets":[{"name":"daily","limit":"1 ETH","window":"24h"}],
        "approvers":[{"name":"dora","public_key":"\(World.recipients[0])"},
        {"name":"erik","public_key":"\(World.recipients[1])"}],
        """

    private static func terms(_ approvals: Int, _ names: String = "", passkeys: Int = 0) -> String {
        let list = names.isEmpty ? "" : #","approvers":\#(names.split(separator: " ").map(String.init))"#
        return #""approvals":\#(approvals),"passkeys":\#(passkeys)\#(list)"#
    }

    private static let byPhone = terms(1, "erik", passkeys: 1)
    private static let lists = #","passkey_lists":true"#
    private static let budget = #","budgets":["daily"]"#
    private static let mixed = terms(2, passkeys: 1)
    private static let pairs: [(String, String, Bool)] = [
        (terms(2), terms(1), true), (terms(2), terms(2), false), (terms(1), terms(1, "dora"), true),
        (terms(1, "bob"), terms(1), true), (terms(1, "bob"), terms(2), false),
        (terms(1, "bob"), terms(2, "dora erik"), true), (terms(1, "dora"), terms(1, "erik"), true),
        (terms(2, "alice bob carol dora"), terms(2), false), (terms(2, "alice dora"), terms(1), true),
        (terms(2), terms(2, passkeys: 1), true), (terms(1), terms(2, passkeys: 1), false),
        (terms(2, passkeys: 1), terms(2, "dora erik"), true), (byPhone, terms(1, "dora"), true),
        (byPhone + #","budgets":["daily"]"#, terms(1, "dora"), false),
        (mixed, "\(mixed)\(lists)", true), ("\(mixed)\(lists)", mixed, false),
        ("\(mixed)\(lists)", "\(mixed)\(lists)", false), (terms(1), "\(mixed)\(lists)", false),
    ]

    private static func rules(_ terms: String) throws -> SigningRules {
        try SigningRules.with(rules: [#""chain":"ethereum","chain_ids":[1],"# + terms], vocabulary)
    }

    @Test("passkey_lists requires passkeys, and a budget or an approval by key")
    func validLists() throws {
        for terms in [Self.mixed, Self.byPhone + Self.budget] {
            #expect(try Self.rules(terms + Self.lists).rules[0].approvalTerms.acceptsPasskeyLists)
        }
        for terms in [Self.terms(2), Self.byPhone, Self.terms(1) + Self.budget] {
            let refusal = #expect(throws: RequestError.self) { try Self.rules(terms + Self.lists) }
            #expect(refusal?.message.contains("passkey_lists") == true)
        }
    }

    @Test("switching passkey_lists on permits more, and switching it off does not")
    func changedLists() throws {
        let (off, on) = try (Self.rules(Self.mixed), Self.rules(Self.mixed + Self.lists))
        #expect(on.changes(from: off, quote: ForeignText.quoted).map(\.permitsMore) == [true])
        #expect(off.changes(from: on, quote: ForeignText.quoted).map(\.permitsMore) == [false])
    }

    @Test("a later rule is barred and gets a warning exactly if its approvals are easier to get", arguments: pairs)
    func approvals(earlier: String, later: String, isWeaker: Bool) throws {
        let place = #""chain":"ethereum","chain_ids":[1],"#
        let rules = try SigningRules.with(
            rules: [place + earlier, place + #""also":["blobs"],"# + later], Self.vocabulary)
        #expect(rules.rules[1].demandsAsMuch(as: rules.rules[0]) == !isWeaker)
        #expect(
            rules.review(quote: ForeignText.quoted).remarks.contains { $0.line.contains("is less strict") } == isWeaker)
    }

    private static let onSolana = #""chain":"solana","max_fee":"9","contract":"#
    private static let mints = [0, 1].map { #""\#(Cast.text(Cast.token($0), on: "solana"))""# }
    private static let overlaps: [(String, String, Bool)] = [
        (#""chain":"xrp","allows":["delegate"]"#, #""chain":"xrp","allows":["delegate","unread"]"#, true),
        (#""chain":"xrp","allows":["delegate"]"#, #""chain":"xrp","allows":["unread"]"#, false),
        (onSolana + mints[0], onSolana + mints[1], false),
        (onSolana + mints[0], onSolana + mints[0] + #","max_value":"1""#, true),
        (#""chain":"solana""#, #""chain":"solana","max_value":"0","programs":["\#(Cast.program)"]"#, true),
    ]

    @Test("a weaker rule gets a warning if the earlier one is meant for some of its requests", arguments: overlaps)
    func overlap(earlier: String, later: String, isWarned: Bool) throws {
        let rules = try SigningRules.with(rules: [earlier + #","approvals":2"#, later + #","approvals":1"#])
        #expect(
            rules.review(quote: ForeignText.quoted).remarks.contains { $0.line.contains("is less strict") } == isWarned)
    }
}

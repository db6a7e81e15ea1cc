// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import RuleAnalysis
import Rules
import Testing

@Suite("mistakes in rules for calls")
struct MistakeTests {
    private static let call =
        #""contract":"USD","max_fee":"1","method":"f(address who,(uint256 amount,bool flag)[] items)""#

    private static let safe = #""chain_ids":[1],"contract":"Ann","primary_type":"SafeTx""#

    private static let mistakes: [(fields: String, says: String)] = [
        (#""contract":"USD","max_fee":"1","method":"f(uint7)""#, #"rules[0].method" has the unknown type "uint7""#),
        (#""contract":"USD","max_fee":"1","method":"f(uint256""#, "is missing a comma or a closing parenthesis"),
        (#""max_fee":"1","method":"*""#, #"rules[0].contract" is required"#),
        (call, #"rules[0].arguments" is required"#),
        (call + #","arguments":{"who":"any"}"#, #"arguments.items[].amount" is required"#),
        (
            call + #","arguments":{"who":"any","items":{"each":{"amount":"any"}}}"#,
            #"arguments.items[].flag" is required"#
        ),
        (call + #","arguments":{"whom":"any"}"#, #"arguments.whom" is not an argument"#),
        (call + #","arguments":{"who":{"max":"1"},"items":"any"}"#, "arguments.who.max"),
        (call + #","arguments":{"who":{"in":["Eve"]},"items":"any"}"#, "is neither an address nor a name"),
        (call + #","arguments":{"who":{"in":["Exchange"]},"items":"any"}"#, "refers to an address with a memo"),
        (
            call + #","arguments":{"who":"any","items.amount":{"each":{"max":"1.25 USD"}},"items.flag":"any"}"#,
            "at most 1 decimal places"
        ),
        (
            call + #","arguments":{"who":"any","items.amount":{"each":{"max":"1 EUR","spends":"USD"}}}"#,
            "must use the same symbol"
        ),
        (call + #","arguments":{"who":"any","items":"any"},"max_amount":"5""#, "wouldn't limit anything"),
        (call + #","arguments":{"who":"any","items":"any"},"to":["Ann"]"#, #"rules[0].to" does not apply"#),
        (#""max_fee":"1","max_value":"1 GBP""#, #"max_value" uses the symbol "GBP""#),
        (#""max_fee":"1","max_value":"1 USD""#, "specifies a token"),
        (
            #""max_fee":"1","contract":"USD","method":"approve(address,uint256)","max_amount":"1 EUR""#,
            "could never move it"
        ),
        (
            call
                + #","arguments":{"who":"any","items":{"each":{"0":{"spends":"USD"},"1":"any"}}},"max_amount":"1 EUR""#,
            "could never move it"
        ),
        (safe + #","allows":["delegate"],"approvals":2,"method":"changeThreshold(uint256)""#, "can't be enforced"),
        (safe + #","allows":["typed_data"],"to":["USD"],"max_amount":"1 USD""#, "must list the recipients"),
        (#""allows":["delegate"]"#, #"rules[0].approvals" is required"#),
        (#""approvals":2,"also":["accounts"]"#, "must be one of blobs, authorizations, large_access_lists"),
        (#""approvals":2,"programs":["*"]"#, #"programs" does not apply"#),
        (
            #""allows":["typed_data"],"primary_type":"PermitSingle","chain_ids":[1],"contract":"Ann","max_amount":"5""#,
            "must include a symbol"
        ),
    ]

    @Test("the rule and the field are named", arguments: mistakes)
    func named(fields: String, says: String) throws {
        let rule = #"{"name":"the one","callers":["app"],"seed_types":["hot"],"chain":"ethereum",\#(fields)}"#
        let text = String(decoding: Cast.document([]), as: UTF8.self).replacing(
            #""rules":[]"#, with: #""rules":[\#(rule)]"#)
        let refusal = try #require(throws: RequestError.self) { try SigningRules(Array(text.utf8)) }
        #expect(refusal.message.contains(says), "\(refusal)")
        #expect(refusal.message.hasSuffix(#"This is in the rule "the one"."#))
    }

    @Test(
        "programs that hold the accounts pass unread only with approvals",
        arguments: ["*", "11111111111111111111111111111111"])
    func corePrograms(program: String) throws {
        var rule = Sketch(form: .solana, maxValue: 1, maxFee: 1, programs: program)
        #expect(throws: RequestError.self) { try SigningRules(Cast.document([rule])) }
        rule.approvals = true
        #expect(try SigningRules(Cast.document([rule])).rules.count == 1)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Members
import RuleAnalysis
import Rules
import Testing

@Suite("a rule in brief")
struct BriefRuleTests {
    /// The generator of P-256.
    private static let key = """
        046b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296\
        4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5
        """

    @Test(
        "a rule for any transaction shows each limit that it has, even if its text begins with ANY",
        arguments: [
            (#""chain":"ethereum""#, []), (#""chain":"solana""#, []),
            (#""chain":"ethereum","max_value":"1","max_fee":"1""#, [.value, .fee]),
            (#""chain":"solana","to":["ANY11111111111111111111111111111111111111111"]"#, [.to]),
            (#""chain":"solana","max_amount":"5 ANY""#, [.contract, .value]),
        ] as [(String, Set<RuleLine.Label>)])
    func limits(fields: String, expected: Set<RuleLine.Label>) throws {
        let text = """
            {"format":"renclave/rules/v1","quorum_key":"\(String(repeating: "aa", count: 32))","namespace":"test",
            "version":1,"valid_until":"2100-01-01","callers":[{"name":"app","public_key":"\(Self.key)"}],
            "assets":[{"symbol":"ANY","chain":"solana","decimals":6,
            "contract":"EPjFWdd5AufqSSqeM2qN1xzybapC8G4wEGGkZwyTDt1v"}],
            "rules":[{"name":"all","callers":["app"],"seed_types":["hot"],"allows":["transaction","unread"],
            "approvals":2,\(fields)}]}
            """
        let rule = try #require(SigningRules(Array(text.utf8)).rules.first)
        let shown = Set(rule.statementsBeyondSentence.compactMap { RuleLine.Label(rawValue: $0.label) })
        #expect(shown.intersection([.contract, .method, .value, .fee, .to]) == expected)
    }
}

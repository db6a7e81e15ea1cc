// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Intent
import RuleAnalysis
import Rules
import Testing
import VectorKit

@Suite("a rule says itself in one sentence")
struct SentenceTests {
    private static let examples: [String: [String]] = [
        "payment-service": [
            "On Ethereum, payouts may pay up to 0.5 ETH to ANYONE, and cancel transactions, within 5 ETH per 24h.",
            "On Ethereum, payouts may pay up to 2,000 USDC to ANYONE, and cancel transactions, "
                + "within 20,000 USDC per 24h and 5 ETH per 24h.",
            "On Ethereum, payouts may make ANY call to ANY contract with ANY amount of coins, "
                + "and deploy ANY code with ANY amount of coins, with 2 approvals.",
        ],
        "bitcoin": [
            "On bitcoin, payouts may pay up to 0.02 BTC to ANYONE, within 0.2 BTC per 24h.",
            "On bitcoin, payouts may pay ANY amount of BTC to ANYONE, with 2 approvals.",
        ],
        "solana": [
            "On solana, payouts may pay up to 2 SOL to ANYONE, within 10 SOL per 24h.",
            "On solana, payouts may pay up to 2,000 USDC to ANYONE, within 10 SOL per 24h and 20,000 USDC per 24h.",
            "On solana, payouts may pay ANY amount of SOL and ANY amount of ANY token to ANYONE, "
                + "and run programs UNREAD, with 2 approvals.",
        ],
        "safe-treasury": [
            #"On Ethereum, treasury may have the Safe pay up to 5 ETH and up to 50,000 USDC to "Ann" or "Ben", "#
                + "including in batches, within 10 ETH per 7d and 100,000 USDC per 7d.",
            #"On Ethereum, treasury may have the Safe call supply on "Lending pool", WHATEVER that does, "#
                + "within 250,000 USDC per 24h.",
            "On Ethereum, treasury may have the Safe make ANY call to ANY contract with ANY amount of coins, "
                + "with 2 approvals.",
            "On Ethereum, treasury may HAND OVER control of the Safe, and make payments in the same request, "
                + "with 3 approvals.",
        ],
        "x402-agent": [
            #"On Base, agent may sign "TransferWithAuthorization" to give up to 0.25 USDC to ANYONE, "#
                + "within 25 USDC per 24h.",
            #"On Base, agent may sign "PermitWitnessTransferFrom" to give up to 0.25 USDC to ANYONE, "#
                + "or to anyone named in its UNREAD witness, within 25 USDC per 24h.",
        ],
        "rollup-batcher": [
            #"On Ethereum, batcher may send transactions without coins to "Batch inbox", within 5 ETH per 24h."#
        ],
    ]

    @Test("the examples read as a person would say them", arguments: examples)
    func example(name: String, sentences: [String]) throws {
        let file = Vectors.ownFolder.appending(path: "../../examples/rules/\(name).json")
        let rules = try SigningRules(Array(Data(contentsOf: file)))
        #expect(rules.rules.map(\.sentence) == sentences)
    }

    @Test("a name cannot seem to end the sentence")
    func name() throws {
        let rules = try SigningRules.with(
            rules: [#""chain":"ethereum","approvals":1,"to":["a\", with 3 approvals."]"#],
            #""addresses":[{"name":"a\", with 3 approvals.","chain":"ethereum","address":"\#(Cast.safe)"}],"#)
        #expect(rules.rules[0].sentence.hasSuffix(#"to "a\", with 3 approvals.", with 1 approval."#))
    }

    @Test("transferFrom does not read as a plain payment")
    func transferFrom() throws {
        let method = #""method":"transferFrom(address,address,uint256)""#
        let rules = try SigningRules.with(
            rules: [#""chain":"ethereum","approvals":1,"contract":"\#(Cast.safe)",\#(method)"#], "")
        #expect(rules.rules[0].sentence.hasSuffix("to ANYONE, out of OTHERS' allowances, with 1 approval."))
    }

    @Test("a witness is unread only if the rule lists a spender that it permits")
    func witness() throws {
        let (seller, proxy) = ("0x" + String(repeating: "4", count: 40), "0x402085c248EeA27D92E8b30b2C58ed07f9E20001")
        func isUnread(to receiver: String, spender: String) throws -> Bool {
            let rule = """
                "chain":"ethereum","chain_ids":[1],"allows":["typed_data"],"primary_type":"PermitWitnessTransferFrom",
                "contract":"0x000000000022D473030F116dDEE9F6B43aC78BA3","max_amount":"1 USD","to":["\(receiver)"],
                "arguments":{"spender":\(spender),"permitted":"any","nonce":"any","deadline":"any","witness":"any"}
                """
            let token = #"{"symbol":"USD","chain":"ethereum","chain_id":1,"contract":"\#(Cast.safe)","decimals":6}"#
            let rules = try SigningRules.with(rules: [rule], #""assets":[\#(token)],"#)
            return rules.rules[0].sentence.contains("UNREAD witness")
        }
        let pinned = #"{"in":["\#(proxy)"]}"#
        #expect(try !isUnread(to: seller, spender: pinned))
        #expect(try isUnread(to: proxy, spender: pinned))
        #expect(try isUnread(to: seller, spender: #""any""#))
    }

    @Test("what can cost any amount stands out in capitals, and so does a hand-over")
    func capitals() {
        var open = 0
        for number in 0..<RunLength.of(short: 400, long: 4000) {
            let scene = Scene(seed: UInt64(number), ruleCount: 1, flaws: 2)
            guard let rules = try? SigningRules(scene.document), let sentence = rules.rules.first?.sentence else {
                continue
            }
            let signed = scene.requests.filter { !rules.ways(for: $0.use).isEmpty }.compactMap(\.use.intent)
            if signed.contains(where: { !$0.delegations.isEmpty }) {
                #expect(sentence.contains("HAND OVER"), "\(scene)")
            }
            guard rules.exposures(of: "app").contains(where: { $0.most == nil || $0.uncounted != nil }) else {
                continue
            }
            open += 1
            #expect(
                ["ANY ", "UNREAD", "PHRASE", "WHATEVER"].contains { sentence.contains($0) }, "\(sentence)\n\(scene)")
        }
        #expect(open > 5)
    }
}

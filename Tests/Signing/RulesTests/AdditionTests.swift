// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import RuleAnalysis
import Rules
import Testing
import TextFormats

/// Two rules, and a request that only the second matches.
struct RulePair: Sendable, CustomStringConvertible {
    let description: String
    let first: String
    let second: String
    let request: @Sendable () throws -> WalletUse

    init(
        _ description: String, _ first: String, _ second: String, _ request: @escaping @Sendable () throws -> WalletUse
    ) {
        self.description = description
        self.first = first
        self.second = second
        self.request = request
    }

    init(_ description: String, _ first: String, _ second: String, _ deed: Deed) {
        self.init(description, first, second) { try Specimen("", deed.request).use }
    }

    init(_ description: String, _ first: String, _ second: String, specimen name: String) {
        self.init(description, first, second) { try #require(Specimen.all.first { $0.description == name }).use }
    }

    /// With two approvals for the first rule.
    func rules(secondNeeding approvals: Int) throws -> SigningRules {
        let exchange = Cast.text(Cast.person(2), on: "solana")
        return try .with(
            rules: [first + #","approvals":2"#, second + #","approvals":\#(approvals)"#],
            #""addresses":[{"name":"Exchange","chain":"solana","address":"\#(exchange)","memo":"\#(Cast.tag)"}],"#)
    }
}

@Suite("a request gets past a stricter rule only by what that rule's screen shows")
struct AdditionTests {
    private static func on(_ chain: String, _ fields: String...) -> String {
        ([#""chain":"\#(chain)""#] + fields).joined(separator: ",")
    }

    private static func to(_ person: Int, on chain: String) -> String {
        #""to":["\#(Cast.text(Cast.person(person), on: chain))"]"#
    }

    private static func safe(_ fields: String, chain: Int = 1) -> String {
        #""chain":"ethereum","chain_ids":[\#(chain)],"primary_type":"SafeTx","contract":"\#(Cast.safe)",\#(fields)"#
    }

    private static let (unread, delegate) = (#""allows":["unread"]"#, #""allows":["delegate"]"#)
    private static let both = #""allows":["delegate","unread"]"#
    private static let (anySolana, anyEVM) = (on("solana", unread), on("ethereum", unread))
    private static let mint = #""contract":"\#(Cast.text(Cast.token(0), on: "solana"))""#
    private static let transfers = on(
        "ethereum", #""contract":"\#(Deed(form: .transfer).contract)","method":"transfer(address,uint256)""#)
    private static let safePayments = #""allows":["typed_data"],"max_value":"1000""#
    private static let coins = #""max_value":"1000""#

    private static func solana(
        to person: Int = 0, coins: Int = 0, tokens: Int = 0, feature: String? = nil, program: Bool = false
    ) -> Deed {
        Deed(
            form: .solana, receivers: [person], coins: coins, tokens: tokens, fee: 6000, feature: feature,
            callsProgram: program, isDurable: true)
    }

    private static func ethereum(_ content: String) throws -> WalletUse {
        try Specimen("", Array(#"{"seed_type":"hot","seed_data":"1","chain":"ethereum",\#(content)}"#.utf8)).use
    }

    /// A payment to the exchange with its memo, and another memo.
    private static func withTwoMemos() throws -> WalletUse {
        var deed = solana(to: 2, coins: 100)
        deed.memo = Cast.tag
        let use = try Specimen("", deed.request).use
        let intent = try #require(use.intent)
        return use.with(intent.read(as: intent.actions + [.memo(Memo([1], in: .instruction))]))
    }

    private static let barred: [RulePair] = [
        RulePair("a memo", transfers, anyEVM, Deed(form: .transfer, tokens: 9, fee: 200_000, memo: "x")),
        RulePair("coins beside a call", transfers, anyEVM, Deed(form: .transfer, coins: 1, tokens: 9, fee: 200_000)),
        RulePair("blobs", on("ethereum"), anyEVM, Deed(form: .payment, coins: 9, fee: 200_000, feature: "blobs")),
        RulePair("call data beside coins", on("ethereum"), anyEVM, Deed(form: .unknownCall, coins: 9, fee: 200_000)),
        RulePair("dirty padding", transfers, anyEVM) {
            let deed = Deed(form: .transfer, tokens: 9, fee: 200_000)
            return try ethereum(
                deed.transaction(to: deed.contract, data: "a9059cbbff" + deed.transferData.dropFirst(10)))
        },
        RulePair("a refund of gas", safe(safePayments), safe(#""allows":["typed_data"]"#)) {
            let deed = Deed(form: .safePayment, coins: 9)
            return try ethereum(
                deed.safe(to: deed.person, data: "").replacing(#""gasPrice":0"#, with: #""gasPrice":1"#))
        },
        RulePair(
            "a batch", safe(#""allows":["typed_data"],"method":"*""#, chain: 8453), safe(delegate, chain: 8453)
        ) { try Specimen.request("safe-batch-141").use },
        RulePair("a program", on("solana", to(0, on: "solana")), anySolana, solana(coins: 9, program: true)),
        RulePair("accounts", on("solana"), anySolana, solana(coins: 9, feature: "accounts")),
        RulePair("dust beside a token", on("solana", mint), anySolana, solana(coins: 1, tokens: 9)),
        RulePair("a token beside coins", on("solana", coins), anySolana, solana(coins: 9, tokens: 1)),
        RulePair("a second memo", on("solana", #""to":["Exchange"]"#), anySolana, withTwoMemos),
        RulePair(
            "an OP_RETURN", on("bitcoin", to(0, on: "bitcoin")), on("bitcoin"),
            Deed(form: .bitcoin, coins: 5000, fee: 900, memo: "x")),
        RulePair(
            "foreign inputs", on("bitcoin"), on("bitcoin", unread),
            Deed(form: .bitcoin, coins: 5000, fee: 900, feature: "foreign_inputs")),
        RulePair("a channel", on("cosmos"), on("cosmos", unread)) { try Specimen.request("cosmos-ibc-atom").use },
        RulePair("a chain with its own addresses", on("cosmos"), on("cosmos", unread)) {
            try Specimen.request("cosmos-noble-usdc").use
        },
        RulePair("a note", on("tron"), on("tron", unread), specimen: "tron/node-json-with-note"),
        RulePair("a trade", on("xrp"), on("xrp", unread), specimen: "xrp/partial-payment-with-paths"),
        RulePair("an unread script", on("aptos"), on("aptos", unread), specimen: "aptos/script"),
        RulePair("unread commands", on("sui"), on("sui", unread), specimen: "sui/other-commands"),
        RulePair(
            "a hand-over with unread parts", on("stellar", delegate), on("stellar", both),
            specimen: "stellar/offer-claim-and-signer"),
    ]

    private static let passed: [RulePair] = [
        RulePair("a higher amount", on("solana", coins), anySolana, solana(coins: 1001, program: true)),
        RulePair("another recipient", on("solana", to(1, on: "solana")), anySolana, solana(coins: 9, program: true)),
        RulePair("only a token", on("solana", coins), anySolana, solana(tokens: 9)),
        RulePair("only coins", on("solana", mint), anySolana, solana(coins: 9)),
        RulePair("a token's transfer", on("ethereum"), transfers, Deed(form: .transfer, tokens: 9, fee: 200_000)),
        RulePair("another method", transfers, anyEVM, Deed(form: .supply, tokens: 9, fee: 200_000)),
        RulePair("blobs alone", on("ethereum"), anyEVM, Deed(form: .payment, fee: 200_000, feature: "blobs")),
        RulePair(
            "a program that is not listed", on("solana", #""programs":["\#(Cast.text(0x78, on: "solana"))"]"#),
            anySolana,
            solana(program: true)),
        RulePair("a change of a Safe's owners", safe(safePayments), safe(delegate), specimen: "a Safe calls itself"),
        RulePair("a hand-over alone", on("xrp"), on("xrp", delegate), specimen: "xrp/signer-list"),
        RulePair("staking alone", on("tron"), on("tron", unread), specimen: "tron/lend-energy-with-permission"),
        RulePair(
            "what is unread, after a rule for hand-overs", on("aptos", delegate), on("aptos", unread),
            specimen: "aptos/script"),
    ]

    @Test("what a caller adds leads only to a rule that requires as much", arguments: barred)
    func addition(_ pair: RulePair) throws {
        let (request, weaker) = (try pair.request(), try pair.rules(secondNeeding: 1))
        #expect(weaker.rule(for: request, by: "app") == nil)
        #expect(weaker.barrier(to: request, by: "app")?.rule.name == "0")
        #expect(weaker.weakerPairs.map(\.later) == ["1"])
        #expect(try pair.rules(secondNeeding: 2).rule(for: request, by: "app")?.name == "1")
    }

    @Test("a request outside a rule's lists and limits, or for something else, goes on", arguments: passed)
    func outside(_ pair: RulePair) throws {
        #expect(try pair.rules(secondNeeding: 1).rule(for: pair.request(), by: "app")?.name == "1")
    }
}

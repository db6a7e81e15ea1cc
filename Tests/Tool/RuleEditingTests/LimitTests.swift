// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import RuleAnalysis
import RuleEditing
import Rules
import Session
import Testing

@testable import QuotedText

@Suite("limits, their ceilings and their wallets")
struct LimitTests {
    private static let ann = "0x" + String(repeating: "1", count: 40)
    private static let onBase = #""chain":"ethereum","chain_ids":[8453]"#

    private func terms(
        _ token: String? = "USDC", ceiling: String? = "1000", wallet: String? = nil
    ) throws
        -> DailyRules.Terms
    {
        var terms = try RandomEdit.terms(chain: 8453)
        terms.token = token
        terms.ceiling = ceiling
        terms.paysAnyone = true
        terms.wallet = wallet.map {
            Names.KnownWallet($0, .derived(WalletOrigin(type: "own", data: $0, strength: 256)))
        }
        return terms
    }

    @discardableResult
    private func add(
        _ terms: DailyRules.Terms, to file: EditedRules, for caller: String = "payouts"
    ) throws
        -> SigningRules
    {
        var terms = terms
        return try file.edit { draft in
            let name = "limit \(draft.before.version)"
            let entry = caller == "payouts" ? nil : EditedRules.entry(ofCaller: caller)
            try draft.chooseWallet(of: caller, for: &terms)
            try draft.addLimit(DailyRules(terms, label: name), named: name, caller: caller, entry: entry)
        }.after
    }

    @Test("a change that lets approvers bypass a ceiling gets a warning")
    func lostCeiling() throws {
        let file = try EditedRules(terms("ETH"))
        let capped = Self.onBase + #","max_fee":"0.01 ETH","approvals":2,"budgets":["ceiling"]"#
        try file.write([capped])
        let before = try file.edit { _ in }.before
        try file.write([capped, Self.onBase + #","allows":["unread"],"approvals":2"#])
        #expect(try file.edit { _ in }.before.warnings(ofCeilingsLostSince: before).count == 1)
    }

    @Test(
        "under a ceiling, budgets count all that approvers can sign",
        arguments: [
            ("ethereum", "USDC"), ("ethereum", "ETH"), ("solana", "USDC"), ("solana", "SOL"), ("tron", "USDT"),
            ("bitcoin", "BTC"), ("sui", "USDC"), ("xrp", "XRP"),
        ])
    func bounded(network: String, symbol: String) throws {
        var terms = try RandomEdit.terms(on: network, chain: network == "ethereum" ? 1 : nil)
        terms.token = symbol
        terms.ceiling = "1000"
        let rules = try EditedRules(terms).edit { _ in }.before
        let total = rules.exposuresWithApprovals(of: "payouts").total(isPlain: true, quote: \.quoted)
        #expect(total?.contains("1000 \(symbol) per 24h") == true)
        #expect(rules.review(quote: \.quoted).areAllReachable && rules.weakerPairs.isEmpty)
    }

    @Test("later edits keep a ceiling's allowlist the same as its limit's, and leave its amount alone")
    func laterEdits() throws {
        let file = try EditedRules(terms())
        try file.edit {
            try $0.addReceiver("Ann", address: Self.ann, memo: nil, on: nil, to: .fitting, closesOpenRules: true)
        }
        let rules = try file.edit { try $0.setBudget(BudgetTerms("5", "USDC"), for: .fitting) }.after
        #expect(rules.rules.map(\.receivers.payees?.count) == [1, 1])
        #expect(rules.rules.map { "\($0.budgets[0].limit)" } == ["5", "1000"])
    }

    @Test(
        "a rule that would exceed a ceiling must be removed first, whichever caller it's for",
        arguments: [
            #""allows":["unread"]"#, #""allows":["delegate"]"#, #""method":"*""#,
            #""contract":"USDC","method":"approve(address,uint256)""#,
        ], ["payouts", "agent"])
    func exceeding(fields: String, caller: String) throws {
        let file = try EditedRules(terms())
        try file.write([#"\#(Self.onBase),"approvals":2,\#(fields)"#])
        let failure = #expect(throws: CommandFailure.self) { try add(terms(), to: file, for: caller) }
        #expect(failure?.details.first?.text.hasSuffix("renclave rules remove rule 0") == true)
        try file.edit { try $0.removeRules(["0"]) }
        #expect(try add(terms(), to: file, for: caller).ceilings.count == 1)
    }

    @Test("other assets, callers and wallets get their own ceilings, but the same ones get no second")
    func severalCeilings() throws {
        let file = try EditedRules(terms())
        #expect(throws: CommandFailure.self) { try add(terms(), to: file) }
        try add(terms(nil), to: file)
        try add(terms(), to: file, for: "agent")
        #expect(try add(terms(wallet: "cold"), to: file).ceilings.count == 4)
        let before = try file.edit { _ in }.before
        let after = try add(terms(ceiling: nil), to: file, for: "refunds")
        #expect(after.rules.count == before.rules.count + 1 && after.warnings(ofCeilingsLostSince: before).isEmpty)
    }

    @Test("approvers who have a ceiling may approve anything on a new chain only if that is asked for")
    func newChain() throws {
        for waivesCeiling in [false, true] {
            var onMainnet = try RandomEdit.terms()
            onMainnet.paysAnyone = true
            onMainnet.waivesCeiling = waivesCeiling
            let rules = try add(onMainnet, to: EditedRules(terms())).rules
            #expect(rules.contains { $0.name.hasPrefix("anything else") } == waivesCeiling)
        }
    }

    @Test("a mistyped contract is refused as such, and isn't taken for the coin with its ceiling")
    func mistypedContract() throws {
        let file = try EditedRules(terms("ETH"))
        var mistyped = try terms("FOO")
        mistyped.contract = (String(Self.ann.dropLast()), 6)
        let failure = #expect(throws: CommandFailure.self) { try add(mistyped, to: file) }
        #expect(failure?.sentence.hasPrefix("--contract ") == true)
    }

    @Test("a limit is for the caller's only wallet, for the type hot if it has none, and is refused if it has several")
    func usualWallet() throws {
        let file = try EditedRules(terms(wallet: "hot"))
        #expect(try add(terms(nil), to: file).rules.allSatisfy { $0.wallets.origins.map(\.data) == ["hot"] })
        #expect(try add(terms(), to: file, for: "agent").rules.last?.wallets.seedTypes == [Array("hot".utf8)])
        try add(terms(wallet: "cold"), to: file)
        let failure = #expect(throws: CommandFailure.self) { try add(RandomEdit.terms(), to: file) }
        #expect(failure?.details.first?.text.contains("--wallet hot or --wallet cold") == true)
    }

    @Test("the exposure has every rule for an asset, and the seed types that each pays")
    func everyRule() throws {
        let file = try EditedRules(terms())
        let small = #"\#(Self.onBase),"max_value":"1 ETH","max_fee":"0.01 ETH""#
        try file.write([#"\#(small),"to":["\#(Self.ann)"],"to_seed_types":["deposit"]"#, small])
        let exposures = try file.edit { _ in }.before.exposures(of: "payouts")
        #expect(exposures.map(\.rule) == ["0", "1"] && exposures.map(\.recipientSeedTypes) == [["deposit"], []])
    }
}

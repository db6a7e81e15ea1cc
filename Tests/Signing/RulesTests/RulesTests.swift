// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Protocol
import RuleAnalysis
import Rules
import Testing
import VectorKit

@Suite("Rules decide")
struct RulesTests {
    /// The model: it compares words, and decodes nothing.
    private func matches(_ rule: RuleDraft, _ draft: OperationDraft, ifItCouldWait: Bool = false) -> Bool {
        func names(_ field: String) -> Bool { rule[field]?.contains(draft.facts[field] ?? "") == true }
        func admits(_ field: String) -> Bool { rule[field] == nil || names(field) }
        func limit(_ field: String) -> Int? { rule[field].flatMap { Int($0[0]) } }
        guard names("callers"), names("seed_types") || names("wallets"), names("allows"),
            ["recipients", "chain", "chain_ids", "primary_type", "to"].allSatisfy(admits)
        else { return false }
        guard draft.facts["allows"] == "transaction" else { return admits("contract") }
        // No generated message has a durable nonce.
        let fits =
            draft.facts["chain"] == "solana"
            ? (ifItCouldWait || rule["approvals"] == nil) && (draft.tokens == 0 || names("contract"))
            : rule["method"]?[0] == draft.facts["method"] && admits("contract")
        let coins = limit("max_value") ?? (rule["contract"] == nil ? Int.max : 0)
        guard fits, draft.isReadable, draft.value <= coins else { return false }
        return draft.tokens <= limit("max_amount") ?? Int.max && draft.fee <= limit("max_fee") ?? Int.max
    }

    /// Whether a rule is for a readable operation, or for its coins or its tokens alone.
    private func isMeant(_ rule: RuleDraft, for draft: OperationDraft) -> Bool {
        var own = draft
        let paysCoins = rule["max_value"].map { $0 != ["0"] } ?? (rule["contract"] == nil)
        if rule["contract"] != nil, !paysCoins, draft.tokens > 0 { own.value = 0 }
        if rule["contract"] == nil, paysCoins, draft.tokens > 0 {
            let isForAnyToken = draft.facts["chain"] == "solana" && rule["max_value"] == nil
            guard draft.value > 0 || isForAnyToken else { return false }
            own.tokens = 0
            own.facts["method"] = nil
            // On Ethereum, the coins of a call go to its contract.
            if draft.facts["chain"] == "ethereum" { own.facts["to"] = draft.facts["contract"] }
        }
        return matches(rule, own, ifItCouldWait: true)
    }

    /// The first rule that matches, unless it has no approvals and an earlier rule with approvals bars it.
    private func deciding(_ draft: OperationDraft, among rules: [RuleDraft]) -> Int? {
        guard let first = rules.firstIndex(where: { matches($0, draft) }) else { return nil }
        guard rules[first]["approvals"] == nil else { return first }
        return rules[..<first].contains { $0["approvals"] != nil && isMeant($0, for: draft) } ? nil : first
    }

    @Test("random pairs of rules and operations are decided as by a simple model, and never by an unreachable rule")
    func model() throws {
        var random = SeededGenerator(seed: 18)
        let drafts = (0..<400).map { _ in random.operation() }
        let operations = try drafts.map { try WalletOperation(JSONNode(parsing: Array($0.json.utf8))).use }
        var permitted = 0
        let documents = RunLength.of(short: 50, long: 500)
        for _ in 0..<documents {
            let written = (0..<6).map { _ in random.rule() }
            let rules = try World.rules(written)
            let unreachable = written.indices.filter { index in
                rules.rules.prefix(index).contains { $0.covers(rules.rules[index]) }
            }
            for (draft, operation) in zip(drafts, operations) {
                let expected = deciding(draft, among: written)
                let decided = rules.rule(for: operation, by: draft.facts["callers"] ?? "").flatMap { Int($0.name) }
                guard decided == expected, !unreachable.contains(decided ?? -1) else {
                    Issue.record("rule \(decided ?? -1), not \(expected ?? -1): \(draft) \(World.document(written))")
                    return
                }
                if decided != nil { permitted += 1 }
            }
        }
        #expect((20...380).contains(permitted / documents))
    }

    private static let payout: RuleDraft = [
        "callers": ["payouts"], "seed_types": ["hot"], "chain": ["ethereum"], "max_value": ["5"], "max_fee": ["5"],
    ]
    private static let flaws: [(String, [String]?)] = [
        ("max_valeu", ["5"]), ("max_value", ["0.5"]), ("max_value", ["-1"]), ("max_value", ["0x10"]),
        ("max_value", [""]),
        ("max_value", nil), ("max_fee", nil), ("chain", nil), ("chain", ["ether"]), ("callers", ["stranger"]),
        ("to", []), ("to", ["0x12"]), ("max_amount", ["5"]), ("primary_type", ["Permit"]), ("approvals", ["0"]),
        ("allows", ["all"]), ("wallets", ["12"]),
    ]

    @Test("a rule with a wrong, missing or useless field is refused by its name", arguments: flaws)
    func flawed(field: String, values: [String]?) throws {
        var rule = Self.payout
        #expect(try World.rules([rule]).rules.count == 1)
        rule[field] = values
        let refusal = try #require(throws: RequestError.self) { try World.rules([rule]) }
        #expect(refusal.reason == .badRules && refusal.message.contains(field))
    }

    @Test("rules end at their time, and belong to one key and one namespace")
    func bounds() throws {
        let rules = try World.rules([Self.payout])
        try rules.requireValid(at: rules.validUntil - 1)
        try rules.require(quorumKey: rules.quorumKey, namespace: "test")
        #expect(throws: RequestError.self) { try rules.requireValid(at: rules.validUntil) }
        #expect(throws: RequestError.self) { try rules.require(quorumKey: rules.hash, namespace: "test") }
        #expect(throws: RequestError.self) { try rules.require(quorumKey: rules.quorumKey, namespace: "Test") }
    }

    @Test("a rate limit admits its calls at once, and the next ones a minute later")
    func rate() {
        var limit = RateLimit()
        let seconds: [Int64] = [0, 0, 30, 30, 59, 61, 61, 61, 91, 600, 600, 600, 600]
        let admitted = seconds.filter { limit.admits(perMinute: 3, at: $0 * 1_000_000_000) }
        #expect(admitted == [0, 0, 30, 61, 61, 91, 600, 600, 600])
    }

    @Test("no minute has more calls than the limit, and a caller who keeps asking gets nearly all of them")
    func rateInAnyMinute() {
        var (random, limit) = (SeededGenerator(seed: 14), RateLimit())
        var (now, admitted): (Int64, [Int64]) = (0, [])
        while now < 600_000_000_000 {
            now += Int64.random(in: 0...200_000_000, using: &random)
            if limit.admits(perMinute: 120, at: now) { admitted.append(now) }
        }
        #expect(zip(admitted, admitted.dropFirst(120)).allSatisfy { $1 - $0 >= 60_000_000_000 })
        #expect(admitted.count >= 1190)
    }
}

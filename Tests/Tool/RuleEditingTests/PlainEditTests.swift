// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import RuleAnalysis
import RuleEditing
import Rules
import Session
import Testing

@Suite("an edit does what its words say, or is refused")
struct PlainEditTests {
    private static let ann = "Ann=0x" + String(repeating: "1", count: 40)
    private static let ben = "0x" + String(repeating: "2", count: 40)

    /// 100 USDC a day.
    private func usdc(on chain: UInt64 = 8453, to: [String] = [], ceiling: String? = nil) throws -> DailyRules.Terms {
        var terms = try RandomEdit.terms(chain: chain)
        terms.token = "USDC"
        terms.receivers = to
        terms.ceiling = ceiling
        return terms
    }

    @discardableResult
    private func add(
        _ terms: DailyRules.Terms, to file: EditedRules, for caller: String = "payouts",
        approvals: LimitApprovals? = nil
    ) throws -> SigningRules {
        try file.edit { draft in
            let name = "limit \(draft.before.version)"
            let isKnown = draft.before.callers.contains { $0.name == caller }
            try draft.addLimit(
                DailyRules(terms, label: name), named: name, caller: caller,
                entry: isKnown ? nil : EditedRules.entry(ofCaller: caller), approvals: approvals)
        }.after
    }

    @discardableResult
    private func set(_ terms: BudgetTerms, in file: EditedRules) throws -> SigningRules {
        try file.edit { try $0.setBudget(terms, for: .fitting) }.after
    }

    /// The hint of a refusal; empty if there is none.
    private func hint(of edit: () throws -> Void) -> String {
        let failure = #expect(throws: CommandFailure.self) { try edit() }
        return failure?.details.first?.text ?? ""
    }

    // MARK: Budgets

    @Test("a name that no budget has is refused with the list of budgets, unless a new one is asked for")
    func unknownBudget() throws {
        let file = try EditedRules(usdc(on: 1))
        try add(usdc(ceiling: "1000"), to: file)
        var terms = BudgetTerms("500", "USDC", named: "ceiling")
        #expect(hint { try set(terms, in: file) }.contains(#""limit 1, ceiling""#))
        let lowered = try set(BudgetTerms("500", "USDC", named: "limit 1, ceiling"), in: file)
        #expect(lowered.ceilings.map { "\($0.budgets[0].limit)" } == ["500"])
        terms.isNew = true
        #expect(try set(terms, in: file).budgets.last?.name == "ceiling")
        #expect(hint { try set(terms, in: file) }.contains("--new"))
    }

    @Test("a budget keeps its window, because it would start from zero with another")
    func window() throws {
        let file = try EditedRules(usdc())
        var terms = BudgetTerms("50", "USDC", named: "daily USDC")
        terms.window = "7d"
        #expect(hint { try set(terms, in: file) }.contains("second budget"))
        terms.window = "1d"
        #expect(try set(terms, in: file).budgets[0].plainWords == "50 USDC per 24h")
    }

    @Test("a budget that no rule uses isn't changed in the place of one that limits something")
    func unusedBudget() throws {
        let file = try EditedRules(usdc(ceiling: "1000"))
        try file.edit { try $0.removeRules(["approved payments"]) }
        #expect(hint { try set(BudgetTerms("5", "USDC", named: "ceiling"), in: file) }.contains("--rule"))
        #expect(try set(BudgetTerms("5", "USDC"), in: file).rules[0].budgets[0].plainWords == "5 USDC per 24h")
    }

    @Test("naming a rule changes that rule's budget, and one that other rules share only by its name")
    func budgetOfRule() throws {
        let file = try EditedRules(usdc(ceiling: "1000"))
        let (terms, approved) = (BudgetTerms("500", "USDC"), RulesDraft.Choice.named(["approved payments"]))
        let (before, after) = try file.edit { try $0.setBudget(terms, for: approved) }
        #expect(after.ceilings.map { "\($0.budgets[0].limit)" } == ["500"])
        #expect(after.rules[0].budgets.map(\.plainWords) == before.rules[0].budgets.map(\.plainWords))
        try file.edit { try $0.setBudget(BudgetTerms("5", "USDC", named: "daily USDC"), for: approved) }
        let daily = RulesDraft.Choice.named([after.rules[0].name])
        #expect(hint { try file.edit { try $0.setBudget(terms, for: daily) } }.contains("--name"))
    }

    @Test("a rule without such a budget gets its own, with a name that no other has")
    func newBudgetOfRule() throws {
        let file = try EditedRules(usdc(ceiling: "1000"))
        var terms = BudgetTerms("500", "USDC", named: "approved payments, USDC per 7d")
        terms.window = "7d"
        terms.isNew = true
        try set(terms, in: file)
        terms.name = nil
        terms.isNew = false
        let rules = try file.edit { try $0.setBudget(terms, for: .named(["approved payments"])) }.after
        #expect(rules.budgets.last?.name == "approved payments, USDC per 7d 2")
    }

    // MARK: Recipients

    @Test("a new limit has the allowlist of its chain, also under its ceiling, unless anyone is asked for")
    func allowlist() throws {
        let file = try EditedRules(usdc(to: [Self.ann, Self.ben], ceiling: "1000"))
        let rules = try add(usdc(ceiling: "5"), to: file, for: "agent").rules
        #expect(rules.map(\.receivers.payees?.count) == [2, 2, 2, 2])
        var open = try usdc()
        open.paysAnyone = true
        #expect(try add(open, to: file, for: "refunds").rules.last?.receivers.payees == nil)
    }

    @Test("a limit is refused if the allowlist is for another chain, or if there are several")
    func unclearAllowlist() throws {
        let file = try EditedRules(usdc(to: [Self.ann]))
        #expect(hint { try add(usdc(on: 1), to: file) }.contains("--anyone"))
        try add(usdc(to: [Self.ben]), to: file, for: "agent")
        #expect(hint { try add(usdc(), to: file, for: "refunds") }.contains("--anyone"))
    }

    @Test("approvers who are bound by allowlists get no rule for anything else with a limit on another chain")
    func noFallback() throws {
        let file = try EditedRules(usdc(to: [Self.ann], ceiling: "1000"))
        #expect(try add(usdc(on: 1, to: ["Ann"]), to: file).rules.allSatisfy { $0.receivers.payees != nil })
    }

    @Test("a recipient for one chain joins a rule for several only if that rule is named")
    func severalChains() throws {
        let file = try EditedRules(usdc(to: [Self.ann]))
        try file.write([#""chain":"ethereum","chain_ids":[1,8453],"max_value":"1","max_fee":"1","to":["Ann"]"#])
        func addBen(to choice: RulesDraft.Choice) throws {
            try file.edit {
                try $0.addReceiver(
                    "Ben", address: Self.ben, memo: nil, on: ChainWord("base"), to: choice, closesOpenRules: false)
            }
        }
        #expect(hint { try addBen(to: .fitting) }.contains("--rule"))
        try addBen(to: .named(["0"]))
    }

    // MARK: What was spent

    @Test("repeating a limit with a ceiling adds only the ceiling, for the same recipients")
    func ceilingForLimit() throws {
        let file = try EditedRules(usdc(to: [Self.ann]))
        let before = try file.edit { try $0.removeRules(["anything else"]) }.after
        let after = try add(usdc(ceiling: "1000"), to: file)
        #expect(after.rules.map(\.name) == ["daily payments", "limit 2, ceiling"] && after.ceilings.count == 1)
        #expect(after.rules[0].budgets.map(\.identity) == before.budgets.map(\.identity))
        #expect(after.rules.map(\.receivers.payees?.count) == [1, 1])
    }

    @Test("a limit that replaces a removed one continues its budgets, and must name its recipients")
    func replacedLimit() throws {
        let file = try EditedRules(usdc(to: [Self.ben]))
        let spent = try file.rules.budgets.map(\.identity)
        try file.edit { try $0.removeRules(["daily payments", "anything else"]) }
        #expect(hint { try add(usdc(ceiling: "1000"), to: file) }.contains("--anyone"))
        let after = try add(usdc(to: [Self.ben], ceiling: "1000"), to: file)
        #expect(after.rules[0].budgets.map(\.identity) == spent && after.unusedBudgets.isEmpty)
    }

    @Test("beside another limit for the asset, a removed one's budget continues only by its name")
    func unclearContinuation() throws {
        let file = try EditedRules(usdc(on: 1))
        try add(usdc(), to: file)
        try file.edit { try $0.removeRules(["daily payments"]) }
        let terms = try usdc(on: 1, to: [Self.ben])
        #expect(hint { try add(terms, to: file) }.contains("rules remove budget"))
        let rules = try file.edit {
            try $0.addLimit(DailyRules(terms, label: "daily USDC"), named: "daily USDC", caller: "payouts", entry: nil)
        }.after
        #expect(rules.unusedBudgets.isEmpty && rules.budgets.count == 4)
    }

    @Test("a limit never takes over the budget of a removed ceiling")
    func removedCeiling() throws {
        let file = try EditedRules(usdc(ceiling: "1000"))
        try file.edit { try $0.removeRules(["approved payments"]) }
        #expect(try add(usdc(), to: file, for: "agent").unusedBudgets.map(\.name) == ["ceiling", "ceiling fees"])
    }

    @Test("a limit that would add to a limit or a ceiling must say so", arguments: [false, true])
    func secondLimit(withApprovals: Bool) throws {
        let file = try EditedRules(usdc(ceiling: "1000"))
        let approvals = withApprovals ? LimitApprovals(count: 2, approvers: []) : nil
        var terms = try usdc()
        #expect(hint { try add(terms, to: file, approvals: approvals) }.contains("--additional"))
        terms.isAdditional = true
        #expect(try add(terms, to: file, approvals: approvals).rules.count == 3)
    }

    @Test("a limit for anyone can have its own ceiling beside an allowlist's, if it says that they add up")
    func secondCeiling() throws {
        let file = try EditedRules(usdc(to: [Self.ann], ceiling: "1000"))
        var terms = try usdc(ceiling: "500")
        terms.paysAnyone = true
        #expect(hint { try add(terms, to: file) }.contains("--additional"))
        terms.isAdditional = true
        let after = try add(terms, to: file)
        #expect(after.ceilings.map(\.receivers.payees?.count) == [1, nil])
    }

    @Test("no ceiling is added beside a rule without one, even as an additional one")
    func ceilingBesideOpenRule() throws {
        let file = try EditedRules(usdc())
        var terms = try usdc(ceiling: "500")
        terms.isAdditional = true
        #expect(hint { try add(terms, to: file) }.contains("rules remove rule"))
    }

    @Test("a removed caller's spending doesn't count against a rescue")
    func rescue() throws {
        let file = try EditedRules(usdc(ceiling: "1000"))
        try file.edit { try $0.addCaller("agent", entry: EditedRules.entry(ofCaller: "agent"), to: .named([])) }
        let rules = try file.edit { try $0.removeCaller("payouts", .init(from: .fitting, removesRules: true)) }.after
        #expect(rules.budgets.isEmpty)
        #expect(hint { try add(usdc(), to: file, for: "agent") }.contains("--anyone"))
    }
}

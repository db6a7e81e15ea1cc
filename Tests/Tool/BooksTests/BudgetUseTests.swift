// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import RuleAnalysis
import Rules
import Testing

@testable import Books

@Suite("a budget's windows, recomputed from the log")
struct BudgetUseTests {
    private static let hour: Int64 = 3_600_000

    /// The limit is 10 ETH in 24 hours.
    private func use(_ amountsByHour: [Int64: UInt64], since: Int64 = 0, hasRules: Bool = true) throws -> BudgetUse {
        let text = """
            {"format":"renclave/rules/v1","quorum_key":"\(String(repeating: "a", count: 64))","namespace":"test",
            "version":1,"valid_until":"2100-01-01","callers":[],"rules":[],
            "assets":[{"symbol":"ETH","chain":"ethereum","chain_id":1}],
            "budgets":[{"name":"daily","limit":"10 ETH","window":"24h"}]}
            """
        let rules = try SigningRules(Array(text.utf8))
        let spending = amountsByHour.map {
            Governance.Spending(time: $0 * Self.hour, amount: WholeUnits(Amount($1), decimals: 0), rules: rules.hash)
        }
        return BudgetUse(
            rules.budgets[0].identity, spending, in: since * Self.hour..<100 * Self.hour,
            versions: hasRules ? [rules.hash: rules] : [:])
    }

    @Test("the whole limit may be spent in each window")
    func within() throws {
        let use = try use([1: 4, 20: 6, 25: 4, 44: 6])
        #expect(use.findings.isEmpty && use.peak == WholeUnits("10") && use.days.count == 2)
    }

    @Test("more than the limit is unexplained, also across midnight and the start of the period")
    func excess() throws {
        #expect(try use([20: 6, 30: 5]).findings.map(\.kind) == [.unexplained])
        #expect(try use([20: 6, 30: 5], since: 24).findings.map(\.kind) == [.unexplained])
    }

    @Test("without its rules, a budget is not checked")
    func unknown() throws {
        #expect(try use([1: 4], hasRules: false).findings.map(\.kind) == [.uncheckable])
    }
}

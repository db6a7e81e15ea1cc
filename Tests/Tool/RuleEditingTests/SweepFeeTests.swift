// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Intent
import Members
import Networks
import RuleAnalysis
import RuleEditing
import Rules
import Session
import Testing
import VectorKit

@Suite("the fees of sweeping a chain's coin")
struct SweepFeeTests {
    /// It sweeps 100 coins a day into the wallet `hot`.
    private func sweeping(on network: String = "ethereum", fees: String? = nil) throws -> EditedRules {
        var terms = try RandomEdit.terms(on: network, chain: network == "ethereum" ? 8453 : nil)
        var payouts = terms
        payouts.wallet = Names.KnownWallet("hot", .derived(WalletOrigin(type: "own", data: "1", strength: 256)))
        terms.dailyFees = fees
        let file = try EditedRules(payouts)
        try file.edit {
            try $0.addDeposits(
                DepositTerms(seedType: "deposit", destination: "hot", gasWallet: "hot"), within: terms,
                named: "sweep", caller: "payouts", entry: nil)
        }
        return file
    }

    private func budgets(in rules: SigningRules) -> [String] {
        rules.rules.first { $0.name == "sweep" }?.budgets.map(\.plainWords) ?? []
    }

    @Test(
        "they have a small budget of their own",
        arguments: [
            ("ethereum", nil, "0.02 ETH"), ("ethereum", "0.5", "0.5 ETH"), ("solana", nil, "0.1 SOL"),
            ("tron", nil, "1600 TRX"),
        ] as [(String, String?, String)])
    func ownBudget(network: String, fees: String?, limit: String) throws {
        let rules = try sweeping(on: network, fees: fees).rules
        #expect(budgets(in: rules).dropFirst() == ["\(limit) in fees per 24h"])
        #expect(!rules.review(quote: ForeignText.quoted).remarks.contains { $0.isWarning })
    }

    @Test("a rule without that budget gets a warning, and a command adds one without permitting more")
    func olderRule() throws {
        let file = try sweeping()
        let older = try file.edit { try $0.removeBudget("sweep, fees", .init(from: .fitting, removesRules: false)) }
        #expect(older.after.review(quote: ForeignText.quoted).remarks.count(where: \.isWarning) == 1)
        var terms = BudgetTerms("0.01", "ETH")
        terms.countsOnlyFees = true
        let (before, after) = try file.edit { try $0.setBudget(terms, for: .named(["sweep"])) }
        #expect(budgets(in: after) == ["100 ETH per 24h", "0.01 ETH in fees per 24h"])
        #expect(!after.changes(from: before, quote: ForeignText.quoted).contains { $0.permitsMore })
    }

    @Test("rules of version 37 open with a budget that counts only fees")
    func version37() throws {
        let path = Vectors.ownFolder.appending(path: "files/37/sweep-rules.json").path
        #expect(try RulesFile(path, in: SilentSession()).rules.budgets.map(\.countsOnlyFees) == [false, false, true])
    }
}

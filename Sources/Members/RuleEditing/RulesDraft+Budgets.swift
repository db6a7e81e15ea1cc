// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import QuotedText
import RuleAnalysis
import Rules
package import Session
import TextFormats

extension RulesDraft {
    /// Sets the limit of a budget, or adds one.
    ///
    /// - Parameters:
    ///   - name: nil for the only budget with this symbol, and with this window if one is given.
    ///   - choice: the rules that are to name it. An existing budget keeps its rules, and gets only named ones.
    package mutating func setBudget(
        _ amount: String, _ symbol: String, window: String?, name: String?, for choice: Choice
    ) throws(CommandFailure) {
        if let unread = try places(choice, fitting: { _ in false }).first(where: { before.rules[$0].kind.permitsUnread }
        ) {
            throw .failed(
                "The rule \(names(of: [unread])) permits transactions that the enclave doesn't read, so a "
                    + "budget can't be applied to it.",
                hint: "For approved payments within a budget: renclave rules add limit --approvals NUMBER")
        }
        let limit = JSONValue.string("\(amount) \(symbol)")
        guard let budget = try budget(symbol, window: window, name: name),
            let entry = text.entry(in: "budgets", budget.name)
        else { return try addBudget(limit, symbol, window: window ?? DailyRules.window, name: name, for: choice) }
        guard budget.identity.symbol == symbol else {
            throw .failed("The budget \(budget.name.quoted) is for \(budget.identity.symbol), not \(symbol.quoted).")
        }
        text.set("limit", to: limit, in: entry)
        if let window { text.set("window", to: .string(window), in: entry) }
        add(budget.name, to: "budgets", of: try places(choice) { _ in false })
        let counted = before.rules.filter { $0.budgets.contains { $0.name == budget.name } }
        if budget.assets.allSatisfy({ $0.contract == nil }), !counted.isEmpty,
            counted.allSatisfy({ $0.kind.transactions.isForTokens && $0.coins.limit == .nothing })
        {
            remarks.append(
                "Note: This budget only covers fees. To allow payments in \(symbol): renclave rules add limit")
        }
    }

    private func budget(_ symbol: String, window: String?, name: String?) throws(CommandFailure) -> Budget? {
        if let name { return before.budgets.first { $0.name == name } }
        let fitting = before.budgets.filter { budget in
            let hasWindow = window.map { Budget.milliseconds(of: $0) == budget.identity.window } ?? true
            return budget.identity.symbol == symbol && hasWindow
        }
        guard fitting.count > 1 else { return fitting.first }
        // A ceiling changes only by its name.
        let ofCeilings = before.ceilings.flatMap(\.budgets).map(\.name)
        let everyday = fitting.filter { !ofCeilings.contains($0.name) }
        if everyday.count == 1 { return everyday[0] }
        throw .failed(
            "There are several budgets for \(symbol): \(fitting.map(\.name.quoted).joined(separator: ", ")).",
            hint: "Choose one with --name.")
    }

    private mutating func addBudget(
        _ limit: JSONValue, _ symbol: String, window: String, name: String?, for choice: Choice
    ) throws(CommandFailure) {
        let names = before.names
        let chosen = try places(choice) { rule in
            let assets = rule.kind.network.map(names.assets(on:)) ?? []
            return rule.approvals == 0 && assets.contains { $0.symbol == symbol && rule.canSpend($0) }
        }
        guard !chosen.isEmpty else {
            throw .failed(
                "No rule pays \(symbol.quoted) without approvals, so a budget wouldn't limit anything.",
                hint: "Spell the symbol as it appears in \"assets\", or specify a rule with --rule. To allow "
                    + "payments in another asset: renclave rules add limit")
        }
        let name = name ?? DailyRules.budgetName(symbol, window: window)
        text.append(.fields(["name": .string(name), "limit": limit, "window": .string(window)]), to: "budgets")
        add(name, to: "budgets", of: chosen)
    }
}

extension Rule {
    /// Whether a new budget for the asset would count something here.
    fileprivate func canSpend(_ asset: Names.KnownAsset) -> Bool {
        if let chain = asset.chainID, chainIDs.identifiers?.contains(chain) == false { return false }
        if budgets.contains(where: { $0.assets.contains(asset) }) { return true }
        guard let token = asset.contract else {
            // A rule for tokens can count its fees only if it counts the tokens too.
            return kind.allowsTransactions && (!budgets.isEmpty || !kind.transactions.isForTokens)
        }
        let named = tokens.limit.entries.map(\.asset) + arguments.bounds.flatMap(\.spends)
        return contract.address == token || named.contains(asset)
    }
}

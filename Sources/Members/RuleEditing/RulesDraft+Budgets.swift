// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import QuotedText
import RuleAnalysis
import Rules
package import Session
import TextFormats

/// What `renclave rules budget` asks for.
package struct BudgetTerms {
    fileprivate let amount: String
    fileprivate let symbol: String
    /// nil to keep a budget's window, or for 24 hours in a new one.
    package var window: String?
    /// nil for the only budget with this symbol, and with this window and of these rules if they are given.
    package var name: String?
    /// Whether ``name`` is for a budget that doesn't exist yet.
    package var isNew = false
    /// Whether a budget that counts only fees is meant.
    package var countsOnlyFees = false

    /// - Parameter amount: in whole units.
    package init(_ amount: String, _ symbol: String) {
        self.amount = amount
        self.symbol = symbol
    }

    fileprivate var limit: String { "\(amount) \(symbol)" }

    fileprivate func fitsWindow(of budget: Budget) -> Bool {
        window.map { Budget.milliseconds(of: $0) == budget.identity.window } ?? true
    }
}

extension RulesDraft {
    /// Sets the limit of a budget, or adds one.
    ///
    /// - Parameter choice: the rules that are to name it. An existing budget keeps its rules, and gets only named ones.
    package mutating func setBudget(_ terms: BudgetTerms, for choice: Choice) throws(CommandFailure) {
        let named = try places(choice) { _ in false }
        if let unread = named.first(where: { before.rules[$0].kind.permitsUnread }) {
            throw .failed(
                "The rule \(names(of: [unread])) permits transactions that the enclave doesn't read, so a "
                    + "budget can't be applied to it.",
                hint: "For approved payments within a budget: renclave rules add limit --approvals NUMBER")
        }
        guard let budget = try budget(meantBy: terms, of: named), let entry = text.entry(in: "budgets", budget.name)
        else {
            return try addBudget(terms, for: choice)
        }
        try requireSameCount(of: budget, under: terms)
        let counted = before.rules.filter { $0.budgets.contains { $0.name == budget.name } }
        guard !counted.isEmpty || !named.isEmpty else {
            throw .failed(
                "No rule uses the budget \(budget.name.quoted), so changing it wouldn't limit anything.",
                hint: "Apply it to a rule with --rule NAME, or choose another budget with --name.")
        }
        text.set("limit", to: .string(terms.limit), in: entry)
        add(budget.name, to: "budgets", of: named)
        if budget.assets.allSatisfy({ $0.contract == nil }), !counted.isEmpty,
            counted.allSatisfy({ $0.kind.transactions.isForTokens && $0.coins.limit == .nothing })
        {
            remarks.append(
                "Note: This budget only covers fees. To allow payments in \(terms.symbol): renclave rules add limit")
        }
    }

    /// nil if one is to be added.
    private func budget(meantBy terms: BudgetTerms, of named: [Int]) throws(CommandFailure) -> Budget? {
        if let name = terms.name { return try budget(named: name, isNew: terms.isNew) }
        let alike = before.budgets.filter {
            $0.identity.symbol == terms.symbol && $0.countsOnlyFees == terms.countsOnlyFees && terms.fitsWindow(of: $0)
        }
        guard named.isEmpty else { return try ownBudget(of: named, among: alike) }
        let unused = before.unusedBudgets.map(\.name)
        let fitting = alike.filter { !unused.contains($0.name) }
        guard fitting.count > 1 else { return fitting.first ?? alike.first }
        // A ceiling changes only by its name.
        let ofCeilings = before.ceilings.flatMap(\.budgets).map(\.name)
        let everyday = fitting.filter { !ofCeilings.contains($0.name) }
        if everyday.count == 1 { return everyday[0] }
        throw .failed(
            "There are several budgets for \(terms.symbol): \(fitting.quotedNames).", hint: "Choose one with --name.")
    }

    /// The budget that exactly these rules have; nil if they have none. Any other changes only by its name.
    private func ownBudget(of named: [Int], among alike: [Budget]) throws(CommandFailure) -> Budget? {
        let rules = before.rules
        func users(of budget: Budget) -> [Int] {
            rules.indices.filter { place in rules[place].budgets.contains { $0.name == budget.name } }
        }
        let own = alike.filter { budget in users(of: budget).contains { named.contains($0) } }
        guard let only = own.first else { return nil }
        guard own.count == 1 else {
            throw .failed(
                "There are several budgets for \(only.identity.symbol): \(own.quotedNames).",
                hint: "Choose one with --name.")
        }
        guard users(of: only) == named else {
            throw .failed(
                "The budget \(only.name.quoted) applies to \(names(of: users(of: only))), which isn't what --rule "
                    + "says. Nothing was written.",
                hint: "To change it for all of these rules, add --name \(only.name.shellWord). For a separate budget "
                    + "beside it, add --name NAME --new.")
        }
        return only
    }

    /// A mistyped name must not add a budget, and leave the one that was meant as it is.
    private func budget(named name: String, isNew: Bool) throws(CommandFailure) -> Budget? {
        let known = before.budgets.first { $0.name == name }
        if isNew, known != nil {
            throw .failed("The budget \(name.quoted) already exists.", hint: "To change it, leave out --new.")
        }
        guard isNew || known != nil else {
            let list = before.budgets.isEmpty ? "" : "The budgets are \(before.budgets.quotedNames). "
            throw .failed(
                "There is no budget named \(name.quoted). Nothing was written.",
                hint: "\(list)To add another budget with this name, pass --new.")
        }
        return known
    }

    /// With another symbol or window, a budget would start from zero.
    private func requireSameCount(of budget: Budget, under terms: BudgetTerms) throws(CommandFailure) {
        let name = budget.name.quoted
        guard budget.identity.symbol == terms.symbol else {
            throw .failed("The budget \(name) is for \(budget.identity.symbol), not \(terms.symbol.quoted).")
        }
        guard budget.countsOnlyFees || !terms.countsOnlyFees else {
            throw .failed("The budget \(name) also counts payments.", hint: "Leave out --only-fees or --name.")
        }
        guard terms.fitsWindow(of: budget) else {
            throw .failed(
                "The budget \(name) has a window of \(budget.window). With another one, it would forget what was "
                    + "spent. Nothing was written.",
                hint: "Add a second budget by leaving out --name, and remove this one after \(budget.window).")
        }
    }

    private mutating func addBudget(_ terms: BudgetTerms, for choice: Choice) throws(CommandFailure) {
        let (names, symbol) = (before.names, terms.symbol)
        guard !terms.countsOnlyFees || choice != .fitting else {
            throw .misuse("Specify the rule whose fees the new budget limits, with --rule NAME.")
        }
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
        let window = terms.window ?? DailyRules.window
        var usualName = DailyRules.budgetName(symbol, window: window)
        if choice != .fitting {
            usualName = freeBudgetName(after: before.rules[chosen[0]], terms.countsOnlyFees ? "fees" : usualName)
        }
        let budget = NewBudget(
            name: terms.name ?? usualName, symbol: symbol, limit: terms.limit, window: window,
            countsOnlyFees: terms.countsOnlyFees)
        text.append(budget.json, to: "budgets")
        add(budget.name, to: "budgets", of: chosen)
    }

    private func freeBudgetName(after rule: Rule, _ purpose: String) -> String {
        var number = 1
        while true {
            let ending = number == 1 ? ", \(purpose)" : ", \(purpose) \(number)"
            var start = rule.name
            while !start.isEmpty, (start + ending).utf8.count > Self.mostNameBytes { start.removeLast() }
            let name = start + ending
            if !before.budgets.contains(where: { $0.name == name }) { return name }
            number += 1
        }
    }

    private static let mostNameBytes = 64
}

// MARK: The budgets of new rules

extension RulesDraft {
    /// Adds daily budgets. Where a removed rule has left one for the same asset, that one gets the new limit instead,
    /// because the enclave keeps what was spent by a budget's name.
    ///
    /// - Returns: the names of the budgets that continue, by the names of the new ones.
    mutating func addOrContinue(_ budgets: [NewBudget]) throws(CommandFailure) -> [String: String] {
        let unused = before.unusedBudgets.filter(\.isDaily)
        var continued: [String: String] = [:]
        for new in budgets where unused.contains(where: { $0.name == new.name && $0.counts(like: new) }) {
            continued[new.name] = new.name
        }
        // Beside another limit for the asset, nothing tells whether the new one replaces the removed one.
        let isReplacement = budgets.prefix(1).allSatisfy { first in
            continued[first.name] != nil || !before.rules.flatMap(\.budgets).contains { $0.counts(like: first) }
        }
        for new in budgets where continued[new.name] == nil {
            let alike = unused.filter { $0.counts(like: new) && !continued.values.contains($0.name) }
            guard let only = alike.first else { continue }
            guard isReplacement, alike.count == 1 else { throw unclearContinuation(among: alike) }
            continued[new.name] = only.name
        }
        for new in budgets {
            guard let name = continued[new.name], let entry = text.entry(in: "budgets", name) else {
                text.append(new.json, to: "budgets")
                continue
            }
            text.set("limit", to: .string(new.limit), in: entry)
            remarks.append("Note: The unused budget \(name.quoted) continues, so what was spent under it still counts.")
        }
        return continued
    }

    private func unclearContinuation(among budgets: [Budget]) -> CommandFailure {
        let command = ["renclave rules remove budget NAME"] + hintOptions.map(\.shellWord)
        return .failed(
            "Removed rules have left \(budgets.quotedNames). Can't tell whether what was spent there counts against "
                + "the new limit. Nothing was written.",
            hint: "To continue a limit's budget, pass its name as --name. Remove those that don't continue: "
                + command.joined(separator: " "))
    }
}

extension Budget {
    var isDaily: Bool { identity.window == Self.milliseconds(of: DailyRules.window) }

    fileprivate func counts(like new: NewBudget) -> Bool {
        identity.symbol == new.symbol && countsOnlyFees == new.countsOnlyFees
            && Ceiling.isName(ofBudget: name) == Ceiling.isName(ofBudget: new.name)
    }
}

extension [Budget] {
    var quotedNames: String { map(\.name.quoted).joined(separator: ", ") }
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

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Members
import Networks
import Quorum
import QuotedText
import RuleAnalysis
import Rules
package import Session
package import TextFormats

/// The approvals that each payment within a limit needs.
package struct LimitApprovals {
    let count: Int
    /// Empty for the people who approve under the other rules.
    let approvers: [String]

    package init(count: Int, approvers: [String]) {
        self.count = count
        self.approvers = approvers
    }
}

extension RulesDraft {
    /// Adds a rule that pays one asset within budgets of its own, with all that it names. People approve more, up to
    /// its ceiling. If the caller already has this very limit, it only adds the ceiling.
    ///
    /// - Parameters:
    ///   - name: of the rule, and the label of `asked`.
    ///   - entry: for `callers`; nil if the document has the caller.
    ///   - approvals: nil if the rule pays without any.
    package mutating func addLimit(
        _ asked: DailyRules, named name: String, caller: String, entry: JSONValue?, approvals: LimitApprovals? = nil
    ) throws(CommandFailure) {
        guard let members = manifest?.manifestSet else { throw .misuse("Specify your quorum file with --quorum.") }
        var daily = asked
        if daily.ceiling != nil {
            try requireNoRule(exceedingCeilingFor: daily.scope(for: caller), isAdditional: daily.terms.isAdditional)
        }
        let usual = UsualApprovers(
            in: before, of: caller, members: members, ceilings: daily.ceiling == nil ? [] : before.ceilings)
        let own = try places(.fitting) { $0.isFor(caller, asked.terms) }
        let paying = own.filter { place in
            let rule = before.rules[place]
            return rule.approvals == 0 && rule.paysOthers && rule.mayPay(asked)
        }
        let isSecondLimit = approvals == nil && !paying.isEmpty && !daily.terms.isAdditional
        if isSecondLimit, paying.count == 1, let ceiling = daily.ceiling, has(daily, at: paying[0]) {
            if daily.allowlist.isEmpty { daily.inheritedRecipients = list("to", of: paying[0]) }
            daily.continuedBudgets = try addOrContinue(ceiling.budgets)
            try addVocabulary(of: daily, callerEntry: entry)
            addCeiling(of: daily, named: name, caller: caller, usual)
            return remarks.append("Note: \(names(of: paying)) already has this limit, so only the ceiling is new.")
        }
        try requireNoRule(named: name)
        if isSecondLimit { throw secondLimit(of: caller, beside: paying) }
        if approvals != nil, daily.ceiling == nil, !daily.terms.isAdditional {
            try requireNone(ofExceeded: before.ceilings(around: daily.scope(for: caller)).filter { $0.mayPay(asked) })
        }
        daily.continuedBudgets = try addOrContinue(daily.budgets)
        daily.inheritedRecipients = try recipients(
            toInheritBy: daily, of: caller, approvals: approvals?.count ?? 0, preferring: paying)
        remarks += daily.remarks
        try addVocabulary(of: daily, callerEntry: entry)

        let terms = approvals.map { fields(of: $0, usual: usual, beside: own.map { before.rules[$0] }) } ?? []
        let asking = own.filter {
            before.rules[$0].kind.reliesOnApprovers || before.rules[$0].approvals > approvals?.count ?? 0
        }
        insert(daily.rule(name, for: caller, daily.conditions + terms), before: asking, asksPeople: approvals != nil)
        if daily.ceiling != nil {
            addCeiling(of: daily, named: name, caller: caller, usual)
        } else if asking.isEmpty {
            addFallback(behind: daily, caller: caller, usual)
        }
    }

    /// Whether a rule already has the daily amounts and the recipients that the terms name.
    private func has(_ daily: DailyRules, at place: Int) -> Bool {
        let listed = Set(list("to", of: place))
        let namesRecipients = daily.terms.paysAnyone || !daily.allowlist.isEmpty
        guard !namesRecipients || listed == Set(daily.allowlist) else { return false }
        let budgets = before.rules[place].budgets.filter { $0.isDaily && !$0.countsOnlyFees }
        return daily.limits.prefix(daily.terms.dailyFees == nil ? 1 : 2).allSatisfy { symbol, text in
            let amount = WholeUnits(String(text.prefix { $0 != " " }))
            return budgets.contains { $0.identity.symbol == symbol && $0.limit == amount }
        }
    }

    private func requireNoRule(named name: String) throws(CommandFailure) {
        guard let rule = before.rules.first(where: { $0.name == name }) else { return }
        let budget = (rule.budgets.first?.name).map { " --name \($0.shellWord)" } ?? ""
        throw .failed(
            "The rule \(name.quoted) already exists.",
            hint: "To change its limit: renclave rules budget AMOUNT SYMBOL\(budget)")
    }

    private func secondLimit(of caller: String, beside paying: [Int]) -> CommandFailure {
        .failed(
            "\(caller.quoted) can already pay this asset under \(names(of: paying)), and a second limit would add to "
                + "that. Nothing was written.",
            hint: "To change the limit, use renclave rules budget. To give it a ceiling, pass its present amount as "
                + "--daily, without --to or --daily-fees. For two limits that add up, pass --additional.")
    }

    /// The first rule that matches decides, so a new one must come before those that ask more of people.
    private mutating func insert(_ limit: JSONValue, before asking: [Int], asksPeople: Bool) {
        guard let first = asking.first else { return text.append(limit, to: "rules") }
        text.insert(limit, before: ["rules", .element(first)])
        let outcome = asksPeople ? "payments that exceed its budgets are still handled there" : "pays without approvals"
        remarks.append("Note: The new rule comes before \(names(of: asking)), and \(outcome).")
    }

    private mutating func addCeiling(of daily: DailyRules, named name: String, caller: String, _ usual: UsualApprovers)
    {
        guard let ceiling = daily.ceiling else { return }
        text.append(daily.rule("\(name), ceiling", for: caller, ceiling.conditions + usual.fields), to: "rules")
        remarkOnApprovers(usual, of: "\(name), ceiling")
    }

    /// Lets approvers sign anything if they already can elsewhere, or if the author asks for it. It never gets past a
    /// ceiling, or past allowlists that bind them so far.
    private mutating func addFallback(behind daily: DailyRules, caller: String, _ usual: UsualApprovers) {
        let approversPayAnyone = before.rules.contains {
            $0.kind.reliesOnApprovers && $0.kind.allowsTransactions && $0.receivers.payees == nil
        }
        let isAskedFor = daily.terms.waivesCeiling && !daily.hasAllowlist
        guard before.ceilings(around: daily.scope(for: caller)).isEmpty, approversPayAnyone || isAskedFor else {
            return remarks.append(
                "Note: No rule was added for payments above the new limit. To let approvers pay more, use --ceiling.")
        }
        let name = unusedName("anything else on \(daily.chainName)")
        let allows = JSONMember(name: "allows", value: FirstRules.anyTransaction(on: daily.terms.network))
        text.append(daily.rule(name, for: caller, [allows] + usual.fields), to: "rules")
        remarkOnApprovers(usual, of: name)
    }

    private mutating func remarkOnApprovers(_ usual: UsualApprovers, of rule: String) {
        remarks += usual.leftOut.map {
            "Note: \($0.quoted) is an approver in only some rules, so they weren't added to the new rule "
                + "\(rule.quoted). To add them: renclave rules add approver \($0.shellWord) --rule \(rule.shellWord)"
        }
    }

    /// People who are named for a limit may use their passkeys, because its budgets bound what those can approve.
    private func fields(of approvals: LimitApprovals, usual: UsualApprovers, beside others: [Rule]) -> [JSONMember] {
        let named = approvals.approvers
        let withPasskey = before.approvers.count { $0.passkey != nil && named.contains($0.name) }
        // It accepts lists only where a rule that follows it would otherwise be less strict.
        var byKey = others.filter(\.approvalTerms.acceptsPasskeyLists).map {
            $0.approvals - $0.approvalTerms.mostPasskeys
        }
        if usual.acceptsLists { byKey.append(usual.approvals - usual.passkeys) }
        let lists = byKey.contains { $0 < approvals.count }
        return UsualApprovers.fields(
            approvals: approvals.count, names: named.isEmpty ? usual.names : named,
            passkeys: min(approvals.count, named.isEmpty ? usual.passkeys : withPasskey), lists: lists)
    }

    /// A number tells rules apart, and stays true when their callers and wallets change.
    private func unusedName(_ name: String) -> String {
        let candidates = [name] + (0...before.rules.count).map { "\(name) (\($0 + 2))" }
        return candidates.first { candidate in !before.rules.contains { $0.name == candidate } } ?? name
    }

    /// Adds what the new rules refer to, except their budgets.
    mutating func addVocabulary(of daily: DailyRules, callerEntry: JSONValue?) throws(CommandFailure) {
        if let callerEntry { text.append(callerEntry, to: "callers") }
        if let wallet = daily.terms.wallet { try addEntry(of: wallet) }
        for asset in daily.assets where !hasAsset(asset, of: daily) { text.append(asset, to: "assets") }
        for address in daily.addresses where !hasAddress(address, on: daily.terms.network) {
            text.append(address, to: "addresses")
        }
        for name in Set(daily.allowlist).sorted() { extend(name, to: daily.chainWord) }
    }

    /// An entry that differs is added all the same, and the check of the result names the clash.
    private func hasAsset(_ entry: JSONValue, of daily: DailyRules) -> Bool {
        let terms = daily.terms
        let contract = entry.text("contract") == nil ? nil : daily.tokenAddress
        return before.names.assets(on: terms.network).contains { known in
            let hasDecimals = entry.member("decimals").map { $0 == .number(known.decimals) } ?? true
            let isSameAsset = known.contract == contract
            return known.symbol == entry.text("symbol") && known.isOn(terms.chainID) && isSameAsset && hasDecimals
        }
    }

    private func hasAddress(_ entry: JSONValue, on network: Network) -> Bool {
        before.names.addresses.contains { known in
            known.name == entry.text("name") && known.network == network.name
                && known.address == entry.text("address").flatMap(network.address)
        }
    }
}

extension DailyRules {
    fileprivate func rule(_ name: String, for caller: String, _ conditions: [JSONMember]) -> JSONValue {
        .object([JSONMember(name: "name", value: .string(name))] + subjects(caller: caller) + conditions)
    }
}

extension Rule {
    /// Whether it is for transactions of this caller with the wallet of these terms, on their chain.
    fileprivate func isFor(_ caller: String, _ terms: DailyRules.Terms) -> Bool {
        guard callers.names.contains(caller), kind.network == terms.network, kind.allowsTransactions else {
            return false
        }
        if let chain = terms.chainID, chainIDs.identifiers?.contains(chain) == false { return false }
        guard let wallet = terms.wallet else { return wallets.seedTypes.contains(Array(terms.seedType.utf8)) }
        return covers(wallet)
    }

    /// Whether it can move the asset of this limit.
    fileprivate func mayPay(_ daily: DailyRules) -> Bool {
        guard let token = daily.tokenAddress else { return coins.limit != .nothing }
        guard let own = contract.address else { return kind.transactions.canMoveTokens && tokens.limit != .nothing }
        return own == token
    }
}

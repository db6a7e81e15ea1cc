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
    /// its ceiling. Without one they approve anything, unless a rule with approvals is already for this caller, wallet
    /// and chain, or the wallet has another ceiling.
    ///
    /// - Parameters:
    ///   - name: of the rule, and the label of `daily`.
    ///   - entry: for `callers`; nil if the document has the caller.
    ///   - approvals: nil if the rule pays without any.
    package mutating func addLimit(
        _ daily: DailyRules, named name: String, caller: String, entry: JSONValue?, approvals: LimitApprovals? = nil
    ) throws(CommandFailure) {
        guard let members = manifest?.manifestSet else { throw .misuse("Specify your quorum file with --quorum.") }
        guard !before.rules.contains(where: { $0.name == name }) else {
            throw .failed(
                "The rule \(name.quoted) already exists.",
                hint: "To change its limit: renclave rules budget AMOUNT SYMBOL --name \(name.shellWord)")
        }
        let scope = daily.scope(for: caller)
        if daily.ceiling != nil { try requireNoRule(exceedingCeilingFor: scope) }
        try addVocabulary(of: daily, callerEntry: entry)

        func rule(_ name: String, _ conditions: [JSONMember]) -> JSONValue {
            .object([JSONMember(name: "name", value: .string(name))] + daily.subjects(caller: caller) + conditions)
        }
        let usual = UsualApprovers(
            in: before, of: caller, members: members, ceilings: daily.ceiling == nil ? [] : before.ceilings)
        let own = try places(.fitting) { $0.isFor(caller, daily.terms) }
        let beside = own.map { before.rules[$0] }
        let terms = approvals.map { fields(of: $0, usual: usual, beside: beside) } ?? []
        let limit = rule(name, daily.conditions + terms)
        let paying = own.filter { before.rules[$0].approvals == 0 && before.rules[$0].mayPay(daily) }
        if approvals == nil, !paying.isEmpty {
            remarks.append(
                "Warning: \(caller.quoted) can already pay this asset under \(names(of: paying)), and the new "
                    + "limit ADDS to that. To change an existing limit instead, use renclave rules budget.")
        }
        // The first rule that matches decides, so the new one must come before one that asks more of people.
        let asking = own.filter {
            before.rules[$0].kind.reliesOnApprovers || before.rules[$0].approvals > approvals?.count ?? 0
        }
        if let first = asking.first {
            text.insert(limit, before: ["rules", .element(first)])
            let outcome =
                approvals == nil ? "pays without approvals" : "payments that exceed its budgets are still handled there"
            remarks.append("Note: The new rule comes before \(names(of: asking)), and \(outcome).")
        } else {
            text.append(limit, to: "rules")
        }
        let ceilings = before.ceilings(around: scope)
        if let ceiling = daily.ceiling {
            text.append(rule("\(name), ceiling", ceiling.conditions + usual.fields), to: "rules")
            remarkOnApprovers(usual, of: "\(name), ceiling")
        } else if asking.isEmpty, ceilings.isEmpty {
            let fallback = unusedName("anything else on \(daily.chainName)")
            let allows = JSONMember(name: "allows", value: FirstRules.anyTransaction(on: daily.terms.network))
            text.append(rule(fallback, [allows] + usual.fields), to: "rules")
            remarkOnApprovers(usual, of: fallback)
        } else if approvals != nil {
            warnOfCeilings(ceilings.filter { $0.mayPay(daily) }, exceededBy: name)
        } else if asking.isEmpty {
            remarks.append(
                "Note: This wallet has a ceiling, so payments above the new limit are refused. To let approvers pay "
                    + "more, use --ceiling.")
        }
        if approvals == nil, let warning = warning(ofPayingAnyone: daily) { remarks.append(warning) }
    }

    /// Set if a limit has no allowlist although other rules have one, because authors expect theirs to apply.
    package func warning(ofPayingAnyone daily: DailyRules) -> String? {
        let hasAllowlist = before.rules.contains { $0.paysOthers && $0.receivers.payees != nil }
        guard hasAllowlist, daily.terms.receivers.isEmpty else { return nil }
        return "WARNING: The new rule can pay \(daily.subject) to ANYONE. The allowlists of your other rules don't "
            + "apply to it. To give it one, pass --to NAME or --to NAME=ADDRESS for each recipient."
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

    /// Adds what the new rules refer to.
    mutating func addVocabulary(of daily: DailyRules, callerEntry: JSONValue?) throws(CommandFailure) {
        remarks += daily.remarks
        if let callerEntry { text.append(callerEntry, to: "callers") }
        if let wallet = daily.terms.wallet { try addEntry(of: wallet) }
        for asset in daily.assets where !hasAsset(asset, of: daily) { text.append(asset, to: "assets") }
        for address in daily.addresses where !hasAddress(address, on: daily.terms.network) {
            text.append(address, to: "addresses")
        }
        for name in Set(daily.allowlist).sorted() { extend(name, to: daily.chainWord) }
        for budget in daily.budgets { text.append(budget, to: "budgets") }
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

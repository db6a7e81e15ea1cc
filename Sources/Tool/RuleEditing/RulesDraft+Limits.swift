// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Members
import Networks
import Quorum
import RuleAnalysis
import Rules
package import Session
package import TextFormats

extension RulesDraft {
    /// Adds a rule that pays one asset within budgets of its own, with all that it names. Members approve the rest,
    /// unless a rule with approvals is already for this caller, wallet and chain.
    ///
    /// - Parameters:
    ///   - name: of the rule, and the label of `daily`.
    ///   - entry: for `callers`; nil if the document has the caller.
    package mutating func addLimit(
        _ daily: DailyRules, named name: String, caller: String, entry: JSONValue?
    ) throws(CommandFailure) {
        guard let manifest else { throw .misuse("Name your quorum file with --quorum.") }
        guard !before.rules.contains(where: { $0.name == name }) else {
            throw .failed(
                "The rule \(name.quoted) already exists.",
                hint: "To change its limit: renclave rules budget AMOUNT SYMBOL --name \(name.shellWord)")
        }
        try addVocabulary(of: daily, callerEntry: entry)

        func rule(_ name: String, _ conditions: [JSONMember]) -> JSONValue {
            .object([JSONMember(name: "name", value: .string(name))] + daily.subjects(caller: caller) + conditions)
        }
        // The first rule that matches decides, so the new one must come before one that asks people.
        let asking = try places(.fitting) { $0.approvals > 0 && $0.isFor(caller, daily.terms) }
        let paying = try places(.fitting) { $0.approvals == 0 && $0.isFor(caller, daily.terms) && $0.mayPay(daily) }
        if !paying.isEmpty {
            remarks.append(
                "Warning: \(caller) can already pay this under \(names(of: paying)), and the new limit ADDS to that. "
                    + "To change a limit instead, use renclave rules budget.")
        }
        if let first = asking.first {
            text.insert(rule(name, daily.conditions), before: ["rules", .element(first)])
            remarks.append("Note: The new rule stands before \(names(of: asking)), and pays without approvals.")
        } else {
            let approved = [
                JSONMember(name: "allows", value: FirstRules.anyTransaction(on: daily.terms.network)),
                JSONMember(name: "approvals", value: .number(manifest.manifestSet.threshold)),
            ]
            text.append(rule(name, daily.conditions), to: "rules")
            text.append(rule("\(name), all else", approved), to: "rules")
        }
    }

    /// Adds what the new rules refer to.
    mutating func addVocabulary(of daily: DailyRules, callerEntry: JSONValue?) throws(CommandFailure) {
        if let callerEntry { text.append(callerEntry, to: "callers") }
        if let wallet = daily.terms.wallet { try addEntry(of: wallet) }
        for asset in daily.assets where !hasAsset(asset, in: daily.terms) { text.append(asset, to: "assets") }
        for address in daily.addresses where !hasAddress(address, on: daily.terms.network) {
            text.append(address, to: "addresses")
        }
        for budget in daily.budgets { text.append(budget, to: "budgets") }
    }

    /// An entry that differs is added all the same, and the check of the result names the clash.
    private func hasAsset(_ entry: JSONValue, in terms: DailyRules.Terms) -> Bool {
        let contract = entry.text("contract").map(terms.network.address)
        return before.names.assets(on: terms.network).contains { known in
            let hasDecimals = entry.member("decimals").map { $0 == .number(known.decimals) } ?? true
            let isSameAsset = contract.map { $0 != nil && $0 == known.contract } ?? (known.contract == nil)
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
        guard let wallet = terms.wallet else { return wallets.seedTypes.contains(Array("hot".utf8)) }
        return covers(wallet)
    }

    /// Whether it can move the asset of this limit.
    fileprivate func mayPay(_ daily: DailyRules) -> Bool {
        guard let token = daily.token else { return coins.limit != .nothing }
        guard let own = contract.address else { return kind.transactions.canMoveTokens && tokens.limit != .nothing }
        return own == daily.terms.network.address(token.contract)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
package import Members
import Networks
import Quorum
import QuotedText
import RuleAnalysis
import Rules
package import Session
package import TextFormats

// MARK: Callers

extension RulesDraft {
    /// Lets a caller use rules. Those for exports and for own wallets must be named.
    ///
    /// - Parameter entry: for `callers`; nil if the document has it.
    package mutating func addCaller(_ name: String, entry: JSONValue?, to choice: Choice) throws(CommandFailure) {
        if let entry { text.append(entry, to: "callers") }
        let chosen = try places(choice) { !$0.kind.allowed.contains(.export) && $0.receivers.payees != [] }
        try requireAlike(chosen, in: ["callers"], choice)
        add(name, to: "callers", of: chosen)
    }

    /// Gives a caller another key. Its rules and its rate limit stay.
    package mutating func replaceKey(of caller: JoinedCaller) {
        guard let path = text.entry(in: "callers", caller.name), let key = caller.entry.member("public_key") else {
            return
        }
        text.set("public_key", to: key, in: path)
    }
}

// MARK: Wallets

extension RulesDraft {
    /// Names a wallet, and lists it in rules. One that a rule already covers gets no more, unless rules are named.
    package mutating func addWallet(_ wallet: Names.KnownWallet, to choice: Choice) throws(CommandFailure) {
        try addEntry(of: wallet)
        let covering = try places(.fitting) { $0.covers(wallet) }
        guard choice != .fitting || covering.isEmpty else {
            return remarks.append(
                "Note: The wallet is already covered by \(names(of: covering)). To add it to other rules, use --rule.")
        }
        let chosen = try places(choice) { rule in
            let signsForChain = wallet.onlyNetwork == nil || wallet.onlyNetwork == rule.kind.network
            guard rule.receivers.payees != [] else { return false }
            return signsForChain && !rule.kind.allowed.contains(.export) && rule.descriptor.wallet == nil
        }
        try requireAlike(chosen, in: ["wallets", "seed_types"], choice)
        if chosen.isEmpty, covering.isEmpty {
            remarks.append(
                "Note: No rule lets this wallet sign yet. To add one: "
                    + "renclave rules add limit --wallet \(wallet.name) --chain CHAIN --daily AMOUNT")
        }
        add(wallet.name, to: "wallets", of: chosen)
    }

    /// Gives a wallet its name, unless the document has done so.
    mutating func addEntry(of wallet: Names.KnownWallet) throws(CommandFailure) {
        if let known = before.names.wallet(named: wallet.name) {
            guard wallet.isSameWallet(as: known) else {
                throw .failed(
                    "A different wallet is already named \(wallet.name.quoted).", hint: "Choose a name with --name.")
            }
        } else {
            text.append(wallet.json, to: "wallets")
        }
    }
}

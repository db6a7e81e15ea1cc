// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Members
import Networks
import QuotedText
import RuleAnalysis
import Rules
package import Session

extension RulesDraft {
    /// For a limit without `--wallet`, chooses the wallet or seed type from which the caller already pays others
    /// without approvals. If there is none, the terms keep the type `hot`.
    package mutating func chooseWallet(of caller: String, for terms: inout DailyRules.Terms) throws(CommandFailure) {
        guard terms.wallet == nil else { return }
        let paying = before.rules.filter { $0.callers.names.contains(caller) && $0.approvals == 0 && $0.paysOthers }
        let types = Set(paying.flatMap(\.wallets.seedTypes).map { String(decoding: $0, as: UTF8.self) })
        let covered = before.names.wallets.filter { wallet in paying.contains { $0.covers(wallet) } }
        let singles = covered.filter { wallet in
            guard case .derived(let origin) = wallet.source else { return true }
            return !types.contains(origin.type)
        }
        let unnamed = Set(paying.flatMap(\.wallets.identifiers)).subtracting(covered.compactMap(\.sealedID))
        // An imported key signs for only one network.
        let usable = singles.filter { $0.onlyNetwork == nil || $0.onlyNetwork == terms.network }
        guard types.count + usable.count <= 1, unnamed.isEmpty else {
            let options = covered.map { "--wallet \($0.name)" } + ["--wallet FILE"]
            throw .misuse(
                "Can't tell which of the wallets of \(caller.quoted) this limit is for. Nothing was written.",
                hint: "Add \(options.joined(separator: " or ")).")
        }
        if let wallet = usable.first {
            terms.wallet = wallet
            remarks.append("Note: The limit is for the wallet \(wallet.name.quoted), which this caller already uses.")
        } else if let type = types.first {
            terms.seedType = type
        } else if let named = before.names.wallets.first(where: { $0.sealedID != nil }) {
            remarks.append(
                "Warning: The limit is for the derived wallets of the type \(terms.seedType.quoted), and NOT for the "
                    + "wallet named \(named.name.quoted). To choose that wallet, pass --wallet \(named.name).")
        }
    }
}

extension Rule {
    /// Whether it's for payments that leave the quorum's own wallets, unlike a rule for sweeps.
    var paysOthers: Bool {
        guard let network = kind.network else { return false }
        return paysReceivers(on: network) && receivers.payees != []
    }
}

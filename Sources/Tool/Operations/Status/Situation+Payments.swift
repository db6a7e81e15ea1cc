// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import GatewayAccess
import Intent
import Networks
import QuotedText
import Rules
import Session
import TextFormats

/// The open payments of this user.
package enum UnfinishedPayments: Equatable, Sendable {
    /// In this machine's journal. Without a running signer, each continues only with its own command.
    case ids([String])
    case unreadable
    /// At a running signer, which continues them.
    case atSigner([String])
    /// Why the user's signer didn't list them.
    case signerFails(String)
    /// The user is a caller that has no signer, and hasn't paid on this machine.
    case noSigner
}

extension Situation {
    var paymentTasks: [OpenTask] {
        guard !nodeOutages.isEmpty else { return tasksOfOpenPayments }
        let note = "Payments wait, and continue once a node responds. To add another, see docs/operating/nodes.md."
        return [OpenTask(.people([user.name]), "check your signer's node", nil, note: note)] + tasksOfOpenPayments
    }

    private var tasksOfOpenPayments: [OpenTask] {
        let owner = OpenTask.Owner.people([user.name])
        switch unfinishedPayments {
        case .ids(let ids):
            return checking(ids, note: "If no signer is running, run your send command again to continue.")
        case .atSigner(let ids):
            return checking(ids, note: nil)
        case .unreadable:
            return [OpenTask(owner, "find out why the payment journal can't be read", "renclave payments list")]
        case .signerFails(let cause):
            let note = "\(cause) If it's a service, read its log: sudo journalctl -e -u 'renclave-signer@*'"
            return [OpenTask(owner, "check your signer", nil, note: note)]
        case .noSigner:
            guard let rule = rules?.rules.rules.first(where: { $0.callers.names.contains(user.name) }) else {
                return []
            }
            let name = rule.chainIDs.identifiers?.min()?.description ?? rule.kind.network?.name
            guard let chain = name.flatMap({ ChainName($0) }) else { return [] }
            let note = "If it already runs elsewhere, set RENCLAVE_SIGNER to its URL."
            return [OpenTask(owner, "start the signer", "sudo renclave service --node \(chain.word)", note: note)]
        }
    }

    private func checking(_ ids: [String], note: String?) -> [OpenTask] {
        let owner = OpenTask.Owner.people([user.name])
        guard let first = ids.first else { return [] }
        guard ids.count == 1, !first.hasPrefix("-") else {
            return [OpenTask(owner, "check your open payments", "renclave payments list", note: note)]
        }
        let command = "renclave payments show \(first.shellWord)"
        return [OpenTask(owner, "check the open payment \(first.quoted)", command, note: note)]
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
import Session
import TextFormats

/// The open payments in this machine's journal. Without a running signer, each continues only with its own command.
package enum UnfinishedPayments: Equatable, Sendable {
    case ids([String])
    case unreadable
}

extension Situation {
    var paymentTasks: [OpenTask] {
        let owner = OpenTask.Owner.people([user.name])
        guard case .ids(let ids) = unfinishedPayments else {
            return [OpenTask(owner, "find out why the payment journal can't be read", "renclave payments list")]
        }
        guard let first = ids.first else { return [] }
        let note = "If no signer is running, run your send command again to continue."
        guard ids.count == 1, !first.hasPrefix("-") else {
            return [OpenTask(owner, "check your open payments", "renclave payments list", note: note)]
        }
        let command = "renclave payments show \(first.shellWord)"
        return [OpenTask(owner, "check the open payment \(first.quoted)", command, note: note)]
    }
}

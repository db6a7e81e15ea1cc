// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import CommandKit
package import Operations
import PaymentJournal
import Session
import Signer

extension UnfinishedPayments {
    /// Reads the journal that `renclave send` uses on this machine. A running signer continues its payments itself.
    package init(in session: CommandSession) async {
        guard session.environment(SignerURLOptions.variable)?.isEmpty != false else {
            self = .ids([])
            return
        }
        do {
            let open = try await JournalOptions.location(named: nil, in: session)?.unfinishedPayments() ?? []
            self = .ids(open.compactMap(\.handle))
        } catch {
            self = .unreadable
        }
    }
}

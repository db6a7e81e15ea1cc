// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import CommandKit
package import Operations
import Signer

extension UnfinishedPayments {
    /// Reads the journal that `renclave send` uses on this machine.
    package init(in session: CommandSession) async {
        do {
            let open = try await JournalOptions.location(named: nil, in: session)?.unfinishedPayments() ?? []
            self = .ids(open.compactMap(\.handle))
        } catch {
            self = .unreadable
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeAccess
import PaymentJournal
import Timing

/// Continues the open payments of one chain's addresses at the start of each term, also while its node is down, so that
/// they are still reported as stuck.
actor Takeover {
    /// The signer before this one may still be stopping. Later, only a payment takes an address, so that an idle signer
    /// never takes one from a signer that restarts.
    private static let timeToTakeOver = Duration.seconds(60)

    private let chain: any PayingChain
    private var term: Term?
    /// nil until a round of this term has succeeded.
    private var end: Instant?

    init(of chain: any PayingChain) { self.chain = chain }

    private var journal: Journal { chain.context.journal }
    private var now: Instant { chain.context.clock.instant }

    func tryIfDue() async {
        if exchange(&term, with: journal.term) != term { end = nil }
        guard term != nil, end.map({ now < $0 }) ?? true, await takeOver(), end == nil else { return }
        // With a database server, the lock covers every address.
        end = journal.mark == nil ? now + Self.timeToTakeOver : now
    }

    /// - Returns: whether it could read the journal, and knew the chain or did not need it.
    private func takeOver() async -> Bool {
        guard let busy = try? await journal.read({ try $0.accountsWithOpenPayments() }) else { return false }
        guard !busy.isEmpty else { return true }
        let isKnown = (try? await chain.context.nodes.name()) != nil
        for row in busy where chain.owns(row) { chain.takeOver(row) }
        return isKnown
    }
}

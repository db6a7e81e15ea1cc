// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import NodeAccess
import PaymentEngine
import PaymentJournal
import SignerAPI
import Timing

/// Follows one chain's sweeps until they are final, also after their job, a restart or a takeover.
///
/// It holds a limited number of deposit addresses at a time. If more have an open payment, they take turns.
actor OpenSweeps {
    private static let mostHeld = 100
    private static let turn = Duration.seconds(30)

    private let chain: any PayingChain
    private var held: [Address: Payer] = [:]
    /// The present turn is for the accounts with higher numbers.
    private var cursor: Int64 = 0
    private var endOfTurn: Instant?
    /// When the journal last had no open sweep.
    private var idle: (term: Term, releaseCount: Int, since: Instant)?

    init(of chain: any PayingChain) { self.chain = chain }

    nonisolated var timer: SignerTimer { TimerName.sweeps.timer { await self.follow() } }

    private func follow() async {
        let (context, releaseCount) = (chain.context, chain.releaseCount)
        guard let term = context.journal.term, let name = context.nodes.expectedChain else { return await hold([]) }
        let now = context.clock.instant
        if let idle, idle.term == term, idle.releaseCount == releaseCount {
            // A command can add sweeps to a journal in a file.
            guard context.journal.mark == nil, now >= idle.since + Self.turn else { return }
        }
        let (caller, first) = (context.caller, cursor)
        let found = try? await context.journal.read {
            try $0.openSweeps(on: name, caller: caller, afterAccount: first, limit: Self.mostHeld)
        }
        guard let open = found else { return }
        idle = open.isEmpty && first == 0 ? (term, releaseCount, now) : nil
        await hold(open)

        let end = endOfTurn ?? now + Self.turn
        endOfTurn = end
        guard open.isEmpty || now >= end else { return }
        endOfTurn = nil
        cursor = open.count < Self.mostHeld ? 0 : open[open.count - 1].account.number
    }

    /// Releases all other addresses.
    private func hold(_ open: [PaymentReport]) async {
        var wanted: [Address: (payer: Payer, account: AccountRow)] = [:]
        for report in open {
            guard let payer = try? await chain.context.payer(of: report) else { continue }
            // Only a signer that reads the log for a named wallet may sign for it, and that one needs the address.
            if payer.role == .formerDeposit, report.payment.state.name == .waiting { continue }
            wanted[payer.address] = (payer, report.account)
        }
        for payer in held.values where wanted[payer.address]?.payer.role != payer.role {
            chain.release(payer)
            held[payer.address] = nil
        }
        for (payer, account) in wanted.values {
            if held[payer.address] == nil {
                guard (try? await chain.hold(payer)) != nil else { continue }
                held[payer.address] = payer
            }
            // In each round, because another process can have had the address in the last.
            chain.takeOver(account)
        }
    }
}

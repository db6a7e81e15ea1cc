// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Logging
import TextFormats

// Follows each held nonce until it is settled.

extension Payments {
    /// What the watch keeps between its rounds.
    private struct Watch {
        /// By the number of the sender.
        var views: [Int64: (view: ChainView, end: ContinuousClock.Instant)] = [:]
        var lastFailure: String?
        var rounds = 0
    }

    /// How long a view of the chain is good while no block comes.
    private static let timeForView = Duration.seconds(2)
    private static let paymentsKeptInMemory: Int64 = 10_000

    /// Runs until its task is cancelled.
    func watch() async {
        var watch = Watch()
        while !Task.isCancelled {
            do {
                try await round(&watch)
                watch.lastFailure = nil
            } catch {
                let sentence = SignerError(error).sentence
                if !Task.isCancelled, exchange(&watch.lastFailure, with: sentence) != sentence {
                    logger.warning("payments cannot be watched", metadata: ["error": "\(sentence)"])
                }
            }
            await activity.pause()
        }
    }

    private func round(_ watch: inout Watch) async throws {
        watch.rounds += 1
        if !journal.isDurable, watch.rounds % 1000 == 0 {
            try await journal.write { try $0.forgetEnded(keeping: Self.paymentsKeptInMemory) }
        }
        let open = try await ownSenders { try $0.hasUnsettledNonces($1) }
        // Before the node is asked, so that payments are reported while it is down.
        for (sender, _) in open { try await markOverdue(of: sender, watch.lastFailure) }
        for (address, needed) in monitor.shortages {
            monitor.note(try await node.balance(of: address), of: address, needed: needed)
        }
        guard !open.isEmpty else { return }
        let head = try await node.head()
        var failure: (any Error)?
        for (sender, account) in open {
            do {
                let view = try await view(at: head, of: sender, account, &watch)
                try await account.turns.take { try await resendOverdue(of: sender, account, on: view) }
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
    }

    /// Those of this signer's addresses that have work, unless another signer sends for them.
    func ownSenders(
        with work: @escaping @Sendable (Records, Sender) throws -> Bool
    ) async throws -> [(Sender, Accounts.Account)] {
        guard try await journal.read({ try $0.hasSenders }) else { return [] }
        let chain = try await chainID()
        let busy = try await journal.read { records in try records.senders(on: chain).filter { try work(records, $0) } }
        return busy.compactMap { sender in
            guard let account = try? accounts.account(sender.address),
                (try? journal.claim(sender.address, on: chain)) != nil
            else { return nil }
            return (sender, account)
        }
    }

    private func markOverdue(of sender: Sender, _ failure: String?) async throws {
        let overdue = try await journal.read { [options] records in
            try records.payments(of: sender, in: .sent, since: Moment.now.adding(.zero - options.stuckAfter))
                .filter { try records.held($0.nonce, of: $0.sender)?.stage == .pending }
        }
        for payment in overdue {
            let cause = [
                "It is not mined after \(options.stuckAfter.components.seconds) s.", failure, payment.explanation,
            ]
            await markStuck(payment.number, because: cause.compactMap(\.self).joined(separator: " "))
        }
    }

    // MARK: What is mined

    /// Brings the journal up to date, if the chain may have changed.
    private func view(
        at head: Int64, of sender: Sender, _ account: Accounts.Account, _ watch: inout Watch
    ) async throws -> ChainView {
        if let last = watch.views[sender.number], last.view.head == head, .now < last.end { return last.view }
        let count = try await node.count(of: sender.address, at: "latest")
        if count < sender.minedCount {
            _ = try await account.turns.take { try await currentSender(account, count: count) }
        }
        let view = ChainView(
            head: head, count: count, confirmations: options.confirmations, finalized: await node.finalizedBlock())

        // The node is asked outside the turn, so that payments go on meanwhile.
        let questions = try await journal.read { records in
            try records.noncesToLookUp(of: sender, on: view).map { (held: $0, hashes: try records.hashes(at: $0)) }
        }
        var findings: [Finding] = []
        var failure: (any Error)?
        do {
            for (held, hashes) in questions {
                findings.append(Finding(nonce: held.nonce, hashes: hashes, receipt: try await receipt(among: hashes)))
            }
        } catch {
            failure = error
        }
        try await account.turns.take { try await enter(findings, of: sender, on: view) }
        if let failure { throw failure }
        watch.views[sender.number] = (view, .now + Self.timeForView)
        return view
    }

    private func receipt(among hashes: [[UInt8]]) async throws -> Receipt? {
        for hash in hashes {
            if let receipt = try await node.receipt(of: hash) { return receipt }
        }
        return nil
    }

    private func enter(_ findings: [Finding], of sender: Sender, on view: ChainView) async throws {
        guard !findings.isEmpty || view.head != sender.head else { return }
        let changed = try await journal.write { [options] in
            try $0.enter(findings, of: sender, on: view, lostAfter: options.stuckAfter)
        }
        if !changed.isEmpty { activity.note() }
        for payment in changed { monitor.log(payment) }
    }
}

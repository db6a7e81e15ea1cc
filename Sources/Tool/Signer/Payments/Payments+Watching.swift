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
        /// By the number of the sender, and the nonce.
        var absences: [Int64: [Int64: Absence]] = [:]
        var lastFailure: String?
        var rounds = 0
    }

    /// Since when the chain counts a nonce in every round, although none of its transactions has a receipt.
    private struct Absence {
        let time = ContinuousClock.now
        let block: Int64
    }

    /// The signer before this one may still be stopping. Later, only a payment takes an address, so that an idle signer
    /// never takes one from a signer that restarts.
    private static let timeToTakeOver = Duration.seconds(60)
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
        await journal.recheck()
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
        // What is sent after this may be mined without being in the view.
        let start = Moment.now
        let (chain, head) = (try await chainID().description, try await node.head())
        var failure: (any Error)?
        for (sender, account) in open where sender.chainID == chain {
            do {
                let view = try await view(at: head, of: sender, account, &watch)
                guard options.carriesOn else { continue }
                try await resendOverdue(of: sender, account, on: view, dueBy: start)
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
        guard try await journal.read({ try $0.hasSenders }) else {
            activity.noteLook()
            return []
        }
        let chain = try? await chainID()
        let busy = try await journal.read { [origin = node.origin] records in
            try records.senders(on: chain, orOfNode: origin).filter { try work(records, $0) }
        }
        if chain != nil { activity.noteLook() }
        let takesOver = activity.timeSinceFirstLook < Self.timeToTakeOver
        return busy.compactMap { sender in
            guard let account = try? accounts.account(sender.address) else { return nil }
            if takesOver { try? journal.claim(sender.address, on: sender.chainID) }
            return journal.hasClaimed(sender.address, on: sender.chainID) ? (sender, account) : nil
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
        try await requireSameChain(as: sender, account, count: count)
        let view = ChainView(
            head: head, count: count, confirmations: options.confirmations, finalized: await node.finalizedBlock())

        // The node is asked outside the turn, so that payments go on meanwhile.
        var findings: [Finding] = []
        var failure: (any Error)?
        do {
            try await lookUp(into: &findings) { try $0.noncesToLookUp(of: sender, on: view) }
            if try await hasMovedBlocks(sender) { try await lookUp(into: &findings) { try $0.minedNonces(of: sender) } }
        } catch {
            failure = error
        }
        markLost(&findings, on: view, &watch.absences[sender.number, default: [:]])
        try await account.turns.take { try await enter(findings, of: sender, on: view, isWhole: failure == nil) }
        if let failure { throw failure }
        watch.views[sender.number] = (view, .now + Self.timeForView)
        return view
    }

    /// Nothing may be sent again to a chain that was reset, or whose copy it was meant for.
    private func requireSameChain(as sender: Sender, _ account: Accounts.Account, count: Int64) async throws {
        if sender.node != node.origin {
            let pending = try await node.count(of: sender.address, at: "pending")
            try requireNoLack(await account.turns.take { try await checkedSender(account, count: pending) })
        } else if count < sender.minedCount {
            _ = try await account.turns.take { try await currentSender(account, count: count) }
        }
    }

    /// If the newest mined transaction is still in its block, so are all earlier ones.
    private func hasMovedBlocks(_ sender: Sender) async throws -> Bool {
        guard let known = try await journal.read({ try $0.minedNonces(of: sender, limit: 1) }).first?.receipt else {
            return false
        }
        return try await node.receipt(of: known.hash) != known
    }

    /// What was found before a failure stays.
    private func lookUp(
        into findings: inout [Finding], _ nonces: @escaping @Sendable (Records) throws -> [HeldNonce]
    ) async throws {
        let questions = try await journal.read { records in
            try nonces(records).map { (nonce: $0.nonce, hashes: try records.hashes(at: $0)) }
        }
        let known = Set(findings.map(\.nonce))
        for (nonce, hashes) in questions where !known.contains(nonce) {
            findings.append(Finding(nonce: nonce, hashes: hashes, receipt: try await receipt(among: hashes)))
        }
    }

    private func receipt(among hashes: [[UInt8]]) async throws -> Receipt? {
        for hash in hashes {
            if let receipt = try await node.receipt(of: hash) { return receipt }
        }
        return nil
    }

    /// Receipts can lag behind the count, so a nonce is lost only after a final block and `--stuck-after`.
    private func markLost(_ findings: inout [Finding], on view: ChainView, _ absences: inout [Int64: Absence]) {
        let earlier = exchange(&absences, with: [:])
        for (place, finding) in findings.enumerated() where finding.receipt == nil && finding.nonce < view.count {
            absences[finding.nonce] = earlier[finding.nonce] ?? Absence(block: view.head)
            guard let absence = earlier[finding.nonce] else { continue }
            findings[place].isLost = absence.block <= view.lastFinalBlock && absence.time + options.stuckAfter <= .now
        }
    }

    /// - Parameter isWhole: false if the node has failed. Then no payment gains confirmations.
    private func enter(_ findings: [Finding], of sender: Sender, on view: ChainView, isWhole: Bool) async throws {
        guard !findings.isEmpty || view.head != sender.head else { return }
        if findings.contains(where: \.isLost) { try await noteUnknownTransaction(of: sender.number) }
        let changed = try await journal.write { records in
            if isWhole { try records.change(sender) { $0.head = view.head } }
            return try records.enter(findings, of: sender, on: view)
        }
        if !changed.isEmpty { activity.note() }
        for payment in changed {
            let mined = payment.state == .mined || payment.state == .failed
            monitor.log(payment, as: mined ? findings.first { $0.nonce == payment.nonce }?.receipt?.hash : nil)
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Logging
import Synchronization
import TextFormats

// Follows each held nonce until it is settled, and sends again what the node lacks.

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

    // MARK: What is not

    enum Resending {
        case done
        /// The node did not have it.
        case wasDropped
        case lacksFunds
        /// The node does not answer clearly, so more would not help now.
        case unclear
    }

    private func resendOverdue(of sender: Sender, _ account: Accounts.Account, on view: ChainView) async throws {
        let overdue = try await journal.read { records -> [HeldNonce] in
            let present: Sender = try records.numbered(sender.number)
            return present.isCurrent ? try records.noncesToResend(of: present, count: view.count) : []
        }
        for held in overdue {
            let resending = try await resend(held, of: account)
            guard resending != .unclear else { return }
            guard options.bumps, resending != .lacksFunds, held.pricedAt.isPast(by: options.bumpAfter) else { continue }
            do {
                try await bump(held, of: account, isFirstInLine: held.nonce == view.count)
            } catch let error as SignerError where error.refusal != nil {
                // The payment tells it, and its first transaction is still sent.
                logger.debug("a bump is refused", metadata: ["nonce": "\(held.nonce)", "reason": "\(error.reason)"])
            }
        }
    }

    /// Sends the newest transaction with a nonce again, or an earlier equal one if the node refuses a bump. It runs in
    /// the account's turn.
    func resend(_ held: HeldNonce, of account: Accounts.Account) async throws -> Resending {
        let all = try await journal.write { [options] records in
            try records.change(held) { $0.resendAt = Moment.now.adding(options.resendAfter) }
            return try records.transactions(at: held)
        }
        guard let newest = all.last else { return .done }
        let equal = all.reversed().filter { $0.payment == newest.payment && $0.cancels == newest.cancels }
        var refusal: SignerError?
        for transaction in equal {
            guard let raw = transaction.raw else { continue }
            switch await node.offer(raw, hash: transaction.hash) {
            case .taken: return try await noteDrop(of: transaction, raw)
            case .known, .nonceUsed: return .done
            case .refused(let error): refusal = refusal ?? error
            case .unclear(let error) where error.isOfNode:
                // It may pass, such as a limit of the rate, so the payment is not stuck yet.
                try await journal.write { records in
                    try records.change(records.numbered(newest.payment) as Payment) { $0.explanation = error.sentence }
                }
            case .unclear: return .unclear
            }
        }
        guard let refusal else { return .done }
        await note(.refused(refusal), on: newest, of: account)
        return refusal.lacksFunds ? .lacksFunds : .done
    }

    /// Some nodes take the same bytes any number of times. One that knows them now did not have them before.
    private func noteDrop(of transaction: StoredTransaction, _ raw: [UInt8]) async throws -> Resending {
        if case .taken = await node.offer(raw, hash: transaction.hash) { return .done }
        activity.note()
        logger.info(
            "sent a transaction again that the node lacked",
            metadata: ["nonce": "\(transaction.nonce)", "transaction_id": "0x\(Hex.encode(transaction.hash))"])
        try await journal.write { records in
            var payment: Payment = try records.numbered(transaction.payment)
            guard payment.identifier == nil, !payment.namesNonce, payment.twin == nil, !payment.wasDropped else {
                return
            }
            (payment.twin, payment.wasDropped) = (.dropped, true)
            try records.save(payment)
        }
        return .wasDropped
    }
}

/// When something last happened. The longer ago that is, the less often the node is asked.
final class Activity: Sendable {
    private static let pauses = Duration.milliseconds(250)...Duration.seconds(4)

    private let last = Mutex(ContinuousClock.now)
    private let mayHaveWaiting = Atomic(true)

    func note() { last.withLock { $0 = .now } }

    /// Ends early if something happens.
    func pause() async {
        let start = ContinuousClock.now
        repeat {
            try? await Task.sleep(for: Self.pauses.lowerBound)
        } while !Task.isCancelled && .now - start < min((.now - last.withLock { $0 }) / 8, Self.pauses.upperBound)
    }

    /// A payment has begun to wait.
    func noteWaiting() { mayHaveWaiting.store(true, ordering: .sequentiallyConsistent) }

    func takeWaiting() -> Bool { mayHaveWaiting.exchange(false, ordering: .sequentiallyConsistent) }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Logging
import TextFormats

// Sends again what is not mined.

extension Payments {
    /// What the node has made of a transaction that it got again.
    enum Resending {
        /// It had the transaction, or has used its nonce.
        case nothingLost
        /// It takes the same bytes any number of times, so its answer tells nothing.
        case takenTwice
        /// It had dropped it, and has it now.
        case restored
        case refused(lacksFunds: Bool)
        /// It is down or overloaded, so more would not help now.
        case unanswered

        fileprivate var leavesRoomForBump: Bool {
            switch self {
            case .nothingLost, .takenTwice, .restored: true
            case .refused(let lacksFunds): !lacksFunds
            case .unanswered: false
            }
        }
    }

    /// Takes the turn for one nonce at a time, so that new payments go on meanwhile.
    func resendOverdue(
        of sender: Sender, _ account: Accounts.Account, on view: ChainView, dueBy time: Moment
    ) async throws {
        // On a chain that was reset, they would wait in the pool until the nonces are given out again.
        guard view.count >= sender.finalCount else { return }
        for nonce in try await journal.read({ try $0.noncesToResend(of: sender, count: view.count, dueBy: time) }) {
            let resending = try await account.turns.take {
                let resending = try await resend(nonce, of: sender, account)
                if options.bumps, resending.leavesRoomForBump {
                    try await bumpIfDue(nonce, of: sender, account, on: view)
                }
                return resending
            }
            if case .unanswered = resending { return }
        }
    }

    private func bumpIfDue(
        _ nonce: Int64, of sender: Sender, _ account: Accounts.Account, on view: ChainView
    ) async throws {
        guard let held = try await journal.read({ try $0.held(nonce, of: sender.number) }), held.stage == .pending,
            held.pricedAt.isPast(by: options.bumpAfter)
        else { return }
        do {
            try await bump(held, of: account, isFirstInLine: nonce == view.count)
        } catch let error as SignerError where error.refusal != nil {
            // The payment tells it, and its first transaction is still sent.
            logger.debug("a bump is refused", metadata: ["nonce": "\(nonce)", "reason": "\(error.reason)"])
        }
    }

    /// Sends what is pending with a nonce again, and notes a drop for the payment's twin. It runs in the turn.
    func resend(_ nonce: Int64, of sender: Sender, _ account: Accounts.Account) async throws -> Resending {
        let pending = try await journal.write { [options, origin = node.origin] records -> [StoredTransaction]? in
            let present: Sender = try records.numbered(sender.number)
            guard present.isCurrent, present.node == origin else { return nil }
            guard let held = try records.held(nonce, of: sender.number), held.stage == .pending else { return [] }
            try records.change(held) { $0.resendAt = Moment.now.adding(options.resendAfter) }
            return try records.transactions(at: held)
        }
        guard let pending else { return .unanswered }
        guard let newest = pending.last else { return .nothingLost }
        let payment: Payment = try await journal.read { try $0.numbered(newest.payment) }
        let wasMissing = payment.mayWarnOfDrop ? await node.lacks(newest.hash) : false
        let resending = try await offerAgain(newest, orElse: pending, of: account)
        guard wasMissing else { return resending }
        // A node that hides its pool never shows it, but knows it when it gets it again.
        if case .nothingLost = resending { return resending }
        if case .takenTwice = resending, await !node.has(newest.hash) { return resending }
        try await journal.write { try $0.change(payment) { $0.noteDrop() } }
        return resending
    }

    /// Sends the newest transaction with a nonce, or an earlier equal one if the node refuses a bump.
    private func offerAgain(
        _ newest: StoredTransaction, orElse all: [StoredTransaction], of account: Accounts.Account
    ) async throws -> Resending {
        var refusals: [NodeVerdict] = []
        for transaction in all.reversed()
        where transaction.payment == newest.payment && transaction.cancels == newest.cancels {
            guard let raw = transaction.raw else { continue }
            let verdict = await node.offer(raw, hash: transaction.hash)
            switch verdict {
            case .taken: return await restoring(of: transaction, raw)
            case .known, .nonceUsed: return .nothingLost
            case .unclear(let error) where !error.isOfNode: return .unanswered
            case .refused, .unclear: refusals.append(verdict)
            }
        }
        switch refusals.first {
        case .refused(let error):
            await note(.refused(error), on: newest, of: account)
            return .refused(lacksFunds: error.lacksFunds)
        case .unclear(let error):
            // It may pass, such as a limit of the rate, so the payment is not stuck yet.
            try await journal.write {
                try $0.change($0.numbered(newest.payment) as Payment) { $0.explanation = error.sentence }
            }
            return .refused(lacksFunds: false)
        case .taken, .known, .nonceUsed, nil: return .nothingLost
        }
    }

    /// A node that knows the bytes at the second time did not have them at the first.
    private func restoring(of transaction: StoredTransaction, _ raw: [UInt8]) async -> Resending {
        if case .taken = await node.offer(raw, hash: transaction.hash) { return .takenTwice }
        activity.note()
        logger.info(
            "sent a transaction again that the node lacked",
            metadata: ["nonce": "\(transaction.nonce)", "transaction_id": "0x\(Hex.encode(transaction.hash))"])
        return .restored
    }
}

extension Payment {
    fileprivate var mayWarnOfDrop: Bool { identifier == nil && !namesNonce && twin == nil && !wasDropped }

    fileprivate mutating func noteDrop() {
        twin = .dropped
        wasDropped = true
    }
}

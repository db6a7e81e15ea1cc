// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Logging
import TextFormats

// Sends again what is not mined. All of it runs in the account's turn.

extension Payments {
    /// What the node has made of a transaction that it got again.
    enum Resending {
        /// It had the transaction, or takes the same bytes any number of times.
        case nothingLost
        /// It had dropped it, and has it now.
        case restored
        case refused(lacksFunds: Bool)
        /// It is down or overloaded, so more would not help now.
        case unanswered
    }

    func resendOverdue(of sender: Sender, _ account: Accounts.Account, on view: ChainView) async throws {
        let overdue = try await journal.read { records -> [HeldNonce] in
            let present: Sender = try records.numbered(sender.number)
            return present.isCurrent ? try records.noncesToResend(of: present, count: view.count) : []
        }
        for held in overdue {
            switch try await resend(held, of: account) {
            case .unanswered: return
            case .refused(lacksFunds: true): continue
            case .nothingLost, .restored, .refused(lacksFunds: false): break
            }
            guard options.bumps, held.pricedAt.isPast(by: options.bumpAfter) else { continue }
            do {
                try await bump(held, of: account, isFirstInLine: held.nonce == view.count)
            } catch let error as SignerError where error.refusal != nil {
                // The payment tells it, and its first transaction is still sent.
                logger.debug("a bump is refused", metadata: ["nonce": "\(held.nonce)", "reason": "\(error.reason)"])
            }
        }
    }

    /// Sends the newest transaction with a nonce again, or an earlier equal one if the node refuses a bump.
    func resend(_ held: HeldNonce, of account: Accounts.Account) async throws -> Resending {
        let all = try await journal.write { [options] records in
            try records.change(held) { $0.resendAt = Moment.now.adding(options.resendAfter) }
            return try records.transactions(at: held)
        }
        guard let newest = all.last else { return .nothingLost }
        var refusals: [NodeVerdict] = []
        for transaction in all.reversed()
        where transaction.payment == newest.payment && transaction.cancels == newest.cancels {
            guard let raw = transaction.raw else { continue }
            let verdict = await node.offer(raw, hash: transaction.hash)
            switch verdict {
            case .taken: return try await noteRestoring(of: transaction, raw)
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
    private func noteRestoring(of transaction: StoredTransaction, _ raw: [UInt8]) async throws -> Resending {
        if case .taken = await node.offer(raw, hash: transaction.hash) { return .nothingLost }
        activity.note()
        logger.info(
            "sent a transaction again that the node lacked",
            metadata: ["nonce": "\(transaction.nonce)", "transaction_id": "0x\(Hex.encode(transaction.hash))"])
        try await noteDrop(of: transaction.payment)
        return .restored
    }
}

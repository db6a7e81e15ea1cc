// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import GatewayAccess
import Intent
import LocalServer
import Logging
import TextFormats

// From a signature to the node, and what a failure leaves in the journal. All of it runs in the account's turn.

extension Payments {
    /// Puts a signed transaction on the disk. From here on, its payment holds its nonce.
    func store(
        _ signed: SignedTransaction, raw: [UInt8], of payment: Payment, cancels: Bool
    ) async throws -> StoredTransaction {
        defer { activity.note() }
        return try await journal.write { [options] records in
            let transaction = StoredTransaction(
                number: try records.nextNumber(of: StoredTransaction.self), sender: payment.sender,
                nonce: payment.nonce, payment: payment.number, hash: signed.hash, unsigned: signed.transaction,
                raw: raw, cancels: cancels)
            try records.save(transaction)
            let resendAt = Moment.now.adding(options.resendAfter)
            var held =
                try records.held(payment.nonce, of: payment.sender)
                ?? HeldNonce(sender: payment.sender, nonce: payment.nonce, resendAt: resendAt, pricedAt: .now)
            held.resendAt = resendAt
            held.pricedAt = .now
            try records.save(held)
            try records.change(payment) { $0.noteSignature(signed.hash) }
            try records.restatePayments(at: held)
            return transaction
        }
    }

    /// Sends the first transaction of a payment. With an id, no answer of the node fails it: the signer goes on
    /// sending it, so the client must get its hash.
    func sendFirst(
        _ transaction: StoredTransaction, of payment: Payment, _ order: PaymentOrder, to client: SignerRequest.Client?
    ) async throws {
        let verdict = await offer(transaction)
        if case .nonceUsed = verdict, order.namedNonce == nil {
            try await noteUnknownTransaction(of: payment.sender)
            try await journal.write { try $0.change(payment) { $0.wasDropped = true } }
        }
        guard order.identifier == nil else { return await note(verdict, on: transaction, of: order.account) }
        switch verdict {
        case .taken, .known:
            tell(payment, to: client)
        case .refused(let error):
            try await withdraw(transaction, of: payment)
            throw error
        case .nonceUsed(let error) where order.namedNonce != nil:
            try await withdraw(transaction, of: payment)
            throw error
        case .nonceUsed(let error), .unclear(let error):
            await note(verdict, on: transaction, of: order.account)
            throw Self.mayBeSent(transaction.hash, after: error)
        }
    }

    /// Sends a transaction, and looks for it if the node does not take it.
    func offer(_ transaction: StoredTransaction) async -> NodeVerdict {
        guard let raw = transaction.raw else { return .known }
        let verdict = await node.offer(raw, hash: transaction.hash)
        switch verdict {
        case .taken, .known: return verdict
        case .nonceUsed, .refused, .unclear: return await node.has(transaction.hash) ? .known : verdict
        }
    }

    static func mayBeSent(_ hash: [UInt8], after error: SignerError) -> SignerError {
        SignerError(
            .outcomeUnknown,
            "\(error.sentence) It may have the transaction 0x\(Hex.encode(hash)), which the signer goes on sending.",
            hint: "do not pay again; the same request gets that hash", transaction: hash)
    }

    /// A client without an id has the node's refusal and nothing else. So nothing is sent behind its back, and the
    /// payment is like one that the gateway has refused.
    private func withdraw(_ transaction: StoredTransaction, of payment: Payment) async throws {
        try await journal.write { records in
            try records.withdraw(transaction)
            try records.save(payment)
        }
    }

    /// Notes why the node lacks a transaction that stays in the journal. Sending goes on even if this is not noted.
    func note(_ verdict: NodeVerdict, on transaction: StoredTransaction, of account: Accounts.Account) async {
        switch verdict {
        case .taken, .known, .nonceUsed: return
        case .refused(let error):
            if error.lacksFunds { await noteShortage(of: account, needing: transaction.unsigned.highestFee) }
            await markStuck(transaction.payment, because: error.sentence)
        case .unclear:
            try? await journal.write { [options] records in
                guard var held = try records.held(transaction.nonce, of: transaction.sender) else { return }
                held.resendAt = Moment.now.adding(min(options.resendAfter, .seconds(1)))
                try records.save(held)
            }
        }
    }

    func markStuck(_ number: Int64, because cause: String) async {
        let stuck = try? await journal.write { records -> Payment? in
            var payment: Payment = try records.numbered(number)
            guard payment.state.isUnderway else { return nil }
            let isNews = payment.state == .sent
            payment.state = .stuck
            payment.explanation = cause
            try records.save(payment)
            return isNews ? payment : nil
        }
        if let stuck { monitor.log(stuck) }
    }

    func noteShortage(of account: Accounts.Account, needing amount: Amount) async {
        guard let balance = try? await node.balance(of: account.address) else { return }
        monitor.note(balance, of: account.address, needed: amount)
    }

    // MARK: Failures

    /// Notes why a payment is not signed.
    ///
    /// - Parameter payment: nil if the journal has nothing of it.
    /// - Returns: the error, for the client.
    func noted(
        _ error: SignerError, of payment: Payment?, _ order: PaymentOrder, _ asking: Asking
    ) async -> SignerError {
        if error.lacksFunds {
            let fee = (try? asking.quote?.fields.draft().highestFee) ?? Amount(1)
            await noteShortage(of: order.account, needing: fee)
        }
        // A signer that stops has not failed the payment.
        guard let payment, !Task.isCancelled else { return error }
        let changed = try? await journal.write { records -> Payment? in
            var present: Payment = try records.numbered(payment.number)
            guard !present.isSigned else { return nil }
            let before = present.state
            present.note(error, of: order)
            try records.save(present)
            return present.state == before ? nil : present
        }
        guard let changed else { return error }
        if changed.twin == .unknown { tell(changed, to: asking.client) }
        if order.goesOn || changed.state == .outcomeUnknown { monitor.log(changed) }
        return error
    }
}

extension Payment {
    fileprivate mutating func noteSignature(_ hash: [UInt8]) {
        guard !isSigned else {
            reason = nil
            request = nil
            return
        }
        enter(.sent)
        firstHash = hash
        fields = nil
        since = .now
        // A client that names its nonce can repeat safely.
        twin = identifier == nil && !namesNonce ? .untold : nil
    }

    fileprivate mutating func note(_ error: SignerError, of order: PaymentOrder) {
        if error.isOf(.outcomeUnknown) {
            enter(.outcomeUnknown)
            if identifier == nil { twin = .unknown }
        } else if keepsWaiting(after: error, goesOn: goesOn || order.goesOn) {
            wait(for: order)
            request = error.refusal?.inboxRequest ?? request
        } else {
            enter(.rejected)
        }
        reason = error.reason
        explanation = [error.sentence, error.refusal?.cause].compactMap(\.self).joined(separator: " ")
    }

    private func keepsWaiting(after error: SignerError, goesOn: Bool) -> Bool {
        if error.refusal?.lacksApprovals == true || error.isOf(.noncePending) { return true }
        guard request == nil else { return !error.endsApprovals }
        return goesOn && error.isTemporary
    }
}

extension SignerError {
    /// People get the way out. Programs get the node's own error, which their libraries know.
    func withAdvice(for order: PaymentOrder) -> SignerError {
        guard order.goesOn, isOfNode, lacksFunds else { return self }
        return SignerError(.insufficientFunds, sentence, hint: "fund \(order.account.address), also for the fee")
    }

    /// Whether approvals that people may still give are of no use after this. A locked enclave, high prices, an
    /// empty wallet and a short budget all pass.
    fileprivate var endsApprovals: Bool {
        let ends: [Reason?] = [.rejected, .notPermitted, .frozen]
        let isBadRequest = status == 400 && refusal?.isOfMaxFee != true
        return ends.contains(Reason(rawValue: reason)) || isBadRequest || isOf(.needsConfirmation) && !isTemporary
    }
}

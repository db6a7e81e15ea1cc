// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import GatewayAccess
import Intent
import LocalServer
import Logging
import TextFormats

// Bumps and cancellations. Each has the nonce of its payment, so at most one of them is mined, and none frees that
// nonce. All but ``Payments/cancel(_:)`` is called in the account's turn.

extension Payments {
    // MARK: By a client that names the nonce

    /// The transactions that already have the order's nonce, the oldest first.
    func occupants(ofNamedNonceIn order: PaymentOrder, of sender: Sender) async throws -> [StoredTransaction] {
        guard let nonce = order.namedNonce else { return [] }
        return try await journal.read { try $0.held(nonce, of: sender.number).map($0.transactions) ?? [] }
    }

    /// The payment that an order repeats, bumps or cancels; nil if the order is a payment of its own.
    func paymentReplaced(
        by order: PaymentOrder, among occupants: [StoredTransaction], of sender: Sender
    ) async throws -> Payment? {
        let equal = occupants.last { $0.unsigned.effect == order.effect }
        let cancelled = order.identifier == nil && order.draft.cancels(for: sender.address) ? occupants.last : nil
        guard let replaced = equal ?? cancelled else { return nil }
        let payment: Payment = try await journal.read { try $0.numbered(replaced.payment) }
        guard order.identifier != nil else { return payment }
        // One transaction would count for both.
        throw SignerError(
            .idConflict, "An equal payment without this id has the nonce \(replaced.nonce).",
            hint: "leave out the nonce; to replace that payment, leave out the id")
    }

    /// The client gets the node's refusal, as it would without a signer.
    func replace(
        _ payment: Payment, with transaction: EthereumTransaction, for order: PaymentOrder,
        _ client: SignerRequest.Client?
    ) async throws -> [UInt8] {
        let signed = try await signReplacement(transaction, of: payment, as: order.account)
        try Self.require(client)
        let known = try await journal.read { try $0.transaction(signed.hash) }.flatMap {
            $0.sender == payment.sender ? $0 : nil
        }
        let stored =
            if let known { known } else {
                try await store(
                    signed, raw: signed.bytes(with: order.fields.sidecar()), of: payment,
                    cancels: transaction.effect != payment.effect)
            }
        switch await offer(stored) {
        case .taken, .known: return signed.hash
        case .unclear(let error): throw Self.mayBeSent(signed.hash, after: error)
        case .nonceUsed(let error): throw error
        case .refused(let error):
            if known == nil { try await journal.write { try $0.withdraw(stored) } }
            throw error
        }
    }

    // MARK: Cancelling

    /// `POST payments/ID/cancel`.
    func cancel(_ name: String) async throws -> PaymentReport {
        let (found, chain) = (try await report(on: name), try await chainID())
        guard found.sender.chainID == chain.description else {
            throw SignerError(
                .unknownPayment, "That payment is on chain \(found.sender.chainID), and this signer on \(chain).",
                hint: "ask the signer of that chain")
        }
        let account = try accounts.account(found.sender.address)
        try await claim(account)
        try await account.turns.take {
            let count = try await node.count(of: account.address, at: "pending")
            let sender = try await checkedSender(account, count: count)
            try requireNoLack(sender)
            let payment: Payment = try await journal.read { try $0.numbered(found.payment.number) }
            switch payment.state {
            case .cancelled: break
            case .waiting, .rejected: try await cancel(unsigned: payment, of: sender, count: count)
            case .sent, .stuck: try await sendCancellation(of: payment, as: account)
            case .mined, .failed, .replaced, .outcomeUnknown:
                throw Self.tooLate("That payment is \(payment.state.rawValue)")
            }
        }
        return try await report(on: name)
    }

    /// `cancelled` leads people to pay again, so it is not said of what may have been paid.
    private func cancel(unsigned payment: Payment, of sender: Sender, count: Int64) async throws {
        switch try await lastNonce(of: payment, from: sender, count: count) {
        case .unused, .spent: break
        case .contested:
            let held = try await journal.read { try $0.held(payment.nonce, of: payment.sender) }
            guard held?.stage == .pending, try await node.count(of: sender.address, at: "latest") > payment.nonce else {
                break
            }
            throw SignerError(
                .noncePending,
                "This payment was last asked for with the nonce \(payment.nonce). A transaction with it is mined, "
                    + "and the signer does not know yet which.", hint: "ask again in a moment")
        case .usedByUnknown:
            let unknown = Self.mayBeMade(payment)
            monitor.log(
                try await journal.write { try $0.change(payment) { $0.enter(.outcomeUnknown, unknown.sentence) } })
            throw unknown
        }
        try requireNoDoubt(sender)
        let inbox = payment.request.map { " Take it out of the inbox: renclave inbox reject \($0)" } ?? ""
        try await journal.write {
            try $0.change(payment) { $0.enter(.cancelled, "The signer has not sent it.\(inbox)") }
        }
    }

    private static func tooLate(_ why: String) -> SignerError {
        SignerError(.paymentClosed, "\(why), so it cannot be cancelled.")
    }

    private func sendCancellation(of payment: Payment, as account: Accounts.Account) async throws {
        let occupants = try await journal.read { records -> [StoredTransaction] in
            guard let held = try records.held(payment.nonce, of: payment.sender), held.stage == .pending else {
                return []
            }
            return try records.transactions(at: held)
        }
        guard let newest = occupants.last else { throw Self.tooLate("A transaction with its nonce is mined") }
        guard newest.payment == payment.number else { throw Self.tooLate("Another payment is taking its nonce") }

        let least = Prices(outbidding: occupants)
        if payment.awaitsApprovals(covering: least), payment.asked.cancels(for: account.address) {
            return try await sendReplacement(payment.asked, of: payment, as: account)
        }
        let fields = try TransactionFields([
            ("to", .text(account.address.description)), ("chainId", .quantity(payment.asked.chainID)),
            ("nonce", .quantity(payment.asked.nonce)),
        ])
        let priced = try await node.fillingCosts(of: fields, from: account.address).transaction()
        // To cancel twice does nothing, unless prices have risen.
        if newest.cancels, Prices(newest.unsigned).covers(Prices(priced)) { return }
        try await sendReplacement(priced.with(least.raised(to: Prices(priced))), of: payment, as: account)
    }

    // MARK: Bumping

    /// Raises the prices of the newest transaction with a nonce, if that may help.
    ///
    /// - Parameter isFirstInLine: whether all lower nonces are mined.
    func bump(_ held: HeldNonce, of account: Accounts.Account, isFirstInLine: Bool) async throws {
        let occupants = try await journal.read { try $0.transactions(at: held) }
        guard let newest = occupants.last, let maxFee else { return }
        let payment: Payment = try await journal.read { try $0.numbered(newest.payment) }
        // A client that numbers its transactions also replaces them, and blobs need other prices.
        let isClientsOwn = payment.identifier == nil && payment.namesNonce
        guard !isClientsOwn, newest.unsigned.type != 3 else { return }

        let least = Prices(outbidding: occupants)
        guard !payment.awaitsApprovals(covering: least) else {
            return try await sendReplacement(payment.asked, of: payment, as: account)
        }
        let isRejected = payment.reason == Reason.rejected.rawValue && payment.asked.effect == newest.unsigned.effect
        guard !isRejected else { return }
        let unpriced = try TransactionFields(newest.unsigned.withoutPrices)
        let market = Prices(try await node.fillingCosts(of: unpriced, from: account.address).transaction())
        try await journal.write { try $0.change(held) { $0.pricedAt = .now } }
        guard isFirstInLine || !Prices(newest.unsigned).covers(market) else { return }

        let wanted = least.raised(to: market).capped(at: maxFee.wei, for: newest.unsigned.gas)
        guard wanted.covers(least) else {
            return await markStuck(payment.number, because: "A higher price would cost more than --max-fee.")
        }
        do {
            try await sendReplacement(newest.unsigned.with(wanted), of: payment, as: account)
        } catch let error as SignerError where wanted != least && error.isOfLimit {
            try await sendReplacement(newest.unsigned.with(least), of: payment, as: account)
        }
    }

    // MARK: For all of them

    private func sendReplacement(
        _ transaction: EthereumTransaction, of payment: Payment, as account: Accounts.Account
    ) async throws {
        let signed = try await signReplacement(transaction, of: payment, as: account)
        let stored = try await store(
            signed, raw: signed.bytes, of: payment, cancels: transaction.effect != payment.effect)
        monitor.log(stored, of: payment)
        await note(await offer(stored), on: stored, of: account)
    }

    private func signReplacement(
        _ transaction: EthereumTransaction, of payment: Payment, as account: Accounts.Account
    ) async throws -> SignedTransaction {
        try await journal.write { records in
            try records.change(payment) { payment in
                if payment.asked.encoded() != transaction.encoded() { payment.request = nil }
                payment.asked = transaction
            }
        }
        do {
            // New flexible approvals could pay once more, with another nonce. So it is flexible only while the first
            // ones still sign it.
            var isFlexible = false
            if payment.maxFee != nil, transaction.effect == payment.effect {
                isFlexible = try await accounts.wouldSign(
                    transaction, as: account, labels: payment.labels(isFlexible: true))
            }
            return try await accounts.sign(transaction, as: account, labels: payment.labels(isFlexible: isFlexible))
        } catch {
            let error = SignerError(error)
            if payment.state.isUnderway {
                _ = try? await journal.write { try $0.change(payment) { $0.noteReplacement(refusedBy: error) } }
            }
            throw error
        }
    }
}

extension Payment {
    /// Whether its last replacement is in the inbox, and can still replace. Then its bytes must stay.
    fileprivate func awaitsApprovals(covering least: Prices) -> Bool { request != nil && Prices(asked).covers(least) }

    fileprivate mutating func noteReplacement(refusedBy error: SignerError) {
        reason = error.reason
        explanation = "Its \(asked.effect == effect ? "bump" : "cancellation") is not signed. \(error.sentence)"
        guard !error.isTemporary else { return }
        request = error.refusal?.lacksApprovals == true ? error.refusal?.inboxRequest : nil
    }
}

extension SignerError {
    /// Whether a lower fee may be signed.
    fileprivate var isOfLimit: Bool { [.notPermitted, .overBudget].contains(Reason(rawValue: reason)) }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import GatewayAccess
import Intent
import LocalServer
import Logging
import TextFormats

/// What one call, or one payment that goes on by itself, keeps between its attempts.
struct Asking: Sendable {
    /// What the node has said for an order. It is kept for a while, so that waiting costs the node little.
    struct Quote: Sendable {
        let fields: TransactionFields
        /// Of the sender's transactions, with those in the node's pool. It is asked for at each attempt.
        var count: Int64
        /// Only for an order with an id.
        let balance: Amount?
        /// Twice the base fee outlasts six full blocks of twelve seconds.
        let end = ContinuousClock.now + .seconds(60)
    }

    /// nil for `POST payments`, whose client needs no answer to be safe.
    let client: SignerRequest.Client?
    /// Whether no one has asked this time, because the payment goes on by itself.
    var resumes = false
    var quote: Quote?
    /// The last transaction that was asked for, if its approvals cover the exact bytes.
    var exact: EthereumTransaction?
}

extension Payments {
    /// Tries once to get an order signed and sent.
    ///
    /// - Returns: the hash of its first transaction.
    func attempt(_ order: PaymentOrder, _ asking: inout Asking) async throws -> [UInt8] {
        let fields = try await chain.completing(order.fields)
        if let hash = try await payment(withIDOf: order)?.firstHash {
            // If its signer has gone, this one looks after it.
            try? await claim(order.account)
            return hash
        }
        try await claim(order.account)

        // Prices take time, so they are found before the turn. A repeat needs none, and may fail to get them.
        let quote = await quote(for: fields, of: order, &asking)
        return try await order.account.turns.take {
            try Self.require(asking.client)
            if let hash = try await hashForTwin(of: order, count: try? quote.get().count, client: asking.client) {
                return hash
            }
            var payment = try await earlierPayment(for: order)
            if let hash = payment?.firstHash { return hash }
            try Self.requireOpen(payment, for: order, asking)
            do {
                return try await pay(order, as: &payment, quote.get(), &asking)
            } catch {
                throw await noted(SignerError(error).withAdvice(for: order), of: payment, order, asking)
            }
        }
    }

    private func quote(
        for fields: TransactionFields, of order: PaymentOrder, _ asking: inout Asking
    ) async -> Result<Asking.Quote, SignerError> {
        do {
            let address = order.account.address
            if var quote = asking.quote, .now < quote.end {
                quote.count = try await node.count(of: address, at: "pending")
                return .success(quote)
            }
            async let count = node.count(of: address, at: "pending")
            async let balance = order.identifier == nil ? nil : node.balance(of: address)
            let quote = try await Asking.Quote(
                fields: node.fillingCosts(of: fields, from: address), count: count, balance: balance)
            asking.quote = quote
            return .success(quote)
        } catch {
            return .failure(SignerError(error))
        }
    }

    private func payment(withIDOf order: PaymentOrder) async throws -> Payment? {
        order.identifier == nil ? nil : try await earlier([order])[0].get()
    }

    /// Without an id, an order is taken for an earlier equal one that was not signed.
    private func earlierPayment(for order: PaymentOrder) async throws -> Payment? {
        guard order.identifier == nil else { return try await payment(withIDOf: order) }
        let chain = try await chainID()
        return try await journal.read { records in
            guard let sender = try records.sender(order.account.address, on: chain) else { return nil }
            return try records.unsignedPaymentWithoutID(order.effect, from: sender, at: order.namedNonce)
        }
    }

    /// A client that gave up believes that nothing was sent.
    static func require(_ client: SignerRequest.Client?) throws(SignerError) {
        guard let client, !client.isWaiting() else { return }
        throw SignerError(.failed, .requestTimeout, "The client stopped waiting, so its transaction was not sent.")
    }

    private static func requireOpen(_ payment: Payment?, for order: PaymentOrder, _ asking: Asking) throws {
        if asking.resumes, payment?.goesOn(with: order.account.caller) != true {
            throw SignerError(.paymentClosed, "The payment has stopped waiting.")
        }
        if let payment, payment.state == .outcomeUnknown { throw mayBeMade(payment) }
        guard payment?.state == .cancelled else { return }
        throw SignerError(
            .paymentClosed, "The payment with this id was cancelled.", hint: "to pay after all, use a new id")
    }

    // MARK: In the account's turn

    /// - Parameter payment: as the journal has it; nil while it has none.
    private func pay(
        _ order: PaymentOrder, as payment: inout Payment?, _ quote: Asking.Quote, _ asking: inout Asking
    ) async throws -> [UInt8] {
        let sender = try await checkedSender(order.account, count: quote.count)
        try requireNoLack(sender)
        let nonce = try await nonce(for: order, after: payment, of: sender, count: quote.count)
        if order.identifier != nil { try requireNoDoubt(sender) }

        let occupants = try await occupants(ofNamedNonceIn: order, of: sender)
        let transaction = try transaction(for: order, after: payment, at: nonce, quote, outbidding: occupants, asking)
        if let replaced = try await paymentReplaced(by: order, among: occupants, of: sender) {
            asking.exact = transaction
            return try await replace(replaced, with: transaction, for: order, asking.client)
        }
        if let balance = quote.balance { try Self.require(balance, for: transaction, from: sender.address) }

        let maxFee = try approvedMaxFee(for: transaction, of: order, after: payment)
        let asked = try await journal.write { [payment] in
            try $0.noteAsking(for: transaction, of: order, as: payment, from: sender, maxFee: maxFee)
        }
        payment = asked
        if maxFee == nil { asking.exact = transaction }
        let signed = try await accounts.sign(transaction, as: order.account, labels: asked.labels(isFlexible: true))

        if order.identifier == nil { try Self.require(asking.client) }
        let raw = signed.bytes(with: try order.fields.sidecar())
        let stored = try await store(signed, raw: raw, of: asked, cancels: false)
        try await sendFirst(stored, of: asked, order, to: asking.client)
        return signed.hash
    }

    /// While approvals cover the exact bytes, these stay the same.
    private func transaction(
        for order: PaymentOrder, after payment: Payment?, at nonce: Int64, _ quote: Asking.Quote,
        outbidding occupants: [StoredTransaction], _ asking: Asking
    ) throws -> EthereumTransaction {
        let awaitsExactBytes =
            payment?.request != nil && payment?.maxFee == nil && payment?.fields == order.fields.bytes
        if let exact = asking.exact ?? (awaitsExactBytes ? payment?.asked : nil) {
            if exact.nonce == Amount(UInt64(nonce)) { return exact }
            if asking.exact != nil, asking.client != nil, payment?.request != nil { throw Self.overtaken }
        }
        var fields = quote.fields
        if order.namedNonce == nil { fields.add("nonce", Amount(UInt64(nonce))) }
        let transaction = try fields.transaction()
        guard !occupants.isEmpty, !order.fields.hasPrices else { return transaction }
        return try transaction.with(Prices(outbidding: occupants).raised(to: Prices(transaction)))
    }

    private static let overtaken = SignerError(
        endingWait: "Another transaction has taken the nonce while this one waited, so its approvals are void.",
        hint: "ask again; with the signer's --max-fee, the approvals of a payment outlive its nonce", request: nil)

    /// The limit of the fee in flexible approvals; nil if approvals cover the exact bytes.
    private func approvedMaxFee(
        for transaction: EthereumTransaction, of order: PaymentOrder, after payment: Payment?
    ) throws -> String? {
        // Another limit would make another request, which no one has approved or rejected.
        let isKnownToApprovers = payment?.request != nil || payment?.reason == Reason.rejected.rawValue
        let earlier = isKnownToApprovers ? payment?.maxFee : nil
        // A payment that waits by itself must outlive its nonce, and prices that rise meanwhile.
        let own = order.goesOn ? transaction.highestFee.times(4).description : nil
        guard let limit = maxFee?.text ?? earlier ?? own else { return nil }
        return try accounts.canBeFlexible(transaction, as: order.account) ? limit : nil
    }

    /// Once it is signed, a payment with an id keeps its nonce. So one that no node would take is refused before.
    private static func require(
        _ balance: Amount, for transaction: EthereumTransaction, from sender: EthereumAddress
    ) throws {
        guard transaction.gas >= Node.gasOfPayment else {
            throw RequestError(.outOfRange, "transaction.gas", "must be at least \(Node.gasOfPayment)")
        }
        let cost = transaction.value + transaction.highestFee
        guard balance < cost else { return }
        // Libraries know this error by its first words.
        throw SignerError(
            .insufficientFunds,
            "insufficient funds: \(sender) has \(balance) wei, and this can cost \(cost) wei with its fee.",
            hint: "fund that address, and ask again with the same id")
    }
}

extension Records {
    /// Notes a transaction before its signature is asked for.
    fileprivate func noteAsking(
        for transaction: EthereumTransaction, of order: PaymentOrder, as earlier: Payment?, from sender: Sender,
        maxFee: String?
    ) throws -> Payment {
        // Another account, or another signer, may have taken the id meanwhile.
        if earlier == nil, let other = try order.identifier.flatMap(payment(named:)) {
            throw SignerError.conflict(with: other, of: try numbered(other.sender))
        }
        var payment =
            try earlier
            ?? Payment(
                number: nextNumber(of: Payment.self), identifier: order.identifier, sender: sender.number,
                effect: order.effect, created: .now, asked: transaction, since: .now)
        payment.wait(for: order)
        payment.asked = transaction
        payment.namesNonce = order.namedNonce != nil
        payment.maxFee = maxFee
        try save(payment)
        return payment
    }
}

extension Payment {
    /// Takes the terms of an order that asks for it, for the first time or again.
    mutating func wait(for order: PaymentOrder) {
        if state != .waiting {
            state = .waiting
            since = .now
        }
        // Another note would put a second request beside the one that waits.
        if request == nil { note = order.note }
        fields = order.fields.bytes
        goesOn = goesOn(with: order.account.caller) || order.goesOn
        caller = order.account.caller
        if let shown = order.shown {
            receiver = shown.receiver
            name = shown.name
            amount = shown.amount
        } else if receiver == nil {
            (receiver, amount) = order.draft.withoutNames
        }
    }

    /// What the enclave is told beside its transaction.
    func labels(isFlexible: Bool) -> Accounts.Labels {
        // Payments without an id share one name, and differ by their bytes. So a retry finds its entry in the inbox,
        // also at another signer. The enclave signs one nonce for each approval.
        let flexible = maxFee.map { FlexibleTerms(identifier: identifier ?? "eth_sendTransaction", maxFee: $0) }
        return Accounts.Labels(identifier: identifier, note: note, flexible: isFlexible ? flexible : nil)
    }
}

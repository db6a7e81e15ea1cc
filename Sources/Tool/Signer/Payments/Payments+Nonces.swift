// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Which nonce a payment gets. All of it runs in the account's turn.

extension Payments {
    /// What has become of the nonce with which an unsigned payment was last asked for.
    enum LastNonce {
        case unused
        /// Another payment holds it, and may still lose it.
        case contested
        /// Another payment was mined with it.
        case spent
        /// By a transaction that the journal does not have, which may be this payment.
        case usedByUnknown
    }

    /// A refusal proves nothing: the gateway may have the signature, and can send it at any time. So a payment moves to
    /// another nonce only when its last one can no longer carry it.
    ///
    /// - Parameters:
    ///   - earlier: the same payment, which was asked for and is not signed.
    ///   - count: the node's, with its pool.
    func nonce(for order: PaymentOrder, after earlier: Payment?, of sender: Sender, count: Int64) async throws -> Int64
    {
        let free = try await journal.read { try $0.firstFreeNonce(of: sender, from: max(sender.nextNonce, count)) }
        guard let earlier else { return order.namedNonce ?? free }
        if order.namedNonce == earlier.nonce, earlier.sender == sender.number { return earlier.nonce }

        switch try await lastNonce(of: earlier, from: sender, count: count) {
        case .spent:
            return order.namedNonce ?? free
        case .unused:
            // A nonce that a client has chosen can be far ahead.
            let isInLine = !earlier.namesNonce || earlier.nonce <= free
            if order.namedNonce == nil, isInLine { return earlier.nonce }
            throw order.identifier == nil ? Self.mayBeMade(earlier) : Self.mustWait(earlier, for: "is not used yet")
        case .contested:
            throw Self.mustWait(earlier, for: "belongs to another payment that is not final yet")
        case .usedByUnknown:
            throw Self.mayBeMade(earlier)
        }
    }

    func lastNonce(of payment: Payment, from sender: Sender, count: Int64) async throws -> LastNonce {
        guard payment.sender == sender.number else { return .usedByUnknown }
        guard let held = try await journal.read({ try $0.held(payment.nonce, of: payment.sender) }) else {
            return max(count, sender.minedCount) > payment.nonce ? .usedByUnknown : .unused
        }
        // A block can be undone, so an id needs a final one.
        let isDecided = payment.identifier == nil ? held.stage != .pending : held.isFinal
        guard isDecided else { return .contested }
        return held.receipt == nil ? .usedByUnknown : .spent
    }

    private static func mustWait(_ payment: Payment, for why: String) -> SignerError {
        SignerError(
            .noncePending,
            "This payment was last asked for with the nonce \(payment.nonce), which \(why). With another nonce, it "
                + "could be made twice.",
            hint: "ask again in a moment; on a chain that makes blocks only on demand, use --confirmations 1")
    }

    static func mayBeMade(_ payment: Payment) -> SignerError {
        SignerError(
            .outcomeUnknown,
            "This payment was asked for before with the nonce \(payment.nonce), and the signer does not know which "
                + "transaction has used it. It may have been made after all, so nothing was sent now.",
            hint: "look at the transaction with that nonce; if it is another, ask again"
                + (payment.identifier == nil ? "" : " with a new id"))
    }
}

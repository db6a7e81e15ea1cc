// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats

/// Names a payment among those of its account. A later payment has a higher key.
typealias PaymentKey = Int64

/// What a client wants to be mined once.
struct Payment<Chain: ChainTypes>: Sendable {
    let key: PaymentKey
    let id: String?
    /// See ``Order/effect``. Empty if the payment was recovered from a log that doesn't show all of its content.
    let effect: [UInt8]
    let created: Moment
    var note: String?
    var summary: PaymentSummary
    /// The caller of the signer that last received it. nil in a journal of version 1, and after a recovery.
    var caller: String?
    /// nil if the journal has only its transactions.
    var transfer: Chain.Transfer?
    /// The fee limit in its flexible approvals; nil if approvals cover the exact bytes.
    var maxFee: String?
    var phase: PaymentPhase
    /// When it began to wait, or to be broadcast.
    var since: Moment
    /// The oldest first.
    var attempts: [Attempt<Chain>] = []
    var repeatMark: RepeatMark?
    /// Whether the node was ever found not to have it. An equal request is warned of that only once.
    var wasDropped = false
    var review = Review()
    /// Whether only a signer with a screening program may request its first signature.
    var needsScreening = false

    /// The ID that a repeated request gets; nil while the payment may still be signed.
    var firstTransaction: TransactionID? {
        attempts.first { $0.isSent && $0.status != .expired || $0.receipt != nil && !$0.isCancellation }?.id
    }

    /// Why its last transaction is not signed.
    var refusal: Refusal? {
        switch phase {
        case .waiting(let refusal, _): refusal
        case .rejected(let refusal): refusal
        case .sending(let sending): sending.replacement
        case .cancelled: nil
        }
    }

    var isKnownToApprovers: Bool { refusal?.request != nil || refusal?.reason == Reason.rejected.rawValue }

    /// Whether another fee limit could put a second request beside one that approvers have.
    var keepsFeeLimit: Bool {
        if isKnownToApprovers { return true }
        // The signer may have stopped before the gateway named the request.
        guard case .waiting = phase else { return false }
        return attempts.isEmpty && review.needsInbox
    }

    /// Whether a signer with this caller requests the signature again by itself. Another caller can have wider rules,
    /// and would pay what the payment's own caller may not.
    func continues(as caller: String) -> Bool {
        guard case .waiting(_, continues: true) = state else { return false }
        return self.caller == nil || self.caller == caller
    }

    /// Whether the engine must keep it in memory.
    var isOpen: Bool {
        if repeatMark != nil || attempts.contains(where: { $0.status.isWatched }) { return true }
        return state.name == .waiting
    }
}

/// What the signer does about a payment. Together with the attempts, it decides the ``PaymentState``.
enum PaymentPhase: Equatable, Sendable {
    /// - Parameter continues: whether the signer requests the signature again by itself.
    case waiting(Refusal?, continues: Bool)
    case rejected(Refusal)
    /// A person cancelled it while the signer had no signature.
    case cancelled(explanation: String)
    case sending(Sending)
}

/// Why a transaction is not signed.
struct Refusal: Equatable, Sendable {
    /// Of a payment whose transactions keep expiring.
    static let expiredReason = "expired"

    var reason: String?
    var explanation: String?
    /// The transaction's entry in the inbox.
    var request: String?
}

/// How the broadcasting of a signed payment is going.
struct Sending: Equatable, Sendable {
    var isStuck = false
    /// Why it is not mined yet, if that is known.
    var problem: String?
    /// Why its last bump or cancellation is not signed.
    var replacement: Refusal?
}

/// A payment in a person's terms.
struct PaymentSummary: Equatable, Sendable {
    static let unnamedCoin = "coins"

    /// nil for a new contract.
    var recipient: String?
    /// The recipient's name in the rules.
    var name: String?
    var amount: String?
    /// Set if the recipient is one of the quorum's wallets. The enclave checks that.
    var toWallet: OwnWallet?
    /// The symbol of the coin that pays the fee, if the rules define one.
    var coin: String?
    /// The name of the list that people approve it with.
    var list: String?

    /// The parts of an amount such as `25 USDC`; nil if it has no symbol from the rules, as over JSON-RPC.
    var money: (quantity: String, symbol: String)? {
        let words = amount?.split(separator: " ") ?? []
        return words.count == 2 && words[1] != Self.unnamedCoin ? (String(words[0]), String(words[1])) : nil
    }
}

/// Why the next request that equals a payment without an id may be a repeat of it.
enum RepeatMark: String, Sendable {
    /// The client has not received the transaction ID yet.
    case undelivered = "untold"
    /// The node dropped the transaction, so the client may think that it is gone.
    case dropped
    /// The client got an error, but an unknown transaction has used the slot since.
    case unknown
}

/// What a client asks the signer to pay.
struct Order<Chain: ChainTypes>: Sendable {
    var id: String?
    let note: String?
    let transfer: Chain.Transfer
    /// Equal for two orders that move the same, whatever their slots and fees are.
    let effect: [UInt8]
    let summary: PaymentSummary
    /// Whether the signer requests the signature again by itself, as for `POST payments`.
    let continues: Bool
    /// What a recovery has found for its ID.
    var recoveredReview: Review?
}

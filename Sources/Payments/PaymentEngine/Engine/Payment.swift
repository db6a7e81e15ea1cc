// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import SignerAPI
package import TextFormats

/// Names a payment among those of its account. A later payment has a higher key.
package typealias PaymentKey = Int64

/// What a client wants to be mined once.
package struct Payment<Chain: ChainTypes>: Sendable {
    package let key: PaymentKey
    package let id: String?
    /// See ``Order/effect``. Empty if the payment was recovered from a log that doesn't show all of its content.
    package internal(set) var effect: [UInt8]
    package let created: Moment
    package var note: String?
    package var summary: PaymentSummary
    /// The caller of the signer that last received it. nil in a journal of version 1, and after a recovery.
    package var caller: String?
    /// nil if the journal has only its transactions.
    package var transfer: Chain.Transfer?
    /// The fee limit in its flexible approvals; nil if approvals cover the exact bytes.
    package var maxFee: String?
    package var phase: PaymentPhase
    /// When it began to wait, or to be broadcast.
    package var since: Moment
    /// The oldest first.
    package var attempts: [Attempt<Chain>] = []
    package var repeatMark: RepeatMark?
    /// Whether the node was ever found not to have it. An equal request is warned of that only once.
    package var wasDropped = false
    package var review = Review()
    /// Whether only a signer with a screening program may request its first signature.
    package var needsScreening = false
    /// Whether the signer has chosen its price, and replaces one that is too low. That is so for `POST payments`.
    package var followsPrices = false

    package init(
        key: PaymentKey, id: String?, effect: [UInt8], created: Moment, note: String? = nil, summary: PaymentSummary,
        caller: String? = nil, transfer: Chain.Transfer? = nil, maxFee: String? = nil, phase: PaymentPhase,
        since: Moment, attempts: [Attempt<Chain>] = [], repeatMark: RepeatMark? = nil, wasDropped: Bool = false,
        review: Review = Review(), needsScreening: Bool = false
    ) {
        self.key = key
        self.id = id
        self.effect = effect
        self.created = created
        self.note = note
        self.summary = summary
        self.caller = caller
        self.transfer = transfer
        self.maxFee = maxFee
        self.phase = phase
        self.since = since
        self.attempts = attempts
        self.repeatMark = repeatMark
        self.wasDropped = wasDropped
        self.review = review
        self.needsScreening = needsScreening
    }

    /// The ID that a repeated request gets; nil while the payment may still be signed.
    package var firstTransaction: TransactionID? {
        attempts.first { $0.isSent && $0.status != .expired || $0.receipt != nil && !$0.isCancellation }?.id
    }

    /// Why its last transaction is not signed.
    package var refusal: Refusal? {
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
    package func continues(as caller: String) -> Bool {
        guard case .waiting(_, continues: true) = state else { return false }
        return self.caller == nil || self.caller == caller
    }

    /// Whether the engine must keep it in memory.
    package var isOpen: Bool {
        if repeatMark != nil || attempts.contains(where: { $0.status.isWatched }) { return true }
        return state.name == .waiting || review.withdrawingSince != nil || review.hasUnloggedStops
    }
}

/// What the signer does about a payment. Together with the attempts, it decides the ``PaymentState``.
package enum PaymentPhase: Equatable, Sendable {
    /// - Parameter continues: whether the signer requests the signature again by itself.
    case waiting(Refusal?, continues: Bool)
    case rejected(Refusal)
    /// A person has cancelled it, and the signer has no transaction to outbid.
    case cancelled(explanation: String)
    case sending(Sending)
}

/// Why a transaction is not signed.
package struct Refusal: Equatable, Sendable {
    package var reason: String?
    package var explanation: String?
    /// The transaction's entry in the inbox.
    package var request: String?
    /// Set if a node has refused it for a known cause.
    package var nodeCause: NodeRejection?

    package init(reason: String? = nil, explanation: String? = nil, request: String? = nil) {
        self.reason = reason
        self.explanation = explanation
        self.request = request
    }
}

/// How the broadcasting of a signed payment is going.
package struct Sending: Equatable, Sendable {
    package var isStuck = false
    /// Why it is not mined yet, if that is known.
    package var problem: String?
    /// Set if a node refuses its transaction for a known cause, or would refuse a raise for lack of funds.
    package var nodeCause: NodeRejection?
    /// Why its last bump or cancellation is not signed.
    package var replacement: Refusal?

    package init(isStuck: Bool = false, problem: String? = nil, replacement: Refusal? = nil) {
        self.isStuck = isStuck
        self.problem = problem
        self.replacement = replacement
    }
}

/// A payment in a person's terms.
package struct PaymentSummary: Equatable, Sendable {
    /// Stands for the symbol of a coin that the rules don't name.
    package static let unnamedCoin = "coins"

    /// nil for a new contract.
    package var recipient: String?
    /// The recipient's name in the rules.
    package var name: String?
    package var amount: String?
    /// Set if the recipient is one of the quorum's wallets. The enclave checks that.
    package var toWallet: OwnWallet?
    /// Set if a sweep pays from a deposit address, which a signer can't find by any of its own wallets.
    package var fromWallet: OwnWallet?
    /// The symbol of the coin that pays the fee, if the rules define one.
    package var coin: String?
    /// The name of the list that people approve it with.
    package var list: String?
    /// What its sender wants to know of the row that it came from, if its ID comes again. The signer doesn't read it.
    package var sourceRow: String?

    package init(
        recipient: String? = nil, name: String? = nil, amount: String? = nil, toWallet: OwnWallet? = nil,
        coin: String? = nil, list: String? = nil
    ) {
        self.recipient = recipient
        self.name = name
        self.amount = amount
        self.toWallet = toWallet
        self.coin = coin
        self.list = list
    }

    /// The parts of an amount such as `25 USDC`; nil if it has no symbol from the rules, as over JSON-RPC.
    package var money: (quantity: String, symbol: String)? {
        let words = amount?.split(separator: " ") ?? []
        return words.count == 2 && words[1] != Self.unnamedCoin ? (String(words[0]), String(words[1])) : nil
    }
}

/// Why the next request that equals a payment without an id may be a repeat of it.
package enum RepeatMark: String, Sendable {
    /// The client has not received the transaction ID yet.
    case undelivered = "untold"
    /// The node dropped the transaction, so the client may think that it is gone.
    case dropped
    /// The client got an error, but an unknown transaction has used the slot since.
    case unknown
}

/// What a client asks the signer to pay.
package struct Order<Chain: ChainTypes>: Sendable {
    package var id: String?
    let note: String?
    package let transfer: Chain.Transfer
    /// Equal for two orders that move the same, whatever their slots and fees are.
    package let effect: [UInt8]
    package let summary: PaymentSummary
    /// Whether the signer requests the signature again by itself, as for `POST payments`.
    package let continues: Bool
    package var review: ReviewTerms

    package init(
        id: String? = nil, note: String?, transfer: Chain.Transfer, effect: [UInt8], summary: PaymentSummary,
        continues: Bool, review: ReviewTerms = ReviewTerms()
    ) {
        self.id = id
        self.note = note
        self.transfer = transfer
        self.effect = effect
        self.summary = summary
        self.continues = continues
        self.review = review
    }
}

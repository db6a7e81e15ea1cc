// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

// One path serves payments that the signer continues, JSON-RPC calls that their client repeats, and payments without
// an ID, each with nonces or with expiry. The questions in this file say where they differ.

/// An order as the engine works on it.
struct ClassifiedOrder<Family: ChainFamily>: Sendable {
    var terms: Order<Family>
    let variant: OrderVariant
    /// Whether it's refused if it equals a recent payment.
    private(set) var mustBeUnique = false

    /// For an order that a client has just sent.
    init(fromClient terms: Order<Family>, _ settings: EngineSettings) {
        self.init(terms, terms.continues ? .handedToSigner : .repeatedByClient)
        mustBeUnique =
            variant.repeatLooksLikeNewPayment && !settings.allowsEqualTransfers
            && Family.isPlainTransfer(terms.transfer)
    }

    /// For the signer's own retry of a waiting payment.
    init(retrying payment: Payment<Family>, _ transfer: Family.Transfer) {
        let terms = Order<Family>(
            id: payment.id, note: payment.note, transfer: transfer, effect: payment.effect, summary: payment.summary,
            continues: true)
        self.init(terms, .retriedBySigner)
    }

    private init(_ terms: Order<Family>, _ continuation: OrderVariant.Continuation) {
        self.terms = terms
        variant = OrderVariant(
            continuation: continuation, hasID: terms.id != nil, namedSlot: Family.slot(namedIn: terms.transfer),
            slots: Family.slots)
    }
}

/// The kind of an order. It's fixed when the order arrives, so it stays the same if the client leaves.
struct OrderVariant: Sendable {
    /// Who continues the payment if it can't be signed now.
    enum Continuation: Sendable {
        /// A client wants the transaction in its response, and otherwise repeats its call, as over JSON-RPC.
        case repeatedByClient
        /// A client leaves the rest to the signer, as with `POST payments`.
        case handedToSigner
        /// The signer takes up such a payment again, and no client waits for the result.
        case retriedBySigner
    }

    fileprivate let continuation: Continuation
    let hasID: Bool
    /// Set if the client numbers its transactions itself.
    let namedSlot: Slot?
    let slots: SlotEnding

    // MARK: Who continues it

    var signerContinues: Bool {
        switch continuation {
        case .repeatedByClient: false
        case .handedToSigner, .retriedBySigner: true
        }
    }

    var isFromClient: Bool {
        switch continuation {
        case .repeatedByClient, .handedToSigner: true
        case .retriedBySigner: false
        }
    }

    var isOwnRetry: Bool { !isFromClient }

    // MARK: How a repeat is recognized

    var signerChoosesSlot: Bool { namedSlot == nil }

    /// Without an ID or a slot, nothing in the order tells a repeat from a second, equal payment.
    var repeatLooksLikeNewPayment: Bool { !hasID && signerChoosesSlot }

    // MARK: Dry runs and attempts

    /// A refused attempt would have to expire before the next one. And only a dry run of the new transaction tells a
    /// high fee from a refusal for good.
    var needsDryRunOfEachTransaction: Bool { slots.refusalDelaysPayment || signerContinues }

    /// Approvals of exact bytes name a nonce, which only an attempt keeps on record.
    func waitsWithoutAttempt(_ draft: Draft<some ChainTypes>) -> Bool {
        slots.refusalDelaysPayment || signerContinues && draft.hasFlexibleApprovals
    }

    /// Whether the job ends once a dry run shows that the payment is still in the inbox. With nonces, a client's repeat
    /// gets the refusal itself, which has more details.
    func acceptsInboxEntryAsResult(for draft: Draft<some ChainTypes>) -> Bool {
        slots.refusalDelaysPayment || isOwnRetry && draft.hasFlexibleApprovals
    }

    /// Most repeats of a refused payment are refused again, and clients must get no events for those. An attempt that
    /// has to expire makes the payment wait in any case.
    var staysRejectedUntilSigned: Bool { !slots.refusalDelaysPayment }

    /// Whether the signer chooses the price, and replaces one that is too low.
    var followsPrices: Bool { signerContinues && slots.allowsReplacements }
}

/// How the slots of a chain family end.
enum SlotEnding: Sendable {
    /// A slot is a nonce, which stays open until some transaction uses it.
    case byUse
    /// A slot is the short lifetime of one transaction.
    case byExpiry

    /// Whether a refused request for a signature must expire before its payment can make another.
    var refusalDelaysPayment: Bool { self == .byExpiry }

    /// Whether a bump or a cancellation can take a transaction's slot.
    var allowsReplacements: Bool { self == .byUse }

    /// Whether the signer builds a new transaction for a sent payment whose slot has ended empty.
    var rebuildsSentPayments: Bool { self == .byExpiry }

    /// Whether a transaction that the journal doesn't know can take a slot.
    var canBeTakenByOthers: Bool { self == .byUse }

    /// A development node with nonces does that.
    var mayMineAtOnce: Bool { self == .byUse }

    /// How long a quote can be used, while its transaction's time runs out; nil if it has no limit.
    var quoteLifetime: Duration? {
        switch self {
        case .byUse: nil
        case .byExpiry: .seconds(10)
        }
    }

    /// Whether a quote that is fetched now is still good when the last of so many jobs has its turn.
    func quoteLasts(forJobs count: Int) -> Bool { quoteLifetime == nil || count <= EngineSettings.mostOverlapping }

    func lifetime(ofAttemptAt now: Moment) -> AttemptLifetime {
        switch self {
        case .byUse: .untilSlotIsUsed
        case .byExpiry: .expires(requested: now)
        }
    }
}

extension ChainFamily {
    static var slots: SlotEnding { transactionsExpire ? .byExpiry : .byUse }
}

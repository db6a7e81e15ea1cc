// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SignerAPI
package import TextFormats

/// The forms in which a family of chains describes its payments.
package protocol ChainTypes: Sendable {
    /// What a client wants to pay, before it has a slot and a fee.
    associatedtype Transfer: Sendable
    /// A transaction that is ready to be signed.
    associatedtype Transaction: Equatable, Sendable
}

/// All that the engine needs to know about a family of chains, for one account. Like the engine, it does no I/O: it
/// says what to ask a node, and reads the response.
package protocol ChainFamily: ChainTypes {
    /// What the journal keeps of the account.
    associatedtype Stored: Equatable, Sendable
    associatedtype QuoteRequest: Sendable
    /// What a node says about fees and about the account, for one transaction.
    associatedtype Quote: Sendable
    associatedtype SurveyRequest: Sendable
    /// What a node says about the open slots.
    associatedtype Survey: Sendable

    /// True if transactions expire, and false if they conflict by a nonce. ``SlotEnding`` says what follows from that.
    static var transactionsExpire: Bool { get }
    /// The longest pause between two surveys while mined transactions become final.
    static var finalityPause: Duration { get }

    var stored: Stored { get }
    /// Such as "0x… on chain 1".
    var accountDescription: String { get }

    // MARK: Building an attempt

    /// The slot, if the client has chosen it.
    static func slot(namedIn transfer: Transfer) -> Slot?
    /// nil if the ID depends on the signature.
    static func id(ofUnsigned transaction: Transaction) -> TransactionID?
    /// Whether it only cancels another transaction.
    func isCancellation(_ transfer: Transfer) -> Bool
    /// Whether it pays the coin, or calls a token's `transfer`.
    static func isPlainTransfer(_ transfer: Transfer) -> Bool
    /// - Parameter goal: nil to ask only about the account.
    mutating func quoteRequest(for goal: Goal<Self>?, in book: Book<Self>, at now: Moment) -> QuoteRequest
    /// - Returns: what the quote reveals about open slots.
    mutating func record(quote: Quote, in book: Book<Self>) -> [Finding]
    /// - Returns: nil if no new transaction would help.
    mutating func build(
        _ goal: Goal<Self>, from quote: Quote, in book: Book<Self>, at now: Moment
    ) throws(SignerError) -> Draft<Self>?

    // MARK: Classifying the node's reply

    /// - Parameter isNewPayment: whether this is the first broadcast in a slot that the signer has chosen.
    mutating func classify(_ reply: BroadcastReply, in slot: Slot, isNewPayment: Bool) -> Delivery

    // MARK: Finding outcomes, and proving attempts dead

    /// What to ask a node about the open slots.
    func surveyRequest(in book: Book<Self>, at now: Moment) -> SurveyRequest
    /// Interprets the node's response to that request.
    mutating func record(_ survey: Survey, in book: Book<Self>, at now: Moment) -> SurveyResult
    /// Whether the last survey shows that a transaction in this slot can still be mined on the right chain.
    func mayBroadcast(in slot: Slot) -> Bool
    /// Why the transaction in a slot is not mined, if the chain shows a cause.
    func obstacle(before slot: Slot, in book: Book<Self>) -> String?

    // MARK: Comparing the journal with the chain

    /// Throws if the journal doesn't fit the chain well enough for a payment.
    func requireMatchingChain(forID hasID: Bool) throws(SignerError)
    /// For people; nil if the journal or the audit log explains every lower slot.
    func unexplainedSlot(below count: Int64, in book: Book<Self>) -> String?
    /// Whether the payment may be signed again although the journal may not know every ID that was paid.
    func precedesUnknownTransactions(_ payment: Payment<Self>, in book: Book<Self>) -> Bool
    /// Throws unless the quote shows that no transaction has taken the slot, so far.
    func requireUnused(_ slot: Slot, by quote: Quote, in book: Book<Self>) throws(SignerError)
    /// Takes note that the book has new attempts from the audit log, and of the slots that the log accounts for.
    mutating func record(loggedSlots: Set<Slot>, in book: Book<Self>, at now: Moment)
    /// The slot of an attempt from the audit log, which has one only if transactions don't expire.
    mutating func slot(forLogged attempt: Attempt<Self>, at now: Moment) -> Slot

    /// Accepts the transactions that nothing explains, on an operator's word.
    mutating func confirm(
        lacking: LackingTransactions?, by quote: Quote, in book: Book<Self>
    ) throws(SignerError) -> ConfirmationResult
}

/// The transaction that the engine wants.
package enum Goal<Chain: ChainTypes>: Sendable {
    /// - Parameters:
    ///   - earlier: the same payment, if it was requested before.
    ///   - age: how long the client's call has lasted.
    case pay(Order<Chain>, earlier: Payment<Chain>?, age: Duration)
    /// A client's own bump or cancellation of a sent payment.
    case replace(Order<Chain>, Payment<Chain>)
    case bump(Payment<Chain>, Slot)
    /// Without `--bump`: a new price, but only if the node won't mine the present one.
    ///
    /// - Parameter isRefused: whether the node has refused it as too low.
    case reprice(Payment<Chain>, Slot, isRefused: Bool)
    /// - Parameter isPooled: whether the node has accepted the transaction that is to be cancelled.
    case cancel(Payment<Chain>, Slot, isPooled: Bool)
}

/// A transaction that a family has built.
package struct Draft<Chain: ChainTypes>: Sendable {
    let slot: Slot
    var transaction: Chain.Transaction
    let isCancellation: Bool
    /// The fee limit for flexible approvals; nil if approvals must cover the exact bytes.
    var maxFee: String?
    /// Ever cheaper transactions, in case the rules refuse this fee.
    var fallbacks: [Chain.Transaction] = []
    /// How many dearer transactions the rules have refused.
    var refusedFees = 0
    /// Whether its price is so near its limit that it must not be signed yet. It can still go to approvers.
    var lacksRoomToRise = false

    var hasFlexibleApprovals: Bool { maxFee != nil }

    /// nil if it has no fallback.
    var cheaper: Draft? {
        guard !fallbacks.isEmpty else { return nil }
        var draft = self
        draft.transaction = draft.fallbacks.removeFirst()
        draft.refusedFees += 1
        return draft
    }
}

/// News about a slot.
package struct Finding: Equatable, Sendable {
    let slot: Slot
    let status: SlotStatus
}

/// What the engine learns from a survey.
package struct SurveyResult: Sendable {
    var findings: [Finding] = []
    /// The newest block; nil unless the survey has checked the mined transactions against it.
    var head: Int64?
    /// Whether it left out slots to bound its work.
    var isPartial = false
    /// Whether a proof of absence continues, possibly after a pause.
    var hasUnfinishedProof = false
    var failure: SignerError?
}

/// What happened when signed bytes were sent to a node.
package struct BroadcastReply: Sendable {
    /// nil if the node accepted them.
    package var error: SignerError?
    /// Whether the node was seen to have the transaction, whatever it replied.
    package var nodeHasIt = false
    /// Whether the node had dropped the transaction before.
    var wasDropped = false
    /// Whether an earlier node may have accepted them.
    package var mayHaveSpread = false

    package init(
        error: SignerError? = nil, nodeHasIt: Bool = false, wasDropped: Bool = false, mayHaveSpread: Bool = false
    ) {
        self.error = error
        self.nodeHasIt = nodeHasIt
        self.wasDropped = wasDropped
        self.mayHaveSpread = mayHaveSpread
    }
}

/// The meaning of a ``BroadcastReply``.
package enum Delivery: Sendable {
    case accepted
    case alreadyKnown
    /// A mined transaction has the slot. That can be this one.
    case slotUsed(SignerError)
    /// The pool has no room now, which passes by itself.
    case poolFull(SignerError)
    /// The node has certainly refused it.
    case refused(SignerError, higherFeeHelps: Bool)
    /// The node may have it, or may have passed it on.
    case unclear(SignerError)
}

/// What a confirmation has changed.
package struct ConfirmationResult: Sendable {
    /// The discrepancy that has ended; nil if there was none.
    var ended: String?
    /// Whether payments that wait may have been paid or cancelled without this journal.
    var stopsWaitingPayments = false
    var findings: [Finding] = []
}

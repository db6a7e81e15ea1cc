// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import SignerAPI
import TextFormats

/// Names a client's request until the engine has replied to it.
package typealias CallID = Int

/// Everything that can happen to an account.
package enum Event<Family: ChainFamily>: Sendable {
    case request(CallID, EngineRequest<Family>)
    /// The client has gone without its response.
    case clientLeft(CallID)
    /// The client has its response, for a reply with `awaitsDelivery`.
    case delivered(CallID)
    /// A quote that is fetched before its job exists has a number of its own.
    case quoted(job: Int, Result<Family.Quote, SignerError>)
    case screened(job: Int, ScreeningVerdict)
    /// The doubt about the recipient; nil if there is none.
    case recipientJudged(Result<String?, SignerError>)
    case dryRunEnded(Result<DryRun, SignerError>)
    case logRead(LogReport)
    /// With the next position, if the gateway gives one.
    case stopsLogged(Result<String?, SignerError>)
    /// The rejections and the position are those that the gateway has reported with the signature.
    case signed(Result<SignedBytes, SignerError>, rejections: Rejections = Rejections(), position: String? = nil)
    /// Several can be under way, so it names its transaction.
    case broadcastEnded(TransactionID, BroadcastReply)
    case rebroadcastEnded(BroadcastReply)
    case surveyed(Family.Survey)
    /// nil if the gateway could not tell.
    case freezeChecked(isFrozen: Bool?)
    /// By request, without those that still wait; nil if the gateway could not tell.
    case inboxChecked([String: InboxHint]?)
    /// nil if the gateway has not confirmed it.
    case withdrawalEnded(ids: [String]?)
    /// A command wants these payments, although it doesn't request them again.
    case given(ids: Set<String>)
    /// From now on, the engine also works on payments that no client has just requested.
    case started
    /// Time has passed.
    case tick
}

/// What a client wants. A payment in it is the journal's present row, because the engine forgets those that have ended.
package enum EngineRequest<Family: ChainFamily>: Sendable {
    /// - Parameter earlier: the payment with its id. Without an id, the equal one that is final in the slot it names,
    ///   or if it names none, the last equal one that is paid and final.
    case pay(Order<Family>, earlier: Payment<Family>?, Retry)
    case cancel(Payment<Family>)
    /// Replies after one try to log the stops. The payments then say how they stand.
    case stop([Payment<Family>], StopWish)
    /// Fails unless the audit log gets these stops of IDs without a payment.
    case logWithoutPayment([PaymentStop], [LoggedDecision<Family>])
    case takeDecisions([LoggedDecision<Family>])
    /// Fails with the error that a new id would get.
    case check
    /// Fails if the chain has a transaction that neither the journal nor the audit log explains.
    case compareWithChain
    /// Fails at once, without a job, unless the journal or the audit log explains so many used slots.
    case explain(usedCount: Int64)
    /// An operator vouches for the transactions that nothing explains.
    case confirm(LackingTransactions?)
    case recover([RecoveredPayment<Family>], loggedSlots: Set<Slot>)
    /// Follows imported attempts that were left unchecked.
    case lookUp([Payment<Family>])
    /// The end of a reading that the engine hasn't asked for.
    case take(LogReport)
    /// Replies after the next survey.
    case survey

    /// Where a request stands among those of one client call.
    package struct Retry: Sendable {
        /// How long the call has lasted.
        var age = Duration.zero
        /// Whether the call has already been told that approvals are missing.
        var awaitsApprovals = false
        /// The rows that the client sends next. If there are any, its reply doesn't wait for the broadcast.
        var following: [Order<Family>] = []

        package init(age: Duration = .zero, awaitsApprovals: Bool = false, following: [Order<Family>] = []) {
            self.age = age
            self.awaitsApprovals = awaitsApprovals
            self.following = following
        }
    }
}

/// The I/O that the engine wants done. Each action but a reply and a notice ends with one event.
package enum EngineAction<Family: ChainFamily>: Sendable {
    /// - Parameter awaitsDelivery: whether the engine needs `delivered` or `clientLeft` afterwards.
    case reply(CallID, Result<Reply, SignerError>, awaitsDelivery: Bool)
    /// - Parameters:
    ///   - order: set for a payment in people's terms, which the chain must confirm.
    ///   - wasAccepted: whether it was accepted earlier, under rules that may have changed since.
    case quote(job: Int, Family.QuoteRequest, order: Order<Family>?, wasAccepted: Bool)
    case screen(job: Int, Order<Family>)
    case judgeRecipient(RecipientQuestion)
    case dryRun(SignatureOrder<Family>)
    case sign(SignatureOrder<Family>)
    case readLog(LogDemand)
    case logStops([PaymentStop], positions: [String])
    case broadcast(Broadcast<Family>)
    case rebroadcast(Broadcast<Family>)
    case survey(Family.SurveyRequest)
    case checkFreeze
    case checkInbox(requests: [String])
    case withdraw(ids: [String])
    case notify(Notice)
}

/// The successful end of a request.
package enum Reply: Equatable, Sendable {
    /// The payment is signed.
    case transaction(TransactionID)
    /// The journal shows the result.
    case recorded
    /// The payment's entry in the inbox is unchanged.
    case stillAwaitsApprovals
    /// - Parameter ended: the discrepancy that has ended; nil if there was none.
    case confirmed(ended: String?)
    /// - Parameter isUpToDate: whether another survey would find nothing new.
    case surveyed(isUpToDate: Bool)
}

/// What operators should read in the log, apart from changes of state.
package enum Notice: Equatable, Sendable {
    case replacementSigned(id: String?, Slot, TransactionID, isCancellation: Bool)
    /// - Parameter outstanding: the signed transactions that can still be mined.
    case frozen(outstanding: [TransactionID])
    case unfrozen
    case surveyFailed(String)
}

/// A transaction, with what the enclave is told beside it.
package struct SignatureOrder<Chain: ChainTypes>: Sendable {
    /// The enclave's limit.
    package static var mostNoteBytes: Int { 256 }

    package let slot: Slot
    package let transaction: Chain.Transaction
    package let id: String?
    package let note: String?
    /// Makes the approvals flexible.
    package let maxFee: String?
    package var toWallet: OwnWallet?
    package var requiresApprovals = false
    /// Makes a dry run enter the inbox if it needs approvals.
    package var opensRequest = false
    /// Set only if the request can enter the inbox as a row of that list.
    package var list: String?
    /// How far the journal has read the audit log; nil if the gateway isn't told.
    package var positions: [String]?
}

/// What the enclave would do with a transaction, by the gateway's word.
package struct DryRun: Sendable {
    /// What the enclave would do with a real request.
    package enum Verdict: Sendable {
        case wouldSign
        /// - Parameter entry: nil if the inbox has no open entry for it.
        case needsApprovals(entry: Refusal?)
        case refused(SignerError)
    }

    package let verdict: Verdict
    /// The inbox's requests with the same payment ID; nil if the gateway doesn't report them.
    var requests: [PaymentRequest]?
    /// The name of the rule that would decide.
    package var rule: String?
    /// Explains an open entry.
    var status: ApprovalStatus?
    /// Set if nothing else keeps a rule from permitting it.
    var passingCondition: PassingCondition?
    var listRejection: ListRejection?
    /// Whether the gateway would withhold a signature without approvals, because of a stop.
    package var isStopped = false
    /// For the request that follows, if the dry run has named a position.
    package var position: String?

    package init(
        verdict: Verdict, requests: [PaymentRequest]? = nil, rule: String? = nil, status: ApprovalStatus? = nil,
        passingCondition: PassingCondition? = nil, listRejection: ListRejection? = nil
    ) {
        self.verdict = verdict
        self.requests = requests
        self.rule = rule
        self.status = status
        self.passingCondition = passingCondition
        self.listRejection = listRejection
    }

    var rejections: Rejections { Rejections(among: requests ?? [], ofList: listRejection) }
}

/// A signed transaction.
package struct SignedBytes: Equatable, Sendable {
    package let id: TransactionID
    /// As a node takes them.
    package let bytes: [UInt8]

    package init(id: TransactionID, bytes: [UInt8]) {
        self.id = id
        self.bytes = bytes
    }
}

/// Signed bytes on their way to a node.
package struct Broadcast<Chain: ChainTypes>: Sendable {
    /// What to ask the node besides sending.
    package enum Mode: Sendable {
        /// If the node doesn't accept them, ask whether it has them all the same.
        case first
        case again
        /// Also find out whether the node had dropped them.
        case detectingDrop
        /// The same, but send nothing if the node has them.
        case onlyIfDropped
    }

    package let signed: SignedBytes
    package let transaction: Chain.Transaction?
    package let mode: Mode
}

/// What the journal keeps of an account.
package struct AccountState<Stored: Equatable & Sendable>: Equatable, Sendable {
    /// The newest block at the last survey.
    package var head: Int64 = 0
    /// Whether the journal may have gone back, and no reading of the audit log has settled that.
    package var isRestored = false
    package var family: Stored

    package init(head: Int64 = 0, isRestored: Bool = false, family: Stored) {
        self.head = head
        self.isRestored = isRestored
        self.family = family
    }
}

/// The result of one event. The shell must commit the changes before it performs any of the actions.
package struct Step<Family: ChainFamily>: Sendable {
    /// nil if it is unchanged.
    package let account: AccountState<Family.Stored>?
    package let payments: [Book<Family>.Change]
    package let rejectedLists: [RejectedList]
    package let actions: [EngineAction<Family>]

    package var hasChanges: Bool { account != nil || !payments.isEmpty || !rejectedLists.isEmpty }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeCache
import SignerAPI
import TextFormats

/// One piece of work that may lead to a signature. Its stage changes only by the transitions at the end of this file.
struct Job<Family: ChainFamily>: Sendable {
    enum Task: Sendable {
        case pay(ClassifiedOrder<Family>, EngineRequest<Family>.Retry)
        case correct(ClassifiedOrder<Family>, EngineRequest<Family>.Retry)
        case bump(PaymentKey, Slot)
        case cancel(PaymentKey)
        /// - Parameter then: its reply, once the audit log has all stops.
        case logStops(then: Result<Reply, SignerError>)
        case check
        case compareWithChain
        case confirm(LackingTransactions?)
    }

    /// What the job waits for.
    enum Stage: Sendable {
        /// For nothing but its turn.
        case ready(Progress)
        /// For the broadcaster, which finds out whether the node has dropped an equal payment.
        case detectingDrops
        case quoting(then: Progress)
        case judgingRecipient(Draft<Family>, Route)
        case dryRun(Question)
        case loggingStops([PaymentStop])
        case signing(Signing)
        /// The gateway has refused the request until the audit log is read.
        case readingLog(Signing, since: Moment)
        /// The same for stops, and for the dry run of a new transaction. Neither leaves an attempt.
        case readingLogForDraft(since: Moment)
        case broadcasting(Signing, SignedBytes)
    }

    /// How far the job has come, in the order of these cases.
    enum Progress: Sendable {
        case new
        case checkedForDrops
        /// - Parameter clearance: nil if the next transaction needs a dry run of its own.
        case needsQuote(Clearance?)
        case quoted(Family.Quote, Clearance?)
        /// The transaction still needs a dry run.
        case drafted(Draft<Family>)
        case cleared(Draft<Family>, Route)

        /// For a job that lets others go first, because they can take its slot.
        fileprivate var withoutDraft: Progress {
            switch self {
            case .new, .checkedForDrops, .needsQuote: self
            case .quoted(_, let clearance): .needsQuote(clearance)
            case .drafted: .needsQuote(nil)
            case .cleared(let draft, let route): .needsQuote(Clearance(route: route, refusedFees: draft.refusedFees))
            }
        }
    }

    /// Where a transaction goes after its dry run.
    enum Route: Sendable {
        case toSignature
        case toInbox
    }

    /// What a dry run has shown. It also holds for the payment's next transaction.
    struct Clearance: Sendable {
        let route: Route
        var refusedFees = 0
    }

    /// What a dry run is to show.
    enum Question: Sendable {
        /// Whether the gateway's outage has ended.
        case outage
        /// What has become of the payment's last request.
        case lastRequest(PaymentKey)
        /// What the rules and people make of a new transaction.
        case draft(Draft<Family>, OrderVariant)
        /// Under which ID the payment enters the inbox.
        case opening(Signing)
        /// Whether the payment's flexible approvals cover this replacement.
        case replacement(Signing)
        /// Whether a higher price would be signed without asking people.
        case newPrice(Signing)
    }

    enum PendingQuote: Sendable {
        case missing
        case requested
        case received(Result<Family.Quote, SignerError>, at: Moment)
    }

    /// A draft on its way to the chain.
    struct Signing: Sendable {
        let key: PaymentKey
        var draft: Draft<Family>
        /// The phase to return to if the node refuses the first transaction; nil for a replacement.
        let phaseBefore: PaymentPhase?
        /// Whether the signer has sent these very bytes before.
        var isRepeat = false
        /// When a first signature was requested; nil for a replacement.
        var requested: Moment?
    }

    let number: Int
    private(set) var task: Task
    /// Where its reply goes; nil if the engine has started the job by itself.
    let call: CallID?
    /// What has woken its payment.
    let hint: InboxHint?
    private(set) var stage = Stage.ready(.new)
    /// It can be fetched while earlier jobs run.
    private(set) var quote = PendingQuote.missing
    /// Set if that quote was requested before the job needed it.
    private(set) var earlyQuoteNumber: Int?
    /// The earlier or new payment of an order.
    var key: PaymentKey?
    var hasClientLeft = false
    var readingCount = 0
    /// The engine's count of imports when the job's last reading began.
    var importCount: Int?
    /// The same when its payment's transaction was built.
    var importCountOfDraft: Int?
    var screening: (verdict: ScreeningVerdict, time: Moment)?
    var isRecipientJudged = false
    /// Those that it must still log, and that no payment has.
    var stopsWithoutPayment: [PaymentStop] = []
    /// Whether a gateway has admitted one of those.
    var hasLoggedStops = false

    init(number: Int, task: Task, call: CallID?, hint: InboxHint?) {
        self.number = number
        self.task = task
        self.call = call
        self.hint = hint
    }

    var order: ClassifiedOrder<Family>? { if case .pay(let order, _) = task { order } else { nil } }

    /// Whether no client has asked for it.
    var isEnginesOwn: Bool {
        switch task {
        case .pay(let order, _): order.variant.isOwnRetry
        case .bump: true
        case .cancel, .logStops: call == nil
        case .correct, .check, .compareWithChain, .confirm: false
        }
    }

    /// Whether it has an order, and the signer continues that.
    var isContinuedBySigner: Bool { order?.variant.signerContinues == true }

    /// Whether it may run beside earlier broadcasts, and ends before its own. Any other job can replace or withdraw a
    /// transaction, or has a client that relies on the order of its nonces.
    var overlapsBroadcasts: Bool {
        guard case .pay(let order, _) = task else { return false }
        return order.variant.hasID && order.variant.signerChoosesSlot
    }

    /// Whether its client has more rows to send.
    var isFollowed: Bool { if case .pay(_, let retry) = task { !retry.following.isEmpty } else { false } }

    var hasAskedNode: Bool { if case .missing = quote { false } else { true } }

    /// The transaction that it's working on.
    var draft: Draft<Family>? {
        switch stage {
        case .ready(.drafted(let draft)), .ready(.cleared(let draft, _)), .dryRun(.draft(let draft, _)),
            .judgingRecipient(let draft, _):
            draft
        case .dryRun(.opening(let signing)), .dryRun(.replacement(let signing)), .dryRun(.newPrice(let signing)),
            .signing(let signing),
            .readingLog(let signing, _), .broadcasting(let signing, _):
            signing.draft
        case .ready, .detectingDrops, .quoting, .dryRun(.outage), .dryRun(.lastRequest), .readingLogForDraft,
            .loggingStops:
            nil
        }
    }

    /// A quote can wait behind other jobs or for the gateway, while its transaction's time runs out.
    func hasOldQuote(at now: Moment) -> Bool {
        guard let lifetime = Family.slots.quoteLifetime, case .received(.success, let time) = quote else {
            return false
        }
        return now.hasReached(time.adding(lifetime))
    }

    func concerns(_ payment: Payment<Family>) -> Bool {
        switch task {
        case .pay(let order, _), .correct(let order, _):
            key == payment.key || order.variant.hasID && order.terms.id == payment.id
                || order.mustBeUnique && order.terms.effect == payment.effect
        case .bump(let key, _), .cancel(let key): key == payment.key
        case .logStops, .check, .compareWithChain, .confirm: false
        }
    }

    mutating func add(doubt: String) { changeOrder { $0.review.doubt = doubt } }

    /// - Returns: whether its order is in one of these lists.
    mutating func hold(ifInList isHeld: (String) -> Bool) -> Bool {
        var isInList = false
        changeOrder { order in
            guard let list = order.summary.list, isHeld(list) else { return }
            isInList = true
            order.review.requiresApprovals = true
        }
        return isInList
    }

    /// - Parameter reviews: what the audit log has shown, by ID.
    /// - Returns: whether that is news for its order.
    mutating func receive(_ reviews: [String: Review]) -> Bool {
        var isNews = false
        changeOrder { order in
            guard let id = order.id, let review = reviews[PaymentID(id).text] else { return }
            isNews = order.review.recovered != review
            order.review.recovered = review
        }
        return isNews
    }

    private mutating func changeOrder(_ change: (inout Order<Family>) -> Void) {
        switch task {
        case .pay(var order, let retry):
            change(&order.terms)
            task = .pay(order, retry)
        case .correct(var order, let retry):
            change(&order.terms)
            task = .correct(order, retry)
        case .bump, .cancel, .logStops, .check, .compareWithChain, .confirm: break
        }
    }
}

// MARK: - Transitions

// In the order in which a payment takes them. Each `await…` ends with one event, and the others make the job ready for
// its next step.

extension Job {
    mutating func awaitLogging(of stops: [PaymentStop]) { stage = .loggingStops(stops) }

    /// Ends the part of a correction that is its own.
    mutating func proceedToPayment() {
        if case .correct(let order, let retry) = task { task = .pay(order, retry) }
        startOver()
    }

    mutating func awaitDropDetection() { stage = .detectingDrops }

    /// Does nothing unless the job waits for that.
    mutating func endDropDetection() {
        if case .detectingDrops = stage { stage = .ready(.checkedForDrops) }
    }

    /// - Parameter clearance: nil if the next transaction needs a dry run of its own.
    mutating func proceedToQuote(with clearance: Clearance?) { stage = .ready(.needsQuote(clearance)) }

    /// Also for a job whose turn hasn't come, so its stage stays.
    mutating func markQuoteAsRequested() { quote = .requested }

    /// In place of a request of its own.
    mutating func adopt(_ early: Lookahead<Family>.EarlyQuote) {
        earlyQuoteNumber = early.number
        if let received = early.received { quote = .received(.success(received.quote), at: received.time) }
    }

    /// Once the quote has arrived, the job repeats its step.
    mutating func awaitQuote() {
        if case .ready(let progress) = stage { stage = .quoting(then: progress) }
    }

    mutating func receive(_ result: Result<Family.Quote, SignerError>, at now: Moment) {
        quote = .received(result, at: now)
        if case .quoting(let progress) = stage { stage = .ready(progress) }
    }

    mutating func discardOldQuote(at now: Moment) {
        if hasOldQuote(at: now) { discardQuote() }
    }

    mutating func discardQuote() {
        quote = .missing
        earlyQuoteNumber = nil
    }

    mutating func proceedToBuild(from quote: Family.Quote, with clearance: Clearance?) {
        stage = .ready(.quoted(quote, clearance))
    }

    mutating func proceedToDryRun(of draft: Draft<Family>) { stage = .ready(.drafted(draft)) }

    mutating func awaitDryRun(asking question: Question) { stage = .dryRun(question) }

    /// For a dry run of the payment's last request whose verdict no longer applies.
    mutating func checkLastRequestAgain() { stage = .ready(.checkedForDrops) }

    mutating func clear(_ draft: Draft<Family>, _ route: Route) { stage = .ready(.cleared(draft, route)) }

    mutating func awaitJudgement(of draft: Draft<Family>, _ route: Route) { stage = .judgingRecipient(draft, route) }

    mutating func awaitSignature(_ signing: Signing) { stage = .signing(signing) }

    /// - Parameter signing: nil after a dry run.
    mutating func awaitLog(before signing: Signing?, at now: Moment) {
        stage = signing.map { .readingLog($0, since: now) } ?? .readingLogForDraft(since: now)
    }

    mutating func awaitBroadcast(of signed: SignedBytes, _ signing: Signing) { stage = .broadcasting(signing, signed) }

    /// For a ready job whose slot others may take before its next step. It keeps what its dry run has shown.
    mutating func discardDraft() {
        if case .ready(let progress) = stage { stage = .ready(progress.withoutDraft) }
    }

    /// For a job whose payment may be paid already, or whose slot may be taken.
    mutating func startOver() {
        discardQuote()
        isRecipientJudged = false
        stage = .ready(.new)
    }
}

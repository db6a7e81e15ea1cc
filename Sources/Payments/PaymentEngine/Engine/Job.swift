// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import SignerAPI
import TextFormats

/// One piece of work that may lead to a signature.
struct Job<Family: ChainFamily>: Sendable {
    enum Task: Sendable {
        case pay(Order<Family>, EngineRequest<Family>.Retry)
        case bump(PaymentKey, Slot)
        case cancel(PaymentKey)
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
        case dryRun(Question)
        case signing(Signing)
        /// The gateway has refused the request until the audit log is read.
        case readingLog(Signing, since: Moment)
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
        var withoutDraft: Progress {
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
        case draft(Draft<Family>)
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
    let task: Task
    /// nil if the engine has started the job by itself.
    let call: CallID?
    /// What has woken its payment.
    let hint: InboxHint?
    var stage = Stage.ready(.new)
    /// It can be fetched while earlier jobs run.
    var quote = PendingQuote.missing
    /// The earlier or new payment of an order.
    var key: PaymentKey?
    var hasClientLeft = false
    var readingCount = 0
    /// The engine's count of imports when the job's last reading began.
    var importCount: Int?
    var screening: (verdict: ScreeningVerdict, time: Moment)?

    var order: Order<Family>? { if case .pay(let order, _) = task { order } else { nil } }

    var hasAskedNode: Bool { if case .missing = quote { false } else { true } }

    /// The transaction that it's working on.
    var draft: Draft<Family>? {
        switch stage {
        case .ready(.drafted(let draft)), .ready(.cleared(let draft, _)), .dryRun(.draft(let draft)): draft
        case .dryRun(.opening(let signing)), .dryRun(.replacement(let signing)), .dryRun(.newPrice(let signing)),
            .signing(let signing),
            .readingLog(let signing, _), .broadcasting(let signing, _):
            signing.draft
        case .ready, .detectingDrops, .quoting, .dryRun(.outage), .dryRun(.lastRequest): nil
        }
    }

    /// A quote can wait behind other jobs or for the gateway, while its transaction's time runs out.
    func hasOldQuote(at now: Moment) -> Bool {
        guard Family.transactionsExpire, case .received(.success, let time) = quote else { return false }
        return now.hasReached(time.adding(.seconds(10)))
    }

    func concerns(_ payment: Payment<Family>) -> Bool {
        switch task {
        case .pay(let order, _): key == payment.key || order.id != nil && order.id == payment.id
        case .bump(let key, _), .cancel(let key): key == payment.key
        case .check, .compareWithChain, .confirm: false
        }
    }
}

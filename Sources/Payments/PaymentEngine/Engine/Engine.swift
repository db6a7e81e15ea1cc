// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeCache
import SignerAPI
package import TextFormats

/// The settings that decide what the engine does.
package struct EngineSettings: Sendable {
    /// For so long after its signature, a paid transfer makes the signer refuse an equal one without an ID.
    package static let periodOfEqualTransfers = Duration.seconds(24 * 3600)
    /// The most quotes that are fetched ahead, and the most first broadcasts that are under way.
    package static let mostOverlapping = 8

    /// The name under which the signer calls the enclave.
    var caller = ""
    var requiresID = false
    /// Whether a transfer without an ID or a slot may equal a recent one.
    package var allowsEqualTransfers = false
    /// Whether the fee of a transaction that is not mined is raised, even if its price seems high enough.
    var bumps = false
    package var resendAfter = Duration.seconds(10)
    package var bumpAfter = Duration.seconds(60)
    package var stuckAfter = Duration.seconds(600)
    /// How far the signer signs ahead of the chain. Besu's pool takes 200 transactions from one sender.
    var mostUnmined = 128
    /// Whether a screening program must allow each payment.
    var screens = false
    /// If false, it signs only the payments that it's given. It leaves the others waiting, and follows those that
    /// are signed.
    package var continuesAllPayments = true
    /// Whether the address is exempt from the audit log. It then signs only sweeps into the quorum's own wallets,
    /// names no position, and takes its nonce from the chain.
    package var isDepositAddress = false
    /// Whether such an address names its position all the same, because a repeated sweep could move uncredited money.
    package var isWatched = false
    /// Whether each recipient is judged before its first signature.
    package var judgesRecipients = false

    /// Lists leave the rest to single payments.
    var mostUnminedForLists: Int { mostUnmined - mostUnmined / 8 }

    package init(
        caller: String = "", requiresID: Bool = false, bumps: Bool = false, resendAfter: Duration = .seconds(10),
        bumpAfter: Duration = .seconds(60), stuckAfter: Duration = .seconds(600), mostUnmined: Int = 128,
        screens: Bool = false
    ) {
        self.caller = caller
        self.requiresID = requiresID
        self.bumps = bumps
        self.resendAfter = resendAfter
        self.bumpAfter = bumpAfter
        self.stuckAfter = stuckAfter
        self.mostUnmined = mostUnmined
        self.screens = screens
    }
}

/// Pays from one account. It is a pure state machine: each event gives changes for the journal, and actions.
///
/// Everything that leads to a signature is a ``Job``, and jobs run one at a time in their order. Beside them, surveys
/// follow the chain, and the ``Broadcaster`` sends again what is not mined. `AtMostOnce.swift` has the safety argument.
/// A job's calls to a node can overlap other jobs: see ``Lookahead`` and ``FirstBroadcasts``.
package struct Engine<Family: ChainFamily>: Sendable {
    let settings: EngineSettings
    package var family: Family
    var book: Book<Family>
    package var head: Int64
    var standing: LogStanding
    /// The first is the active one.
    var jobs: [Job<Family>] = []
    /// Those that wait for the screening program, by their numbers.
    var jobsInScreening: [Int: Job<Family>] = [:]
    var schedule = Schedule()
    var lookahead = Lookahead<Family>()
    var firstBroadcasts = FirstBroadcasts()
    var broadcaster = Broadcaster()
    var watch: Watch
    var withdrawals = InboxWatch()
    /// When the engine next logs stops by itself.
    var stopWatch = InboxWatch()
    /// The cancellations that a gateway has recorded while the audit log couldn't be read.
    var unconfirmedStops: Set<PaymentStop> = []
    /// When it next tries the cancellations that weren't signed.
    var nextCancellations = Moment(milliseconds: 0)
    /// Those that the audit log has shown for waiting payments, until their next dry run.
    var loggedRejections: [PaymentKey: [Rejection]] = [:]
    /// Those that this step has learned of.
    var rejectedLists: [RejectedList] = []
    /// The payments without an id whose client is about to get its response.
    var deliveries: [CallID: PaymentKey] = [:]
    /// For each waiting payment, the last request that the gateway has seen.
    var lastRequests: [PaymentKey: LastRequest<Family>] = [:]
    /// Logged transactions without an ID, in slots that no payment has used yet.
    var loggedRivals: [RecoveredPayment<Family>] = []
    /// The slots in which another journal has just signed, and until when they are left to it.
    var foreignSlots: [Slot: (key: PaymentKey, until: Moment)] = [:]
    /// Counts the imports that have changed something.
    var importCount = 0
    /// For explanations. Only the refusal that opens a request has this number, and the journal doesn't keep it.
    var approvalsNeeded: [PaymentKey: Int] = [:]
    /// Empty if the engine continues all payments.
    package internal(set) var givenIDs: Set<String> = []
    package private(set) var isStarted = false
    private(set) var now: Moment
    private var saved: AccountState<Family.Stored>
    private var actions: [EngineAction<Family>] = []
    private var lastJob = 0

    /// Continues from the journal. Whatever was under way before is forgotten, as after a crash.
    package init(
        _ settings: EngineSettings, family: Family, account: AccountState<Family.Stored>, book: Book<Family>,
        at now: Moment
    ) {
        self.settings = settings
        self.family = family
        self.book = book
        self.now = now
        head = account.head
        standing = LogStanding(isRestored: account.isRestored)
        saved = account
        watch = Watch(at: now)
        if settings.screens { markOpenPaymentsForScreening() }
        for payment in book.payments.values where payment.continues(as: settings.caller) {
            schedule.resume(payment, at: now)
        }
    }

    /// Whether the journal may have gone back, and no reading of the audit log has settled that.
    package var isRestored: Bool { standing.isRestored }

    /// nil once it has ended.
    package func payment(withID id: String) -> Payment<Family>? { book.payment(withID: id) }

    /// Whether the passing of time alone can lead to an action.
    package var needsTicks: Bool { !book.payments.isEmpty }

    /// The shell must commit the step's changes before it starts its actions.
    ///
    /// Its callers are in another module, so without these copies it would run as slower, generic code.
    @specialized(where Family == EVMFamily)
    @specialized(where Family == ExpiringFamily<SolanaChain>)
    @specialized(where Family == ExpiringFamily<TronChain>)
    package mutating func step(_ event: Event<Family>, at now: Moment) -> Step<Family> {
        self.now = now
        handle(event)
        runJobs()
        surveyIfDue()
        withdrawIfDue()
        let account = AccountState(head: head, isRestored: isRestored, family: family.stored)
        let changes = book.takeChanges { [jobs, jobsInScreening] payment in
            jobs.contains { $0.concerns(payment) } || jobsInScreening.values.contains { $0.concerns(payment) }
        }
        for change in changes where change.payment.state.name != .waiting {
            lastRequests[change.payment.key] = nil
            approvalsNeeded[change.payment.key] = nil
            loggedRejections[change.payment.key] = nil
            schedule.forget(change.payment.key)
        }
        defer {
            saved = account
            actions = []
            rejectedLists = []
        }
        return Step(
            account: account == saved ? nil : account, payments: changes, rejectedLists: rejectedLists, actions: actions
        )
    }

    private mutating func handle(_ event: Event<Family>) {
        switch event {
        case .request(let call, let request): accept(request, from: call)
        case .clientLeft(let call):
            deliveries[call] = nil
            for place in jobs.indices where jobs[place].call == call { jobs[place].hasClientLeft = true }
        case .delivered(let call):
            if let key = deliveries.removeValue(forKey: call) { book.update(key) { $0.repeatMark = nil } }
        case .quoted(let number, let quote):
            guard let place = jobs.firstIndex(where: { $0.number == number || $0.earlyQuoteNumber == number }) else {
                return lookahead.receive(quote, number: number, at: now)
            }
            jobs[place].receive(quote, at: now)
        case .screened(let number, let verdict): screeningEnded(ofJob: number, with: verdict)
        case .recipientJudged(let result):
            continueJob { engine throws(SignerError) in try engine.recipientJudged(result) }
        case .stopsLogged(let result):
            if case .success(let position?) = result { standing.advance(to: position) }
            continueJob { engine throws(SignerError) in try engine.loggingEnded(result) }
        case .dryRunEnded(let result):
            if case .success(let run) = result, let position = run.position { standing.advance(to: position) }
            continueJob { engine throws(SignerError) in try engine.dryRunEnded(result) }
        case .logRead(let report): readingEnded(with: report)
        case .signed(let result, let news, let position):
            if let position { standing.advance(to: position) }
            continueJob { engine throws(SignerError) in try engine.signingEnded(result, news) }
        case .broadcastEnded(let id, let reply):
            if let item = firstBroadcasts.remove(id) { return broadcastEnded(reply, ofEndedJob: item) }
            continueJob { engine throws(SignerError) in try engine.broadcastEnded(reply) }
        case .rebroadcastEnded(let reply): rebroadcastEnded(reply)
        case .surveyed(let survey): surveyEnded(survey)
        case .freezeChecked(let isFrozen): freezeChecked(isFrozen)
        case .given(let ids): take(given: ids)
        case .started:
            isStarted = true
            rejectOldPayments()
        case .inboxChecked(let hints): schedule.endInboxCheck(with: hints, at: now)
        case .withdrawalEnded(let ids): withdrawalEnded(of: ids)
        case .tick:
            rejectOldPayments()
            if isStarted, let requests = schedule.beginInboxCheck(at: now) { perform(.checkInbox(requests: requests)) }
        }
    }

    private mutating func accept(_ request: EngineRequest<Family>, from call: CallID) {
        switch request {
        case .pay(let order, let earlier, let retry):
            if let id = order.id { take(given: [id]) }
            submit(ClassifiedOrder(fromClient: order, settings), after: earlier, retry, from: call)
        case .cancel(let payment):
            lookUp(payment)
            storeCancellation(of: payment.key)
            enqueue(.cancel(payment.key), from: call)
        case .stop(let payments, let wish): stop(payments, as: wish, from: call)
        case .logWithoutPayment(let stops, let decisions): logWithoutPayment(stops, decisions, from: call)
        case .takeDecisions(let decisions):
            take(decisions)
            reply(.success(.recorded), to: call)
        case .compareWithChain: enqueue(.compareWithChain, from: call)
        case .check: enqueue(.check, from: call)
        case .explain(let count):
            let sentence = family.unexplainedSlot(below: count, in: book)
            reply(sentence.map { .failure(SignerError(.needsConfirmation, $0)) } ?? .success(.recorded), to: call)
        case .confirm(let lacking): enqueue(.confirm(lacking), from: call)
        case .recover(let payments, let slots):
            recover(payments, loggedSlots: slots)
            reply(.success(.recorded), to: call)
        case .lookUp(let payments):
            for payment in payments { lookUp(payment) }
            reply(.success(.recorded), to: call)
        case .take(let report):
            take(report)
            reply(.success(.recorded), to: call)
        case .survey:
            // Someone is waiting, so unexplained nonces are looked up without their pause.
            if Family.slots.canBeTakenByOthers { family.record(loggedSlots: [], in: book, at: now) }
            watch.nextListeners.append(call)
        }
    }

    // MARK: Jobs

    mutating func enqueue(_ task: Job<Family>.Task, from call: CallID?, hint: InboxHint? = nil) {
        let number = newJobNumber()
        standing.retry()
        jobs.append(Job(number: number, task: task, call: call, hint: hint))
    }

    mutating func newJobNumber() -> Int {
        lastJob += 1
        return lastJob
    }

    private mutating func runJobs() {
        if broadcaster.isIdle { firstBroadcasts.isResending = false }
        while true {
            if !jobs.isEmpty || needsTicks, let demand = standing.beginReading() { perform(.readLog(demand)) }
            guard !standing.isReading else { return }
            if isStarted, standing.obstacle == nil, !jobs.contains(where: { $0.isEnginesOwn }) { enqueueOwnJob() }
            guard let job = jobs.first, case .ready(let progress) = job.stage else { return }
            guard job.overlapsBroadcasts ? firstBroadcasts.hasRoom : firstBroadcasts.isIdle else { return }
            continueJob { engine throws(SignerError) in
                switch job.task {
                case .pay(let order, let retry): try engine.pay(order, retry, progress)
                case .correct(let order, _): try engine.correct(by: order)
                case .logStops(let result): if try engine.logStops() { engine.finish(result) }
                case .bump(let key, let slot): try engine.bump(key, in: slot, progress)
                case .cancel(let key): try engine.cancel(key)
                case .compareWithChain: try engine.compareWithChain()
                case .check: try engine.check()
                case .confirm(let lacking): try engine.confirm(lacking: lacking)
                }
            }
        }
    }

    /// Does the active job's next piece of work, which either ends the job or makes it wait for an event.
    mutating func continueJob(_ work: (inout Self) throws(SignerError) -> Void) {
        guard !jobs.isEmpty else { return }
        do {
            try work(&self)
        } catch {
            if error.circumstance == .unexplainedNonce, beginReading() { return }
            fail(with: error)
        }
    }

    /// The first job. Only its own work may use this.
    var job: Job<Family> {
        get { jobs[0] }
        _modify { yield &jobs[0] }
    }

    /// The active job's payment, if the journal has it.
    var activePayment: Payment<Family>? { job.key.flatMap { book[$0] } }

    /// Ends the active job.
    ///
    /// - Parameter delivering: a payment without an id whose repeat mark ends once the client has this reply.
    mutating func finish(_ result: Result<Reply, SignerError>, delivering key: PaymentKey? = nil) {
        if mustLogBeforeReply {
            let number = newJobNumber()
            jobs[0] = Job(number: number, task: .logStops(then: result), call: jobs[0].call, hint: nil)
            return
        }
        let job = jobs.removeFirst()
        guard let call = job.call else { return }
        // It may be the last reply to a command, whose signer then stops.
        guard firstBroadcasts.count == 0 else { return firstBroadcasts.hold(result, for: call) }
        let awaitsDelivery = key != nil && !job.hasClientLeft
        if awaitsDelivery { deliveries[call] = key }
        perform(.reply(call, result, awaitsDelivery: awaitsDelivery))
    }

    /// The active job's quote, after the family has compared it with the journal.
    ///
    /// - Returns: nil if the job must wait for it.
    mutating func quote(for goal: Goal<Family>?) throws(SignerError) -> Family.Quote? {
        job.discardOldQuote(at: now)
        requestQuote(for: goal, at: 0)
        guard case .received(let result, _) = job.quote else {
            job.awaitQuote()
            return nil
        }
        let quote = try result.get()
        apply(family.record(quote: quote, in: book))
        return quote
    }

    mutating func requestQuote(for goal: Goal<Family>?, at place: Int) {
        guard case .missing = jobs[place].quote else { return }
        jobs[place].markQuoteAsRequested()
        let number = jobs[place].number
        guard case .pay(let order, let earlier, _) = goal, jobs[place].isContinuedBySigner else {
            let request = family.quoteRequest(for: goal, in: book, at: now)
            return perform(.quote(job: number, request, order: nil, wasAccepted: false))
        }
        let wasAccepted = jobs[place].isEnginesOwn && earlier?.isOnlyAccepted == true
        let subject = Lookahead<Family>.Subject(order, wasAccepted: wasAccepted)
        if let id = order.id, let early = lookahead.take(for: id, subject, at: now),
            earlier?.permittedSlots ?? .any == .any
        {
            return jobs[place].adopt(early)
        }
        let request = family.quoteRequest(for: goal, in: book, at: now)
        perform(.quote(job: number, request, order: order, wasAccepted: wasAccepted))
    }

    mutating func reply(_ result: Result<Reply, SignerError>, to call: CallID) {
        perform(.reply(call, result, awaitsDelivery: false))
    }

    mutating func perform(_ action: EngineAction<Family>) { actions.append(action) }
}

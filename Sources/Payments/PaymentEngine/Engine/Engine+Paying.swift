// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeCache
import SignerAPI
import TextFormats

// Carries out the steps of `NextStep.swift`, and records what becomes of an order that is not signed.

extension Engine {
    /// As long as approvals last. Later, no one expects the payment.
    static var longestWait: Duration { .seconds(3 * 24 * 3600) }

    mutating func submit(
        _ order: ClassifiedOrder<Family>, after earlier: Payment<Family>?, _ retry: EngineRequest<Family>.Retry,
        from call: CallID
    ) {
        if let earlier { lookUp(earlier) }
        if let recovered = order.terms.review.recovered, let payment = earlier.flatMap({ book[$0.key] }) {
            apply(stopsOf: recovered, to: payment)
        }
        // Such an order is not that payment, but the book now has it for `nextStep` to compare.
        let earlier = order.variant.repeatLooksLikeNewPayment ? nil : earlier.flatMap { book[$0.key] }
        if beginCorrection(by: order, of: earlier, retry, from: call) { return }
        // A client repeats a payment after it has funded the wallet, for example.
        if let earlier { schedule.endBackoff(of: earlier.key, at: now) }
        if let earlier { noteRepeat(of: earlier, by: order) }
        if let earlier, let result = result(ofRepeating: earlier, with: order) {
            // After a list's last reply, a command's signer may stop.
            let isLastRow = order.terms.summary.list != nil && retry.following.isEmpty
            guard isLastRow, firstBroadcasts.count > 0 else { return reply(result, to: call) }
            return firstBroadcasts.hold(result, for: call)
        }
        enqueue(.pay(order, retry), from: call)
        // A quote takes time, so that of a plain new payment is fetched while earlier jobs run.
        let isPlain =
            order.variant.hasID
            ? earlier == nil
            : book.paymentsWithoutID(effect: order.terms.effect).allSatisfy { $0.firstTransaction != nil }
        guard isPlain, order.variant.signerChoosesSlot, !mustQueue(order) else { return }
        // A job that leaves the queue to be screened would miss its quote.
        guard !settings.screens else { return }
        guard order.variant.slots.quoteLasts(forJobs: jobs.count) else { return }
        requestQuote(for: .pay(order.terms, earlier: nil, age: retry.age), at: jobs.count - 1)
    }

    mutating func enqueueOwnJob() {
        if !book.unlogged.isEmpty, stopWatch.isDue(at: now) {
            return enqueue(.logStops(then: .success(.recorded)), from: nil)
        }
        if enqueueCancellations() { return }
        if let slot = schedule.nextBump() {
            if let newest = book.occupants(of: slot).last { enqueue(.bump(newest.key, slot), from: nil) }
            return
        }
        // Those that are being screened will need room too.
        let left = room(beside: jobsInScreening.count)
        while canScreenMore, let key = schedule.next(for: left, at: now) {
            guard let order = ownRetry(of: key) else { continue }
            return enqueue(.pay(order, .init(awaitsApprovals: true)), from: nil, hint: schedule.takeHint(for: key))
        }
    }

    /// nil unless the engine continues the payment by itself.
    func ownRetry(of key: PaymentKey) -> ClassifiedOrder<Family>? {
        guard let payment = book[key], payment.continues(as: settings.caller), maySign(payment),
            let transfer = payment.transfer
        else { return nil }
        return ClassifiedOrder(retrying: payment, transfer)
    }

    // MARK: The job

    /// Does the order's next step.
    mutating func pay(
        _ order: ClassifiedOrder<Family>, _ retry: EngineRequest<Family>.Retry, _ progress: Job<Family>.Progress
    ) throws(SignerError) {
        guard !job.hasClientLeft else { throw .clientLeft }
        job.key = earlierPayment(of: order)?.key
        if let earlier = activePayment { lookUp(earlier) }
        recordLoggedCancellation(of: order)
        markForScreening(by: order)
        let earlier = activePayment
        switch nextStep(for: order, after: earlier, retry, progress) {
        case .reply(let result, let key): finish(result, delivering: key)
        case .fail(let error): throw error
        case .reject(let rejection):
            updateReview { _ in }
            throw SignerError(rejection)
        case .deny(let reason): throw recordDenial(of: order, for: reason)
        case .replace(let payment): try replace(payment, as: order)
        case .detectDrops(let slots):
            job.awaitDropDetection()
            rebroadcast(slots, onlyIfDropped: true)
        case .repeatDryRun(let request, let question): dryRun(request, asking: question)
        case .queue: queue(order)
        case .screen: startScreening(of: order)
        case .quote(let clearance):
            job.proceedToQuote(with: clearance)
            guard let quote = try quote(for: .pay(order.terms, earlier: earlier, age: retry.age)) else { return }
            job.proceedToBuild(from: quote, with: clearance)
            fetchQuotesAhead(of: order, following: retry.following)
        case .build(let quote, let clearance): try build(order, retry, from: quote, clearance)
        case .judgeRecipient(let question, let draft, let route):
            job.awaitJudgement(of: draft, route)
            perform(.judgeRecipient(question))
        case .dryRun(let draft):
            // A new doubt changes the note, and so makes another request.
            if let earlier, earlier.refusal?.request != nil, earlier.review.doubt == nil,
                order.terms.review.doubt != nil
            {
                withdrawRequests(of: earlier.key)
            }
            let payment = (earlier ?? blankPayment(for: order)).accepting(order.terms)
            var request = payment.order(for: draft.transaction, in: draft.slot, maxFee: draft.maxFee)
            request.positions = positions(for: payment)
            dryRun(request, asking: .draft(draft, order.variant))
        case .askPeople(let draft):
            let (signing, payment) = try beginRequest(for: draft, of: order)
            openRequest(signing, of: payment)
        case .sign(let draft):
            let (signing, payment) = try beginRequest(for: draft, of: order)
            try requestSignature(signing, of: payment)
        }
    }

    private mutating func build(
        _ order: ClassifiedOrder<Family>, _ retry: EngineRequest<Family>.Retry, from quote: Family.Quote,
        _ clearance: Job<Family>.Clearance?
    ) throws(SignerError) {
        let earlier = activePayment
        try requireMatchingChain(for: order)
        let goal = Goal.pay(order.terms, earlier: earlier, age: retry.age)
        let built: Draft<Family>?
        do throws(SignerError) {
            built = try family.build(goal, from: quote, in: book, at: now)
        } catch {
            // The wallet may have been funded since, for example.
            guard job.earlyQuoteNumber != nil else { throw error }
            job.discardQuote()
            return job.proceedToQuote(with: clearance)
        }
        guard var draft = built else { return giveUp(earlier) }
        job.importCountOfDraft = importCount
        if order.variant.hasID, recoverSignCalls(in: draft.slot) {
            return try build(order, retry, from: quote, clearance)
        }
        while draft.refusedFees < clearance?.refusedFees ?? 0, let cheaper = draft.cheaper { draft = cheaper }
        if order.variant.hasID, isLeftToOtherJournal(draft.slot) { throw .slotTaken }
        if retry.awaitsApprovals, order.variant.isFromClient, let earlier, earlier.maxFee == nil {
            guard earlier.attempts.last?.slot == draft.slot else { throw .approvalsOvertaken }
        }
        // A dry run meets most refusals without making an attempt, and shows what people have decided.
        let review = (earlier ?? blankPayment(for: order)).accepting(order.terms).review
        let needsDryRun = clearance == nil && (order.variant.waitsWithoutAttempt(draft) || review.needsInbox)
        if needsDryRun { return job.proceedToDryRun(of: draft) }
        job.clear(draft, clearance?.route ?? .toSignature)
    }

    private func requireMatchingChain(for order: ClassifiedOrder<Family>) throws(SignerError) {
        let isExempt = activePayment.map { family.precedesUnknownTransactions($0, in: book) } ?? false
        try family.requireMatchingChain(forID: order.variant.hasID && !isExempt && needsExplainedNonces)
    }

    /// - Returns: the payment as the journal must have it before the request leaves.
    private mutating func beginRequest(
        for draft: Draft<Family>, of order: ClassifiedOrder<Family>
    ) throws(SignerError) -> (Job<Family>.Signing, Payment<Family>) {
        // A survey can have ended since the draft was built.
        try requireMatchingChain(for: order)
        let earlier = activePayment
        var payment = earlier ?? newPayment(for: order)
        // If the signer crashes now, a first `POST payments` has had no response, so it is not continued.
        payment.wait(
            for: order.terms, payment.refusal, continues: payment.continues(as: settings.caller), as: settings.caller,
            at: now
        )
        if let earlier, case .rejected = earlier.phase, order.variant.staysRejectedUntilSigned {
            payment.phase = earlier.phase
        }
        payment.maxFee = draft.maxFee
        payment.followsPrices = order.variant.followsPrices
        if order.variant.hasID { payment.review.beginRequest(at: now) }
        return (Job.Signing(key: payment.key, draft: draft, phaseBefore: payment.phase, requested: now), payment)
    }

    /// The payment that ``newPayment(for:)`` would make.
    func blankPayment(for order: ClassifiedOrder<Family>) -> Payment<Family> {
        Payment(
            key: book.nextKey, id: order.terms.id, effect: order.terms.effect, created: now, note: order.terms.note,
            summary: order.terms.summary, phase: .waiting(nil, continues: false), since: now,
            needsScreening: settings.screens
        )
    }

    mutating func newPayment(for order: ClassifiedOrder<Family>) -> Payment<Family> {
        let payment = blankPayment(for: order)
        job.key = book.newKey()
        return payment
    }

    private mutating func queue(_ order: ClassifiedOrder<Family>) {
        guard order.variant.signerContinues else { return endUnsigned(order, after: .queued) }
        let payment = record(.queued, for: order, continues: true)
        if let id = payment.id { lookahead.forgetQuote(for: id) }
        schedule.enqueue(payment.key, inList: payment.summary.list)
        finish(.success(.recorded))
    }

    // MARK: Orders that are not signed

    /// Ends the job of an order whose payment has no signature.
    mutating func endUnsigned(_ order: ClassifiedOrder<Family>, after error: SignerError) {
        let earlier = activePayment
        let isInInbox = earlier?.refusal?.request != nil && earlier?.state.name == .waiting
        let setback = error.setback
        if let earlier, earlier.isStopped || order.variant.isOwnRetry && !earlier.continues(as: settings.caller) {
            // The stop has come while the job was waiting, and its request may have entered the inbox since.
            withdrawRequests(of: earlier.key)
            return finish(result(ofRepeating: earlier, with: order) ?? .success(.recorded))
        }
        // A hold that no rule can honor must not end a payment that would continue without it.
        if error.circumstance == .noApprovers, order.variant.isFromClient,
            earlier?.continues(as: settings.caller) == true
        {
            return finish(.failure(error))
        }
        if setback.rejects(isInInbox: isInInbox, hasID: order.variant.hasID) {
            if let earlier {
                if isInInbox, error.reason != Reason.rejected.rawValue { withdrawRequests(of: earlier.key) }
                book.update(earlier.key) { [now] in $0.reject(Refusal(error, after: nil), at: now) }
                schedule.forget(earlier.key)
            }
            // An error would lead people to pay under a new id, while the gateway may hold a signature.
            let mustExpire = earlier?.attempts.contains { $0.expires && $0.status.isWatched } ?? false
            return finish(mustExpire ? .success(.recorded) : .failure(error))
        }
        let isAccepted = order.variant.signerContinues && (setback.passesByItself || isInInbox)
        let continues = isAccepted || earlier?.continues(as: settings.caller) == true
        // An order that failed before its first attempt leaves its id unused.
        guard earlier != nil || continues else { return finish(.failure(error)) }
        // A failed repeat leaves a rejected payment as it is, or it would be rejected a second time when it expires.
        if case .rejected = earlier?.phase, !continues, [.outage, .obstacle].contains(setback) {
            return finish(.failure(error))
        }
        let payment = record(error, for: order, continues: continues)
        if continues {
            rememberRequest(of: payment.key, after: error)
            if payment.refusal?.request != earlier?.refusal?.request {
                schedule.recordNewRequest(of: payment.key, at: now)
            }
            schedule.retry(payment, after: setback, isCostly: job.hasAskedNode, at: now)
        }
        finish(order.variant.signerContinues && continues ? .success(.recorded) : .failure(error))
    }

    private mutating func record(
        _ error: SignerError, for order: ClassifiedOrder<Family>, continues: Bool
    ) -> Payment<Family> {
        let earlier = activePayment
        var payment = earlier ?? newPayment(for: order)
        var refusal = Refusal(error, after: payment.refusal)
        if let needed = error.refusal?.approvalsNeeded { approvalsNeeded[payment.key] = needed }
        if continues, error.setback == .inboxFull {
            refusal.explanation?.append(" Approvers will see it as soon as the inbox has room.")
        }
        // A retry that its client abandoned says nothing new about why the payment waits.
        let isAbandoned = job.hasClientLeft && error.reason == Reason.requestTimeout.rawValue
        if isAbandoned, case .waiting(let known?, _) = payment.phase { refusal = known }
        payment.wait(for: order.terms, refusal, continues: continues, as: settings.caller, at: now)
        // The audit log shows any other hold as a request for approvals.
        let hasNotAsked = payment.review.exposure != .held || error.setback == .inboxFull
        if continues, payment.review.isHeldOnArrival, hasNotAsked { payment.addHold(at: now) }
        // Most retries end as the one before, and need no write.
        if payment.phase != earlier?.phase || payment.review != earlier?.review || order.variant.isFromClient {
            book.save(payment)
        }
        return payment
    }

    /// For a payment without an id whose earlier attempt would never be decided.
    private mutating func giveUp(_ payment: Payment<Family>?) {
        guard var payment else { return finish(.failure(SignerError(.failed, .internal, "No transaction was built."))) }
        for place in payment.attempts.indices where payment.attempts[place].status.isWatched {
            payment.attempts[place].status = .abandoned
        }
        payment.repeatMark = .unknown
        book.save(payment)
        finish(.failure(.mayBePaid(payment)), delivering: payment.key)
    }

    mutating func rejectOldPayments() {
        guard schedule.isTimeToExpire(at: now) else { return }
        for payment in book.payments.values where now.hasReached(payment.since.adding(Self.longestWait)) {
            guard case .waiting = payment.phase, payment.state.name == .waiting,
                !jobs.contains(where: { $0.concerns(payment) })
            else { continue }
            let refusal = Refusal(
                explanation: "The payment expired after waiting three days to be sent. To pay it, send it again.")
            book.update(payment.key) { [now] in $0.reject(refusal, at: now) }
        }
    }
}

extension Payment {
    /// With the terms of an order for it.
    package func accepting(_ order: Order<Chain>) -> Payment {
        var payment = self
        let isInInbox = refusal?.request != nil
        // Another note would put a second request beside the one that waits.
        if !isInInbox { payment.note = order.note }
        if order.continues {
            payment.summary = order.summary
            // The inbox keeps a request in the list that it has entered with. A row that is sent alone stays in its
            // list, or cancelling the list would miss it.
            if isInInbox || order.summary.list == nil { payment.summary.list = summary.list }
            if firstTransaction != nil || order.summary.sourceRow == nil {
                payment.summary.sourceRow = summary.sourceRow
            }
        }
        payment.transfer = order.transfer
        switch phase {
        case .waiting(_, let continues) where continues || isInInbox: payment.review.accept(repeat: order.review)
        case .sending, .cancelled: payment.review.accept(repeat: order.review)
        case .waiting: payment.review.accept(submission: order.review, keepsWish: true)
        case .rejected: payment.review.accept(submission: order.review, keepsWish: false)
        }
        return payment
    }

    fileprivate mutating func wait(
        for order: Order<Chain>, _ refusal: Refusal?, continues: Bool, as caller: String, at now: Moment
    ) {
        self = accepting(order)
        if state.name != .waiting { since = now }
        self.caller = caller
        phase = .waiting(refusal, continues: continues)
    }
}

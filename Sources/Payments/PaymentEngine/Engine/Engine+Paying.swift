// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeCache
import SignerAPI
import TextFormats

// From an order to the request for its first signature, and what becomes of an order that is not signed.

extension Engine {
    /// As long as approvals last. Later, no one expects the payment.
    private static var longestWait: Duration { .seconds(3 * 24 * 3600) }
    /// How long after a lost response an equal request without an id still gets the first transaction.
    private static var timeForRepeat: Duration { .seconds(600) }

    mutating func submit(
        _ order: Order<Family>, after earlier: Payment<Family>?, _ retry: EngineRequest<Family>.Retry, from call: CallID
    ) {
        if let earlier { book.adopt(earlier) }
        let earlier = earlier.flatMap { book[$0.key] }
        // A client repeats a payment after it has funded the wallet, for example.
        if let earlier { schedule.endBackoff(of: earlier.key, at: now) }
        if let earlier, let result = result(ofRepeating: earlier, with: order) { return reply(result, to: call) }
        enqueue(.pay(order, retry), from: call)
        // A quote takes time, so that of a plain new payment is fetched while earlier jobs run.
        let isPlain =
            order.id == nil
            ? book.paymentsWithoutID(effect: order.effect).allSatisfy { $0.firstTransaction != nil } : earlier == nil
        guard isPlain, Family.slot(namedIn: order.transfer) == nil, !mustQueue(order, from: call) else { return }
        // A job that leaves the queue to be screened would miss its quote.
        guard !settings.screens else { return }
        // Further back, it would be too old by its turn.
        guard !Family.transactionsExpire || jobs.count <= 8 else { return }
        requestQuote(for: .pay(order, earlier: nil, age: retry.age), at: jobs.count - 1)
    }

    mutating func enqueueOwnJob() {
        if let slot = schedule.nextBump() {
            if let newest = book.occupants(of: slot).last { enqueue(.bump(newest.key, slot), from: nil) }
            return
        }
        // Those that are being screened will need room too.
        let hasRoom = hasRoom && book.unmined.count + jobsInScreening.count < settings.mostUnmined
        while canScreenMore, let key = schedule.next(hasRoom: hasRoom, at: now) {
            guard let payment = book[key], payment.continues(as: settings.caller), let transfer = payment.transfer
            else { continue }
            let order = Order<Family>(
                id: payment.id, note: payment.note, transfer: transfer, effect: payment.effect,
                summary: payment.summary, continues: true)
            return enqueue(.pay(order, .init(awaitsApprovals: true)), from: nil, hint: schedule.takeHint(for: key))
        }
    }

    // MARK: The job

    mutating func pay(_ order: Order<Family>, _ retry: EngineRequest<Family>.Retry) throws(SignerError) {
        guard !jobs[0].hasClientLeft else { throw .clientLeft }
        if order.id == nil, Family.slot(namedIn: order.transfer) == nil, handleRepeat(of: order) { return }
        guard !endsEarly(order) else { return }
        try requireCompleteJournal()
        if let replaced = try paymentReplaced(by: order) { return try replace(replaced, as: order) }
        guard !cannotScreen(order) else { return finish(.failure(.cannotBeScreened)) }
        // A cancellation pays nothing, and is the way to clear a slot that blocks others.
        guard order.id != nil || !settings.requiresID || family.isCancellation(order.transfer) else {
            throw .idRequired
        }
        try requireNoRejection(of: order)
        try requireNoObjection(to: order)
        var earlier = jobs[0].key.flatMap { book[$0] }
        if let earlier, lacksScreening(for: earlier, order) { throw .lacksScreening }
        if retry.awaitsApprovals, let earlier, startPoll(of: earlier) { return }
        if let earlier, startProbe(of: earlier) { return }
        if let earlier, startRecheck(ofRefused: earlier, for: order) { return }
        if let earlier, !hasFreeSlot(earlier, for: order) {
            throw .mustWait(for: earlier, "belongs to another payment that is not final yet")
        }
        if earlier?.permittedSlots ?? .any == .any, mustQueue(order, from: jobs[0].call) { return queue(order) }
        if startScreening(of: order) { return }
        guard let quote = try quote(for: .pay(order, earlier: earlier, age: retry.age)) else { return }
        // The quote can show that an earlier attempt may have been mined.
        if order.id == nil, earlier != nil, handleRepeat(of: order) { return }
        guard !endsEarly(order) else { return }
        earlier = jobs[0].key.flatMap { book[$0] }
        try family.requireMatchingChain(forID: order.id != nil)
        let goal = Goal.pay(order, earlier: earlier, age: retry.age)
        guard var draft = try family.build(goal, from: quote, in: book, at: now) else { return giveUp(earlier) }
        for _ in 0..<min(jobs[0].refusedFees, draft.fallbacks.count) {
            draft.transaction = draft.fallbacks.removeFirst()
        }
        // A poll was about an earlier transaction.
        let isUntried = jobs[0].draft == nil && Family.transactionsExpire
        jobs[0].draft = draft
        if retry.awaitsApprovals, jobs[0].call != nil, let earlier, earlier.maxFee == nil {
            guard earlier.attempts.last?.slot == draft.slot else { throw .approvalsOvertaken }
        }
        // Approvals of exact bytes name a nonce, which only an attempt keeps on record.
        let waitsWithoutAttempt = Family.transactionsExpire || order.continues && draft.maxFee != nil
        if !waitsWithoutAttempt { jobs[0].mustOpenRequest = false }
        let needsDryRun = waitsWithoutAttempt || earlier?.review.needsInbox == true
        if needsDryRun, !jobs[0].hasPolled || isUntried { return rehearse(draft, for: order, after: earlier) }
        try requestFirstSignature(of: draft, for: order, after: earlier)
    }

    /// Finds the order's earlier payment, and ends the job if nothing is left to sign.
    private mutating func endsEarly(_ order: Order<Family>) -> Bool {
        guard let earlier = order.id == nil ? unsignedPayment(like: order) : order.id.flatMap(book.payment(withID:))
        else {
            jobs[0].key = nil
            return false
        }
        jobs[0].key = earlier.key
        if settings.screens, !earlier.needsScreening, earlier.effect == order.effect {
            book.update(earlier.key) { $0.needsScreening = true }
        }
        if jobs[0].call == nil {
            if earlier.continues(as: settings.caller) { return false }
            finish(.success(.recorded))
            return true
        }
        guard let result = result(ofRepeating: earlier, with: order) else { return false }
        finish(result)
        return true
    }

    /// nil if the payment may be signed for this order.
    private func result(ofRepeating payment: Payment<Family>, with order: Order<Family>) -> Result<Reply, SignerError>?
    {
        guard payment.effect == order.effect else {
            return .failure(.conflict(with: payment, of: family.accountDescription))
        }
        if let first = payment.firstTransaction { return .success(.transaction(first)) }
        let isUnpaid = [.failed, .replaced, .cancelled].contains(payment.state.name)
        let closed: Result<Reply, SignerError> =
            order.continues ? .success(.recorded) : .failure(isUnpaid ? .cancelled : .stillCancelling)
        if payment.isCancelRequested { return closed }
        let canBeSigned = [.waiting, .rejected].contains(payment.state.name) || payment.hasExpiredTooOften
        if canBeSigned, lacksScreening(for: payment, order) { return .failure(.lacksScreening) }
        switch payment.state {
        case .sent where payment.hasExpiredTooOften: return nil
        case .waiting where order.continues && payment.continues(as: settings.caller): return .success(.recorded)
        case .waiting, .rejected: return nil
        case .outcomeUnknown: return .failure(.mayBePaid(payment))
        case .sent, .mined, .failed, .replaced, .cancelled, .withdrawn: return closed
        }
    }

    /// A repeat that had to wait for its turn, only to be refused again, would write a second pair of events.
    private mutating func startRecheck(ofRefused payment: Payment<Family>, for order: Order<Family>) -> Bool {
        guard order.continues, !jobs[0].hasPolled, case .rejected = payment.state, let last = payment.attempts.last,
            let transaction = last.transaction,
            !hasFreeSlot(payment, for: order) || mustQueue(order, from: jobs[0].call)
        else { return false }
        var repeated = payment
        repeated.note = order.note
        repeated.summary = order.summary
        poll(repeated.order(for: transaction, in: last.slot, maxFee: nil), of: payment.key)
        return true
    }

    /// Meets most refusals without making an attempt, which would have to expire before the next one.
    private mutating func rehearse(_ draft: Draft<Family>, for order: Order<Family>, after earlier: Payment<Family>?) {
        let note = earlier?.refusal?.request == nil ? order.note : earlier?.note
        let request = SignatureOrder<Family>(
            slot: draft.slot, transaction: draft.transaction, id: order.id, note: earlier?.marked(note) ?? note,
            maxFee: draft.maxFee, toWallet: order.summary.toWallet,
            requiresApprovals: earlier?.review.requiresApprovals ?? false)
        poll(request, of: earlier?.key)
        // With nonces, a refused attempt delays nothing else, and the real request's refusal has more details.
        if !Family.transactionsExpire { jobs[0].stage = .reviewing }
    }

    /// Spares the node a quote while the payment can't make an attempt anyway.
    private func hasFreeSlot(_ payment: Payment<Family>, for order: Order<Family>) -> Bool {
        switch payment.permittedSlots {
        case .any: true
        case .only(let slot): !book.isTaken(slot) || Family.slot(namedIn: order.transfer) == slot
        case .none: false
        }
    }

    private mutating func requestFirstSignature(
        of draft: Draft<Family>, for order: Order<Family>, after earlier: Payment<Family>?
    ) throws(SignerError) {
        var payment = earlier ?? newPayment(for: order)
        // If the signer crashes now, a first `POST payments` has had no response, so it is not continued.
        payment.wait(
            for: order, payment.refusal, continues: payment.continues(as: settings.caller), as: settings.caller, at: now
        )
        // Most repeats of a refused payment are refused again, and clients must get no events for those.
        if let earlier, case .rejected = earlier.phase, !Family.transactionsExpire { payment.phase = earlier.phase }
        payment.maxFee = draft.maxFee
        if order.id != nil { payment.review.beginRequest(at: now) }
        let signing = Job.Signing(key: payment.key, draft: draft, phaseBefore: payment.phase, requested: now)
        if jobs[0].mustOpenRequest { return openRequest(signing, of: payment) }
        try requestSignature(signing, of: payment)
    }

    mutating func newPayment(for order: Order<Family>) -> Payment<Family> {
        let key = book.newKey()
        jobs[0].key = key
        return Payment(
            key: key, id: order.id, effect: order.effect, created: now, note: order.note, summary: order.summary,
            phase: .waiting(nil, continues: false), since: now, needsScreening: settings.screens)
    }

    // MARK: The limit of unmined payments

    var hasRoom: Bool { book.unmined.count < settings.mostUnmined && !broadcaster.isPoolFull(among: book.unmined) }

    private func mustQueue(_ order: Order<Family>, from call: CallID?) -> Bool {
        // A client that numbers its transactions also decides how many are unmined.
        guard Family.slot(namedIn: order.transfer) == nil else { return false }
        guard order.continues else { return book.unmined.count >= settings.mostUnmined }
        return !hasRoom || call != nil && isStarted && schedule.hasBacklog
    }

    private mutating func queue(_ order: Order<Family>) {
        guard order.continues else { return hold(order, after: .queued) }
        schedule.enqueue(record(.queued, for: order, continues: true).key)
        finish(.success(.recorded))
    }

    // MARK: Orders that are not signed

    /// Ends the job of an order whose payment has no signature.
    mutating func hold(_ order: Order<Family>, after error: SignerError) {
        let earlier = jobs[0].key.flatMap { book[$0] }
        let isInInbox = earlier?.refusal?.request != nil && earlier?.state.name == .waiting
        let setback = error.setback
        if setback.rejects(isInInbox: isInInbox, hasID: order.id != nil) {
            if let earlier {
                book.update(earlier.key) { $0.phase = .rejected(Refusal(error, after: nil)) }
                schedule.forget(earlier.key)
            }
            // An error would lead people to pay under a new id, while the gateway may hold a signature.
            let mustExpire = earlier?.attempts.contains { $0.expires && $0.status.isWatched } ?? false
            return finish(mustExpire ? .success(.recorded) : .failure(error))
        }
        let isAccepted = order.continues && (setback.passesByItself || isInInbox)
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
            schedule.retry(payment, after: setback, isCostly: jobs[0].hasAskedNode, at: now)
        }
        finish(order.continues && continues ? .success(.recorded) : .failure(error))
    }

    private mutating func record(_ error: SignerError, for order: Order<Family>, continues: Bool) -> Payment<Family> {
        let earlier = jobs[0].key.flatMap { book[$0] }
        var payment = earlier ?? newPayment(for: order)
        var refusal = Refusal(error, after: payment.refusal)
        if let needed = error.refusal?.approvalsNeeded { approvalsNeeded[payment.key] = needed }
        if continues, error.setback == .inboxFull {
            refusal.explanation?.append(" Approvers will see it as soon as the inbox has room.")
        }
        // A retry that its client abandoned says nothing new about why the payment waits.
        let isAbandoned = jobs[0].hasClientLeft && error.reason == Reason.requestTimeout.rawValue
        if isAbandoned, case .waiting(let known?, _) = payment.phase { refusal = known }
        payment.wait(for: order, refusal, continues: continues, as: settings.caller, at: now)
        // Most retries end as the one before, and need no write.
        if payment.phase != earlier?.phase || jobs[0].call != nil { book.save(payment) }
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
            book.update(payment.key) { $0.phase = .rejected(refusal) }
        }
    }

    // MARK: Without an id

    // A repeat then looks like a second, equal payment. It counts as a repeat only if its client has a reason to
    // repeat: the client has missed the response, or the node has dropped the transaction.

    /// - Returns: false if the order is a payment of its own.
    private mutating func handleRepeat(of order: Order<Family>) -> Bool {
        let equal = book.paymentsWithoutID(effect: order.effect)
        let beingDelivered = Set(deliveries.values)
        guard let twin = equal.first(where: { $0.repeatMark != nil && !beingDelivered.contains($0.key) }) else {
            return startDetectingDrops(among: equal)
        }
        guard let first = twin.firstTransaction else {
            finish(.failure(.mayBePaid(twin)), delivering: twin.key)
            return true
        }
        let isFresh = twin.repeatMark == .undelivered && !now.hasReached(twin.since.adding(Self.timeForRepeat))
        let result: Result<Reply, SignerError> =
            isFresh && twin.canAnswerRepeat ? .success(.transaction(first)) : .failure(.mayBeRepeat(of: twin, first))
        finish(result, delivering: twin.key)
        return true
    }

    /// The client may have missed its transaction at the node before the signer has.
    private mutating func startDetectingDrops(among equal: [Payment<Family>]) -> Bool {
        guard !jobs[0].hasDetectedDrops, !isRestored, (try? family.requireMatchingChain(forID: false)) != nil else {
            return false
        }
        jobs[0].hasDetectedDrops = true
        let slots = equal.filter(\.warnsOfDrop).compactMap(\.attempts.last?.slot).filter(book.unmined.contains)
        guard let oldest = slots.min(), let newest = slots.max() else { return false }
        jobs[0].stage = .detectingDrops
        rebroadcast(Set([oldest, newest]).sorted(), onlyIfDropped: true)
        return true
    }

    /// The oldest that was requested before, so that a retry finds its slot and its approvals.
    private func unsignedPayment(like order: Order<Family>) -> Payment<Family>? {
        let named = Family.slot(namedIn: order.transfer)
        return book.paymentsWithoutID(effect: order.effect).first { payment in
            [.waiting, .rejected].contains(payment.state.name) && (named == nil || payment.attempts.last?.slot == named)
        }
    }
}

extension Payment {
    /// Takes the terms of an order for it.
    fileprivate mutating func wait(
        for order: Order<Chain>, _ refusal: Refusal?, continues: Bool, as caller: String, at now: Moment
    ) {
        if state.name != .waiting { since = now }
        // Another note would put a second request beside the one that waits.
        if self.refusal?.request == nil { note = order.note }
        if order.continues {
            // The inbox keeps a request in the list that it has entered with.
            let list = self.refusal?.request == nil ? order.summary.list : summary.list
            summary = order.summary
            summary.list = list
        }
        transfer = order.transfer
        self.caller = caller
        phase = .waiting(refusal, continues: continues)
    }

    /// A transaction that can never be mined must not pass for success.
    fileprivate var canAnswerRepeat: Bool {
        switch state {
        case .mined, .failed: true
        case .sent: !wasDropped
        case .waiting, .rejected, .replaced, .cancelled, .withdrawn, .outcomeUnknown: false
        }
    }
}

extension Payment where Chain: ChainFamily {
    /// A client that names its slot can repeat safely, as can one with an id.
    var isProtectedByRepeatMark: Bool { id == nil && transfer.flatMap(Chain.slot(namedIn:)) == nil }

    var warnsOfDrop: Bool { isProtectedByRepeatMark && repeatMark == nil && !wasDropped }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeCache
import SignerAPI
import TextFormats

// What happens next to an order, up to the request for its first signature. Nothing here changes anything, and
// `Engine.pay` carries it out.
//
// A row that people must approve takes two jobs. The first goes through `quote`, `build`, `dryRun` and `askPeople`.
// Once they have approved, the second goes through `quote`, `build`, `dryRun` and `sign`.

/// The next thing to do for an order.
enum NextStep<Family: ChainFamily> {
    /// Ends the job, and changes nothing.
    case reply(Result<Reply, SignerError>, delivering: PaymentKey? = nil)
    /// Ends the job with an error, after which its payment waits or is rejected.
    case fail(SignerError)
    /// The order repeats a request that a person has rejected.
    case reject(Rejection)
    /// The screening program has denied it.
    case deny(reason: String)
    /// The order bumps or cancels a payment that was sent.
    case replace(Payment<Family>)
    case detectDrops([Slot])
    /// Asks about an earlier transaction, which needs nothing from a node.
    case repeatDryRun(SignatureOrder<Family>, Job<Family>.Question)
    case queue
    case screen
    case quote(Job<Family>.Clearance?)
    case build(Family.Quote, Job<Family>.Clearance?)
    case dryRun(Draft<Family>)
    case judgeRecipient(RecipientQuestion, Draft<Family>, Job<Family>.Route)
    case askPeople(Draft<Family>)
    case sign(Draft<Family>)
}

extension Engine {
    /// How long after a lost response an equal request without an ID still gets the first transaction.
    private static var timeForRepeat: Duration { .seconds(600) }

    /// The journal can change while a job waits, so everything that ends or delays an order is checked at each step.
    func nextStep(
        for order: ClassifiedOrder<Family>, after earlier: Payment<Family>?, _ retry: EngineRequest<Family>.Retry,
        _ progress: Job<Family>.Progress
    ) -> NextStep<Family> {
        if let step = repeatWithoutID(order, progress) ?? end(of: order, after: earlier) { return step }
        if let earlier, let step = repeatedDryRun(of: earlier, for: order, retry, progress) { return step }
        if let step = delay(of: order, after: earlier) { return step }
        if case .cleared(let draft, let route) = progress, let question = question(about: order) {
            return .judgeRecipient(question, draft, route)
        }
        switch progress {
        case .new, .checkedForDrops: return .quote(nil)
        case .needsQuote(let clearance): return .quote(clearance)
        case .quoted(let quote, let clearance): return .build(quote, clearance)
        case .drafted(let draft): return .dryRun(draft)
        case .cleared(let draft, let route) where job.hasOldQuote(at: now):
            return .quote(Job.Clearance(route: route, refusedFees: draft.refusedFees))
        case .cleared(let draft, .toInbox) where order.variant.waitsWithoutAttempt(draft): return .askPeople(draft)
        case .cleared(let draft, _): return .sign(draft)
        }
    }

    /// Without an ID, it's the oldest equal one that is unsigned, so that a retry finds its slot and its approvals.
    func earlierPayment(of order: ClassifiedOrder<Family>) -> Payment<Family>? {
        if let id = order.terms.id { return book.payment(withID: id) }
        let named = order.variant.namedSlot
        return book.paymentsWithoutID(effect: order.terms.effect).first { payment in
            [.waiting, .rejected].contains(payment.state.name) && (named == nil || payment.attempts.last?.slot == named)
        }
    }

    // MARK: Orders that get no first signature

    private func end(of order: ClassifiedOrder<Family>, after earlier: Payment<Family>?) -> NextStep<Family>? {
        if let earlier {
            let isWanted = earlier.continues(as: settings.caller) && earlier.effect == order.terms.effect
            if order.variant.isOwnRetry, !isWanted { return .reply(.success(.recorded)) }
            if order.variant.isFromClient, let result = result(ofRepeating: earlier, with: order) {
                return .reply(result)
            }
        }
        let effect = order.terms.effect
        if let conflict = (earlier?.review ?? order.terms.review.recovered)?.conflict(withEffect: effect) {
            return order.variant.isFromClient ? .reply(.failure(conflict)) : .fail(conflict)
        }
        do {
            try requireCompleteJournal()
            if let replaced = try paymentReplaced(by: order) { return .replace(replaced) }
        } catch {
            return .fail(error)
        }
        if cannotScreen(order) { return .reply(.failure(.cannotBeScreened)) }
        // A cancellation pays nothing, and is the way to clear a slot that blocks others.
        if !order.variant.hasID, settings.requiresID, !family.isCancellation(order.terms.transfer) {
            return .fail(.idRequired)
        }
        if let refusal = refusalOfEqualTransfer(order) { return .reply(.failure(refusal)) }
        if let rejection = (earlier ?? blankPayment(for: order)).rejection(repeatedBy: order.terms) {
            return .reject(rejection)
        }
        if let objection = objectionOfScreening { return objection }
        if let earlier, lacksScreening(for: earlier, order) { return .fail(.lacksScreening) }
        return nil
    }

    /// nil if the payment may be signed for this order.
    func result(
        ofRepeating payment: Payment<Family>, with order: ClassifiedOrder<Family>
    ) -> Result<Reply, SignerError>? {
        guard payment.effect == order.terms.effect else {
            return .failure(.conflict(with: payment, of: family.accountDescription))
        }
        if let first = payment.firstTransaction { return .success(.transaction(first)) }
        let isUnpaid = [.failed, .replaced, .cancelled].contains(payment.state.name)
        let closed: Result<Reply, SignerError> =
            order.variant.signerContinues ? .success(.recorded) : .failure(isUnpaid ? .cancelled : .stillCancelling)
        if payment.isCancelRequested { return closed }
        let canBeSigned = [.waiting, .rejected].contains(payment.state.name) || payment.hasExpiredTooOften
        if canBeSigned, lacksScreening(for: payment, order) { return .failure(.lacksScreening) }
        let addsHold = order.terms.review.holds && !payment.review.requiresApprovals
        switch payment.state {
        case .sent where payment.hasExpiredTooOften: return nil
        case .waiting where order.variant.signerContinues && payment.continues(as: settings.caller) && !addsHold:
            return .success(.recorded)
        case .waiting, .rejected: return nil
        case .outcomeUnknown: return .failure(.mayBePaid(payment))
        case .sent, .mined, .failed, .replaced, .cancelled, .withdrawn: return closed
        }
    }

    // MARK: Without an ID

    // A repeat then looks like a second, equal payment. It counts as a repeat only if its client has a reason to
    // repeat: the client has missed the response, or the node has dropped the transaction. Otherwise, an equal transfer
    // is refused, because a library may have dropped its ID, and any other call is a payment of its own.

    /// nil if the order is a payment of its own.
    private func repeatWithoutID(
        _ order: ClassifiedOrder<Family>, _ progress: Job<Family>.Progress
    ) -> NextStep<Family>? {
        guard order.variant.repeatLooksLikeNewPayment else { return nil }
        let equal = book.paymentsWithoutID(effect: order.terms.effect)
        let beingDelivered = Set(deliveries.values)
        guard let twin = equal.first(where: { $0.repeatMark != nil && !beingDelivered.contains($0.key) }) else {
            return if case .new = progress { dropDetection(among: equal) } else { nil }
        }
        guard let first = twin.firstTransaction else { return .reply(.failure(.mayBePaid(twin)), delivering: twin.key) }
        let isFresh = twin.repeatMark == .undelivered && !now.hasReached(twin.since.adding(Self.timeForRepeat))
        let result: Result<Reply, SignerError> =
            isFresh && twin.canAnswerRepeat ? .success(.transaction(first)) : .failure(.mayBeRepeat(of: twin, first))
        return .reply(result, delivering: twin.key)
    }

    /// nil unless the order must be unique, and an equal payment, with or without an ID, is paid or still can be.
    private func refusalOfEqualTransfer(_ order: ClassifiedOrder<Family>) -> SignerError? {
        guard order.mustBeUnique else { return nil }
        let equal = book.payments.values.filter { $0.effect == order.terms.effect }
        for payment in equal.sorted(by: { $0.key > $1.key }) {
            let isRecent = !now.hasReached(payment.signingTime.adding(EngineSettings.periodOfEqualTransfers))
            if let transaction = payment.transactionThatMayPay(isRecent: isRecent) {
                return .equalTransfer(to: payment, transaction)
            }
        }
        return nil
    }

    /// The client may have missed its transaction at the node before the signer has.
    private func dropDetection(among equal: [Payment<Family>]) -> NextStep<Family>? {
        guard standing.obstacle == nil, (try? family.requireMatchingChain(forID: false)) != nil else { return nil }
        let slots = equal.filter(\.warnsOfDrop).compactMap(\.attempts.last?.slot).filter(book.unmined.contains)
        guard let oldest = slots.min(), let newest = slots.max() else { return nil }
        return .detectDrops(Set([oldest, newest]).sorted())
    }

    // MARK: Before the node is asked

    /// A dry run can't be signed, so it's no attempt, and its transaction may have expired.
    private func repeatedDryRun(
        of payment: Payment<Family>, for order: ClassifiedOrder<Family>, _ retry: EngineRequest<Family>.Retry,
        _ progress: Job<Family>.Progress
    ) -> NextStep<Family>? {
        switch progress {
        case .new, .checkedForDrops: break
        case .needsQuote, .quoted, .drafted, .cleared: return nil
        }
        if retry.awaitsApprovals, let request = requestInInbox(of: payment, for: order) {
            return .repeatDryRun(request, .lastRequest(payment.key))
        }
        if order.variant.isOwnRetry, let last = lastRequests[payment.key], last.hasMetOutage {
            return .repeatDryRun(payment.order(for: last.transaction, in: last.slot, maxFee: last.maxFee), .outage)
        }
        // A repeat that had to wait for its turn, only to be refused again, would write a second pair of events.
        guard order.variant.signerContinues, case .rejected = payment.state, let last = payment.attempts.last,
            let transaction = last.transaction, !hasFreeSlot(payment, for: order) || mustQueue(order)
        else { return nil }
        let request = payment.accepting(order.terms).order(for: transaction, in: last.slot, maxFee: nil)
        return .repeatDryRun(request, .lastRequest(payment.key))
    }

    /// nil if only a new transaction can tell how the payment's request stands.
    private func requestInInbox(
        of payment: Payment<Family>, for order: ClassifiedOrder<Family>
    ) -> SignatureOrder<Family>? {
        guard payment.refusal?.request != nil else { return nil }
        // The new transaction gets a dry run of its own.
        if job.hint == .approved, payment.maxFee != nil, payment.permittedSlots == .any { return nil }
        // Only a transaction at today's prices can show that a high fee has passed.
        if order.variant.isOwnRetry, payment.maxFee != nil, !payment.review.requiresApprovals { return nil }
        if payment.maxFee != nil, let last = lastRequests[payment.key] {
            return payment.order(for: last.transaction, in: last.slot, maxFee: payment.maxFee)
        }
        guard let last = payment.attempts.last, let transaction = last.transaction else { return nil }
        // Approvals of exact bytes are of no use once another payment has their slot.
        guard payment.maxFee != nil || last.status == .open && !book.isTaken(last.slot) else { return nil }
        return payment.order(for: transaction, in: last.slot, maxFee: payment.maxFee)
    }

    // MARK: Waiting for a turn

    private func delay(of order: ClassifiedOrder<Family>, after earlier: Payment<Family>?) -> NextStep<Family>? {
        if earlier?.review.stops.contains(where: { $0.kind == .correct && $0.status != .logged }) == true {
            return .fail(.correctionUnlogged)
        }
        if let earlier, !hasFreeSlot(earlier, for: order) {
            return .fail(.mustWait(for: earlier, "belongs to another payment that is not final yet"))
        }
        if earlier?.permittedSlots ?? .any == .any, mustQueue(order) { return .queue }
        return needsVerdict(order) ? .screen : nil
    }

    private func hasFreeSlot(_ payment: Payment<Family>, for order: ClassifiedOrder<Family>) -> Bool {
        switch payment.permittedSlots {
        case .any: true
        case .only(let slot): !book.isTaken(slot) || order.variant.namedSlot == slot || book.yieldedSlots.contains(slot)
        case .none: false
        }
    }

    /// - Parameter reserved: how many payments have a claim to it already.
    func room(beside reserved: Int = 0) -> Room {
        // A stopped payment's slot holds up all later ones, so there's always room to take it.
        guard book.yieldedSlots.isEmpty else { return .forAll }
        let count = book.unmined.count + reserved
        guard count < settings.mostUnmined, !broadcaster.isPoolFull(among: book.unmined) else { return .full }
        // Single payments that have a queue of their own would otherwise leave lists no turn.
        let isForAll = count < settings.mostUnminedForLists || schedule.hasBacklog(ofList: nil)
        return isForAll ? .forAll : .forSinglePayments
    }

    /// Whether any payment may be signed.
    var hasRoom: Bool { room() == .forAll }

    func mustQueue(_ order: ClassifiedOrder<Family>) -> Bool {
        let (variant, list) = (order.variant, order.terms.summary.list)
        // A client that numbers its transactions also decides how many are unmined.
        guard variant.signerChoosesSlot else { return false }
        guard variant.signerContinues else { return book.unmined.count >= settings.mostUnmined && !hasRoom }
        let lacksRoom = list == nil ? room() == .full : !hasRoom
        guard !lacksRoom, variant.isFromClient, isStarted else { return lacksRoom }
        return schedule.hasBacklog(ofList: list) || wouldOvertakeQueuedRow(order.terms)
    }

    /// The last row of a list's backlog gets its job behind those that the client has sent since.
    private func wouldOvertakeQueuedRow(_ order: Order<Family>) -> Bool {
        guard let list = order.summary.list, let own = jobs.dropFirst().first(where: { $0.isEnginesOwn }),
            let id = own.order?.terms.id, id != order.id, let row = book.payment(withID: id)
        else { return false }
        return row.summary.list == list && row.refusal?.reason == SignerError.queued.reason
    }
}

extension Payment {
    /// A payment that only the audit log has shown was created at its signature.
    fileprivate var signingTime: Moment { caller == nil ? created : since }

    /// One that can still be mined counts at any age. A client without an ID can't wait for finality, so a revert or
    /// another transaction in the slot counts from its first block.
    fileprivate func transactionThatMayPay(isRecent: Bool) -> TransactionID? {
        attempts.last { attempt in
            // Without an ID, a repeat takes the slot of a signature that never reached the signer.
            let isSigned = attempt.isSent || id != nil && attempt.id != nil
            guard !attempt.isCancellation else { return false }
            switch attempt.status {
            case .open: return isSigned
            case .unexplained: return isSigned && isRecent
            case .mined, .final: return isRecent && [.paid, .unverified].contains(attempt.receipt?.result)
            case .expired, .unprovable, .abandoned, .unchecked: return false
            }
        }?.id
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
    /// A client that names its slot can repeat safely, as can one with an ID.
    var isProtectedByRepeatMark: Bool { id == nil && transfer.flatMap(Chain.slot(namedIn:)) == nil }

    var warnsOfDrop: Bool { isProtectedByRepeatMark && repeatMark == nil && !wasDropped }
}

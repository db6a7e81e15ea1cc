// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import SignerAPI
import TextFormats

// From a draft to the node's first reply. Payments, bumps and cancellations all take this way.

extension Engine {
    /// The attempt reaches the journal in the same step, so before the request leaves.
    mutating func requestSignature(_ signing: Job<Family>.Signing, of payment: Payment<Family>) throws(SignerError) {
        // A reading can find a loss while a job waits for a node or for the gateway.
        try requireCompleteJournal()
        var payment = payment
        let draft = signing.draft
        guard draft.isCancellation || !payment.isStopped else { throw .stillCancelling }
        let attempt = Attempt<Family>(
            slot: draft.slot, transaction: draft.transaction, isCancellation: draft.isCancellation,
            lifetime: Family.slots.lifetime(ofAttemptAt: now))
        guard payment.addAttempt(attempt) else { throw .mustWait(for: payment, "still has an unresolved transaction") }
        book.save(payment)
        job.awaitSignature(signing)
        var order = payment.order(
            for: draft.transaction, in: draft.slot, maxFee: draft.maxFee, isCancellation: draft.isCancellation)
        order.positions = positions(for: payment)
        perform(.sign(order))
    }

    // MARK: The signature

    mutating func signingEnded(_ result: Result<SignedBytes, SignerError>, _ news: Rejections) throws(SignerError) {
        guard case .signing(var signing) = job.stage else { return }
        if case .failure(let error) = result, error.reason == Reason.logUnread.rawValue {
            return try readLog(before: signing, offering: error.refusal?.position)
        }
        try review(result, news, of: signing)
        if case .failure(let error) = result, error.isOfLimit, signing.phaseBefore == nil,
            let cheaper = signing.draft.fallbacks.popLast(),
            let payment = book[signing.key]
        {
            signing.draft.transaction = cheaper
            return try signReplacement(signing.draft, of: payment)
        }
        let signed = try result.get()
        noteFreeze(false)
        // A client without an id that has left believes that nothing was sent.
        if job.hasClientLeft, let order = job.order, !order.variant.hasID { throw .clientLeft }
        signing.isRepeat = try store(signed, for: signing)
        recoverRivals(in: signing.draft.slot, of: signed.id)
        if !signing.draft.isCancellation, book[signing.key]?.isStopped == true {
            // The stop has come while this was being signed.
            watch.noteActivity(at: now)
            return finish(
                job.isContinuedBySigner || job.order == nil ? .success(.recorded) : .failure(.stillCancelling))
        }
        watch.noteActivity(at: now)
        broadcaster.beginFirstBroadcast(in: signing.draft.slot, at: now, settings)
        perform(.broadcast(Broadcast(signed: signed, transaction: signing.draft.transaction, mode: .first)))
        lookahead.recordProgress(at: now)
        guard job.overlapsBroadcasts else { return job.awaitBroadcast(of: signed, signing) }
        // With an ID, no reply of the node fails a payment, so the next job needn't wait for that.
        firstBroadcasts.begin(signed.id, in: signing.draft.slot, isOrdered: Family.slots == .byUse)
        guard job.isFollowed, let call = job.call else { return finish(.success(.transaction(signed.id))) }
        jobs.removeFirst()
        reply(.success(.transaction(signed.id)), to: call)
    }

    /// - Returns: whether the payment has sent these bytes before.
    private mutating func store(_ signed: SignedBytes, for signing: Job<Family>.Signing) throws(SignerError) -> Bool {
        let slot = signing.draft.slot
        guard var payment = book[signing.key], let place = payment.attempts.lastIndex(where: signing.isUnsigned),
            [.open, .unexplained].contains(payment.attempts[place].status)
        else { throw .slotTaken }
        let occupants = book.occupants(of: slot)
        let same = occupants.first { $0.attempt.id == signed.id }
        if let same, same.attempt.isSent {
            guard same.key == payment.key else { throw .slotTaken }
            book.update(payment.key) { $0.attempts.remove(at: place) }
            return true
        }
        // Two equal payments can get the same bytes, and these must count for only one of them.
        if let same, same.key != payment.key { book.update(same.key) { $0.forgetSignature(signed.id) } }
        payment.attempts[place].signature = .sent(signed.id, bytes: signed.bytes)
        payment.attempts[place].rank = (occupants.last?.attempt.rank ?? 0) + 1
        payment.attempts.removeAll { $0.signature == .logged(signed.id) && $0.status.isWatched }
        if signing.phaseBefore == nil {
            var sending = payment.sending
            sending.replacement = nil
            payment.phase = .sending(sending)
            perform(
                .notify(
                    .replacementSigned(id: payment.id, slot, signed.id, isCancellation: signing.draft.isCancellation)))
        } else {
            payment.phase = .sending(Sending())
            payment.since = now
            payment.repeatMark = payment.isProtectedByRepeatMark ? .undelivered : nil
            schedule.forget(payment.key)
            for next in book.payments(in: slot + 1) { schedule.wake(next.key) }
        }
        book.save(payment)
        return false
    }

    // MARK: The node's reply

    mutating func broadcastEnded(_ nodeReply: BroadcastReply, ofEndedJob item: FirstBroadcasts.Item) {
        let delivery = recordFirstReply(nodeReply, in: item.slot, isNewPayment: true)
        firstBroadcasts.record(delivery, of: item)
        describeDelay(in: item.slot)
        for held in firstBroadcasts.takeDueReplies() { reply(held.result, to: held.call) }
        let overtakers = firstBroadcasts.takeOvertakers()
        if standing.obstacle == nil { rebroadcast(overtakers, onlyIfDropped: false) }
    }

    private mutating func recordFirstReply(_ reply: BroadcastReply, in slot: Slot, isNewPayment: Bool) -> Delivery {
        let delivery = family.classify(reply, in: slot, isNewPayment: isNewPayment)
        broadcaster.record(delivery, in: slot, at: now, settings)
        if case .slotUsed = delivery { watch.hurry() }
        return delivery
    }

    /// For the active job's own broadcast.
    mutating func broadcastEnded(_ reply: BroadcastReply) throws(SignerError) {
        guard case .broadcasting(let signing, let signed) = job.stage else { return }
        let slot = signing.draft.slot
        let order = job.order
        let isNewPayment = signing.phaseBefore != nil && order?.variant.namedSlot == nil
        let delivery = recordFirstReply(reply, in: slot, isNewPayment: isNewPayment)
        if let order, !order.variant.hasID {
            return try endOrderWithoutID(after: delivery, signing, signed.id, isNewPayment: isNewPayment)
        }
        // With an id, no reply of the node fails a payment. The signer keeps sending it, so the client gets its ID.
        describeDelay(in: slot)
        finish(.success(order == nil ? .recorded : .transaction(signed.id)))
    }

    /// Such a client has only the node's reply, so nothing is sent behind its back after a certain refusal.
    private mutating func endOrderWithoutID(
        after delivery: Delivery, _ signing: Job<Family>.Signing, _ id: TransactionID, isNewPayment: Bool
    ) throws(SignerError) {
        switch delivery {
        case .accepted, .alreadyKnown:
            finish(.success(.transaction(id)), delivering: isNewPayment ? signing.key : nil)
        case .unclear(let error):
            finish(.failure(.mayBeSent(id, after: error)))
        case .slotUsed(let error) where isNewPayment:
            book.update(signing.key) { $0.wasDropped = true }
            finish(.failure(.mayBeSent(id, after: error)))
        case .slotUsed(let error), .poolFull(let error), .refused(let error, _):
            withdraw(id, signing)
            throw error
        }
    }

    /// The attempt stays, like one that the gateway has refused.
    private mutating func withdraw(_ id: TransactionID, _ signing: Job<Family>.Signing) {
        guard !signing.isRepeat, book.mined[signing.draft.slot]?.transaction != id else { return }
        broadcaster.forget(signing.draft.slot)
        book.update(signing.key) { payment in
            guard payment.attempts.contains(where: { $0.id == id && $0.status.isWatched }) else { return }
            payment.forgetSignature(id)
            guard let phase = signing.phaseBefore else { return }
            payment.phase = phase
            payment.repeatMark = nil
        }
    }

    // MARK: Failures

    /// Ends the active job.
    mutating func fail(with error: SignerError) {
        if error.reason == Reason.frozen.rawValue { noteFreeze(true) }
        switch error.setback {
        case .needsApprovals, .inboxFull, .declined, .rejected: lookahead.recordProgress(at: now)
        case .unscreened, .outage, .delay, .obstacle: lookahead.recordSetback()
        }
        switch (job.task, job.stage) {
        case (_, .signing(let signing)) where signing.phaseBefore == nil,
            (_, .readingLog(let signing, _)) where signing.phaseBefore == nil:
            noteRefusal(ofReplacement: signing.draft.isCancellation ? "cancellation" : "bump", of: signing.key, error)
        case (.bump(_, let slot), _) where error.circumstance == .feeLimitReached:
            broadcaster.noteFeeLimit(error.sentence, in: slot)
            describeDelay(in: slot)
        case (.bump(_, let slot), _) where error.circumstance == .lowPrice:
            broadcaster.noteLowPrice(error.sentence, lacksFunds: error.lacksFunds, in: slot)
            describeDelay(in: slot)
        case (.pay(let order, _), _):
            guard let payment = activePayment else { return endUnsigned(order, after: error) }
            let isDecision = error.reason == Reason.rejected.rawValue || error.isOf(.screeningDenied)
            let endsStuckState = payment.hasExpiredTooOften && (isDecision || error.isOf(.screeningPending))
            if [.waiting, .rejected].contains(payment.state.name) || endsStuckState {
                return endUnsigned(order, after: error)
            }
            if let id = order.terms.id, id == payment.id, let first = payment.firstTransaction {
                return finish(.success(.transaction(first)))
            }
        case (.correct(let order, _), _):
            noteUnloggedStops(after: error)
            return endCorrection(by: order, after: error)
        case (.logStops(let result), _):
            noteUnloggedStops(after: error)
            if job.stopsWithoutPayment.isEmpty { return finish(result.withoutRejection) }
        case (.cancel(let key), _):
            if book[key]?.awaitsLog == true { noteUnloggedStops(after: error) }
            // The next payment could no more replace a transaction with blobs than a cancellation can.
            if book[key]?.slotToCancel != nil, error.reason != Reason.notSupported.rawValue, !error.isOf(.cannotCancel)
            {
                noteRefusal(ofReplacement: "cancellation", of: key, error)
            }
        case (.bump, _), (.check, _), (.compareWithChain, _), (.confirm, _): break
        }
        // Such a cancellation continues by itself.
        if case .cancel(let key) = job.task, book[key]?.isStopped == true, error.passesWithoutPerson {
            return finish(.success(.recorded))
        }
        finish(.failure(error))
    }
}

extension Result<Reply, SignerError> {
    /// While the audit log lacks a rejection, its client reads from the payment what that waits for.
    fileprivate var withoutRejection: Self {
        guard case .failure(let error) = self, [.rejected, .declined].contains(error.setback) else { return self }
        return .success(.recorded)
    }
}

extension SignerError {
    var passesWithoutPerson: Bool { setback == .outage || reason == Reason.noGrant.rawValue }
}

extension Job.Signing {
    fileprivate func isUnsigned(_ attempt: Attempt<Family>) -> Bool {
        attempt.signature == .requested && attempt.slot == draft.slot && attempt.transaction == draft.transaction
    }
}

extension Payment {
    func order(
        for transaction: Chain.Transaction, in slot: Slot, maxFee: String?, isCancellation: Bool = false
    ) -> SignatureOrder<Chain> {
        let paysAnew = firstTransaction == nil && !isCancellation
        // A row that a person has singled out needs a decision of its own.
        let list = paysAnew && !review.wasRejectedAlone ? summary.list : nil
        return SignatureOrder(
            slot: slot, transaction: transaction, id: id, note: marked(note), maxFee: maxFee,
            toWallet: isCancellation ? nil : summary.toWallet,
            requiresApprovals: review.requiresApprovals && firstTransaction == nil, list: list)
    }

    /// Tells approvers why they see a payment again that they have decided on before.
    package func marked(_ note: String?) -> String? {
        let expiry =
            expiredSignatures > 0
            ? "Replaces an expired transaction that was never mined (attempt \(expiredSignatures + 1))." : nil
        let marks = [
            review.markOfCorrection, review.doubt.map { NoteMark.doubt.text($0) }, markOfCancellation, expiry,
            review.mark,
        ]
        guard marks.contains(where: { $0 != nil }) else { return note }
        var text = (marks + [note]).compactMap(\.self).joined(separator: " ")
        while text.utf8.count > SignatureOrder<Chain>.mostNoteBytes { text.removeLast() }
        return text
    }

    mutating func forgetSignature(_ id: TransactionID) {
        for place in attempts.indices where attempts[place].id == id && attempts[place].status.isWatched {
            attempts[place].signature = .requested
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeCache
import SignerAPI
import TextFormats

// Stores stops, brings them into the audit log, and applies those that it has. `Stops.swift` has the argument.

/// What a sender wants for many rows at once.
package enum StopWish: Sendable {
    /// It leaves out those that the journal shows as signed, whose cancellation would cost a fee.
    case cancel
    /// For waiting rows that their file no longer has.
    case holdAsLost
}

/// All that the audit log has shown of people's decisions on one ID.
package struct LoggedDecision<Chain: ChainTypes>: Sendable {
    /// In its usual spelling.
    let id: String
    let review: Review
    /// The journal's present row, if it's of this account.
    let earlier: Payment<Chain>?

    package init(id: String, review: Review, earlier: Payment<Chain>?) {
        self.id = id
        self.review = review
        self.earlier = earlier
    }
}

extension Engine {
    // MARK: Wishes

    /// It needs no turn, no node and no gateway.
    mutating func storeCancellation(of key: PaymentKey) {
        if book.storeCancellation(of: key, at: now) { schedule.forget(key) }
    }

    mutating func stop(_ payments: [Payment<Family>], as wish: StopWish, from call: CallID) {
        for row in payments {
            book.adopt(row)
            guard let payment = book[row.key], payment.firstTransaction == nil else { continue }
            switch wish {
            case .cancel:
                lookUp(payment)
                storeCancellation(of: payment.key)
            case .holdAsLost: holdAsLost(payment)
            }
        }
        enqueue(.logStops(then: .success(.recorded)), from: call)
    }

    private mutating func holdAsLost(_ payment: Payment<Family>) {
        guard case .waiting = payment.phase, payment.state.name == .waiting, !payment.isLostRow else { return }
        withdrawRequests(of: payment.key)
        book.update(payment.key) { [now] in
            $0.addHold(at: now)
            $0.phase = .waiting(.lostRow, continues: false)
        }
        schedule.forget(payment.key)
    }

    /// For IDs that the signer hadn't received. The journal has their wishes already.
    mutating func logWithoutPayment(_ stops: [PaymentStop], _ decisions: [LoggedDecision<Family>], from call: CallID) {
        // This journal's own marks must not hold the rows that it had accepted before.
        take(decisions.filter { !$0.id.hasPrefix(ListMark.prefix) })
        enqueue(.logStops(then: .success(.recorded)), from: call)
        jobs[jobs.count - 1].stopsWithoutPayment = stops
    }

    // MARK: To the audit log

    /// Whether the reply to the active job's order must wait until the log has had its chance.
    var mustLogBeforeReply: Bool {
        guard job.call != nil, job.isContinuedBySigner, let payment = activePayment, payment.awaitsLog else {
            return false
        }
        return switch payment.phase {
        case .rejected, .cancelled: true
        // The holds of a long list share their entries.
        case .waiting: stopWatch.isDue(at: now)
        case .sending: false
        }
    }

    /// Sends the next of the account's stops. The job then repeats its step.
    ///
    /// - Returns: true once the log has them all.
    mutating func logStops() throws(SignerError) -> Bool {
        // Sending these again would only fill the log. They go once more when it can be read.
        let postponed = standing.blindSpot == nil ? [] : unconfirmedStops
        let stops = nextStops(besides: postponed)
        guard !stops.isEmpty || !postponed.isEmpty else { return true }
        guard !settings.isDepositAddress else {
            settle(stops)
            return false
        }
        try requireCompleteJournal()
        // A gateway's fence doesn't know what its peers have signed.
        let claimsUnsigned = stops.contains { [.cancel, .cancelTerms, .correct].contains($0.kind) }
        if claimsUnsigned || stops.isEmpty, job.readingCount == 0, beginReading() { return false }
        guard !stops.isEmpty else {
            let error = SignerError.unconfirmedCancellation(standing.blindSpot ?? "")
            guard job.stopsWithoutPayment.isEmpty else { throw error }
            noteUnloggedStops(after: error)
            return true
        }
        guard try hasComparedNonces() else { return false }
        job.awaitLogging(of: stops)
        perform(.logStops(stops, positions: standing.positions))
        return false
    }

    private func nextStops(besides postponed: Set<PaymentStop>) -> [PaymentStop] {
        var stops: [PaymentStop] = []
        for key in book.unlogged.sorted() where stops.count < StopCall.mostStops {
            guard let payment = book[key], let id = payment.id else { continue }
            for stop in payment.review.stops where stop.status != .logged {
                let next = PaymentStop(stop.kind, of: id, terms: stop.terms)
                if !postponed.contains(next) { stops.append(next) }
            }
        }
        // A new correction must follow an earlier one.
        stops += job.stopsWithoutPayment.filter { !postponed.contains($0) }.prefix(StopCall.mostStops)
        var seen: Set<PaymentStop> = []
        return stops.filter { seen.insert($0).inserted }.pages(ofBytes: StopCall.safeBytes).first ?? []
    }

    /// `cancelled` leads people to pay again, so a nonce that no log explains must be settled first. A node that is
    /// down holds up only an attempt whose signature could be in a missing part of the log.
    private mutating func hasComparedNonces() throws(SignerError) -> Bool {
        guard Family.slots.canBeTakenByOthers, !unreportedCancellations.isEmpty else { return true }
        do throws(SignerError) {
            guard let quote = try quote(for: nil) else { return false }
            for slot in doubtfulSlots { try family.requireUnused(slot, by: quote, in: book) }
        } catch {
            guard doubtfulSlots.isEmpty else { throw error }
        }
        // The quote can have made an outcome unknown.
        if !unreportedCancellations.isEmpty { try family.requireMatchingChain(forID: true) }
        return true
    }

    /// The payments that are `cancelled` as soon as the audit log has that.
    private var unreportedCancellations: [Payment<Family>] {
        book.unlogged.sorted().compactMap { book[$0] }.filter { $0.isStopped && $0.state.name == .waiting }
    }

    private var doubtfulSlots: [Slot] {
        guard !standing.hasWholeLog else { return [] }
        return unreportedCancellations.flatMap { $0.attempts }.filter { $0.status == .open }.map { $0.slot }
    }

    mutating func loggingEnded(_ result: Result<String?, SignerError>) throws(SignerError) {
        guard case .loggingStops(let stops) = job.stage else { return }
        switch result {
        case .success:
            stopWatch.end(hasFailed: false, at: now)
            let unconfirmed: Set<PaymentStop> = standing.blindSpot == nil ? [] : Set(stops.filter { needsLog($0) })
            unconfirmedStops = unconfirmedStops.subtracting(stops).union(unconfirmed)
            settle(stops.filter { !unconfirmed.contains($0) })
        case .failure(let error) where error.reason == Reason.logUnread.rawValue:
            try readLog(before: nil, offering: error.refusal?.position)
        case .failure(let error):
            // No journal can continue a payment for a caller that the rules don't let pay from this address.
            if error.reason == Reason.notPermitted.rawValue { settle(stops.filter { $0.kind == .reject }) }
            throw error
        }
    }

    /// Whether `cancelled` would rest on the word that no other journal has had the ID signed. A payment that is
    /// cancelled by a transaction with its nonce has the chain's word instead, and must not wait to be outbid.
    private func needsLog(_ stop: PaymentStop) -> Bool {
        guard stop.kind == .cancel || stop.kind == .cancelTerms else { return false }
        return book.payment(withID: stop.paymentID)?.slotToCancel == nil
    }

    private mutating func settle(_ stops: [PaymentStop]) {
        for stop in stops {
            guard let key = book.payment(withID: stop.paymentID)?.key else { continue }
            book.update(key) { payment in
                let place = payment.review.stops.firstIndex { $0.kind == stop.kind && $0.terms == stop.terms }
                if let place { payment.review.stops[place].status = .logged }
                payment.review.logObstacle = nil
            }
        }
        let settled = Set(stops)
        if job.stopsWithoutPayment.contains(where: settled.contains) { job.hasLoggedStops = true }
        job.stopsWithoutPayment.removeAll(where: settled.contains)
        job.startOver()
    }

    /// Tells each payment what its stop waits for.
    mutating func noteUnloggedStops(after error: SignerError) {
        guard !book.unlogged.isEmpty else { return }
        stopWatch.end(hasFailed: true, at: now)
        for key in book.unlogged {
            guard var review = book[key]?.review, review.awaitsLog else { continue }
            review.logObstacle = error.sentence
            // Most tries end as the one before, and need no write.
            if review != book[key]?.review { book.update(key) { $0.review = review } }
        }
    }

    // MARK: From the audit log

    mutating func take(_ decisions: [LoggedDecision<Family>]) {
        let reviews = Dictionary(decisions.map { ($0.id, $0.review) }) { _, last in last }
        // These have read the journal before it had the decisions.
        var hasNews = false
        for place in jobs.indices {
            if jobs[place].receive(reviews) { hasNews = true }
        }
        for number in Array(jobsInScreening.keys) { _ = jobsInScreening[number]?.receive(reviews) }
        if hasNews { importCount += 1 }
        holdLists(markedBy: Set(reviews.keys.filter { $0.hasPrefix(ListMark.prefix) }))
        for decision in decisions {
            if let earlier = decision.earlier { book.adopt(earlier) }
            guard let payment = book.payment(withID: decision.earlier?.id ?? decision.id) else { continue }
            apply(stopsOf: decision.review, to: payment)
            apply(requestsOf: decision.review, to: payment.key)
        }
    }

    /// The journal can't tell which of its rows have come after another journal's hold, so all unsigned ones count.
    private mutating func holdLists(markedBy marks: Set<String>) {
        guard !marks.isEmpty else { return }
        let caller = settings.caller
        let isHeld = { (list: String) in marks.contains(ListMark.id(ofList: list, caller: caller)) }
        var hasNews = false
        for place in jobs.indices {
            if jobs[place].hold(ifInList: isHeld) { hasNews = true }
        }
        for number in Array(jobsInScreening.keys) { _ = jobsInScreening[number]?.hold(ifInList: isHeld) }
        for payment in book.payments.values where payment.caller == caller && payment.firstTransaction == nil {
            guard case .waiting = payment.phase, let list = payment.summary.list, isHeld(list) else { continue }
            book.update(payment.key) { $0.review.hold() }
            hasNews = true
        }
        if hasNews { importCount += 1 }
    }

    /// Also for the signatures of other addresses.
    mutating func apply(stopsOf logged: Review, to old: Payment<Family>) {
        var payment = old
        let isRejected = logged.stops.contains { $0.kind == .reject && !old.review.has($0) }
        let isCancelled = logged.stops.contains { $0.kind == .cancel && !old.review.has($0) }
        payment.review.merge(stopsOf: logged)
        guard payment.review != old.review else { return }
        // An ID that this journal had accepted by then is the same payment, whatever terms the other one had for it.
        if isCancelled, payment.caller != nil, !payment.isStopped {
            payment.review.add(stop: StoredStop(.cancel, of: payment.effect, status: .logged))
        }
        if isRejected { payment.takeLoggedRejection() }
        if case .waiting = payment.phase, let conflict = payment.review.conflict(withEffect: payment.effect) {
            payment.phase = .waiting(Refusal(conflict, after: nil), continues: false)
        }
        importCount += 1
        book.save(payment)
    }

    /// The log doesn't tell a list's rejection from that of one row, so a dry run must come before a rejection counts.
    private mutating func apply(requestsOf logged: Review, to key: PaymentKey) {
        guard let payment = book[key], case .waiting = payment.phase else { return }
        var review = payment.review
        review.merge(recovered: Review(exposure: logged.exposure))
        if !logged.rejections.isEmpty {
            review.hold()
            loggedRejections[key] = logged.rejections
        }
        guard review != payment.review else { return }
        importCount += 1
        book.update(key) { $0.review = review }
    }

    /// Gives a row to an order that the audit log shows as cancelled, so that its client can read that.
    mutating func recordLoggedCancellation(of order: ClassifiedOrder<Family>) {
        guard activePayment == nil, order.terms.review.recovered?.cancels(order.terms.effect) == true else { return }
        var payment = newPayment(for: order).accepting(order.terms)
        payment.caller = settings.caller
        book.save(payment)
    }
}

extension SignerError {
    fileprivate static func unconfirmedCancellation(_ cause: String) -> SignerError {
        SignerError(
            .gatewayUnavailable,
            "Until the signer can read the audit log, it can't rule out that another journal has paid this ID. \(cause)"
        )
    }
}

extension Payment {
    fileprivate mutating func takeLoggedRejection() {
        let refusal = Refusal(
            explanation: "The audit log shows that a signer has rejected this payment. To pay it, send it again.")
        switch phase {
        case .waiting(_, continues: true): phase = .rejected(refusal)
        case .sending where !attempts.contains(where: { $0.expires }): review.requireRepeatAfterLostSlot()
        case .sending where !attempts.contains(where: { $0.receipt != nil }):
            // Its transaction has expired since, and must not be rebuilt.
            stopSending()
            phase = .rejected(refusal)
        case .waiting, .sending, .rejected, .cancelled: break
        }
    }
}

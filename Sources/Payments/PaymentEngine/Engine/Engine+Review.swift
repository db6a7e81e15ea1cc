// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import SignerAPI
import TextFormats

// Keeps the review of the active job's payment up to date. `Review.swift` has the argument.

extension Engine {
    /// With the terms of the active job's order; nil for a bump or a cancellation.
    private var acceptedReview: Review? {
        job.order.map { (activePayment ?? blankPayment(for: $0)).accepting($0.terms).review }
    }

    var requiresApprovals: Bool { acceptedReview?.requiresApprovals == true }

    /// A dry run's verdict, except that a passing condition makes a payment wait instead of asking people. A client
    /// that waits for its response has no other way than to ask them.
    func verdict(in run: DryRun) -> DryRun.Verdict {
        if case .refused(let error) = run.verdict, run.passingCondition == nil,
            error.reason == Reason.notPermitted.rawValue, let doubt = acceptedReview?.doubt
        {
            return .refused(.doubted(doubt, error))
        }
        guard job.isContinuedBySigner else { return run.verdict }
        switch (run.verdict, run.passingCondition) {
        case (.needsApprovals, let condition?) where !requiresApprovals:
            return .refused(.waiting(for: condition, canAskPeople: true))
        case (.refused, let condition?): return .refused(.waiting(for: condition, canAskPeople: false))
        case (.refused(let error), nil)
        where error.reason == Reason.notPermitted.rawValue && acceptedReview?.isHeldOnlyBySender == true:
            return .refused(.noApprovers(error, isLogged: acceptedReview?.isHeldByStop == true))
        case (.wouldSign, _), (.needsApprovals, _), (.refused, nil): return run.verdict
        }
    }

    /// - Throws: a rejection that the journal didn't have yet.
    mutating func review(_ run: DryRun) throws(SignerError) {
        if job.order?.variant.hasID == true {
            updateReview { [now] review in
                review.compare(withInbox: run.requests, at: now)
                if case .needsApprovals(entry: .some) = run.verdict, run.passingCondition == nil { review.hold() }
                if run.isStopped, !review.isHeldByStop { review.hold() }
            }
        }
        try record(run.rejections)
        guard let key = job.key, let logged = loggedRejections.removeValue(forKey: key) else { return }
        updateReview { $0.merge(recovered: Review(rejections: logged)) }
        if let order = job.order, let rejection = activePayment?.rejection(repeatedBy: order.terms) {
            throw SignerError(rejection)
        }
    }

    /// Records the response to the request for a payment's first signature.
    ///
    /// - Throws: a rejection that has arrived since the last dry run. The signature must then be discarded.
    mutating func review(
        _ result: Result<some Sendable, SignerError>, _ news: Rejections, of signing: Job<Family>.Signing
    ) throws(SignerError) {
        guard let payment = book[signing.key], let start = signing.requested else { return }
        guard case .failure(let error) = result else {
            updateReview { $0.endRequest(begunAt: start, waitingAs: nil) }
            return try record(news)
        }
        if error.isDecisionOfGateway { updateReview { $0.endRequest(begunAt: start, waitingAs: error.openRequest) } }
        if payment.id != nil, let rejection = error.rejection(ofNote: payment.marked(payment.note)) {
            updateReview { $0.add([rejection]) }
            if let ofList = rejection.ofList { rejectList(ofList) }
        }
        if error.reason == Reason.paymentStopped.rawValue { updateReview { $0.hold() } }
        guard error.setback == .needsApprovals || error.setback == .inboxFull else { return }
        guard let condition = error.refusal?.passingCondition, !payment.review.requiresApprovals else {
            // Also if the inbox is full, because the client is told that approvers will see it.
            if error.openRequest != nil || job.isContinuedBySigner { updateReview { $0.hold() } }
            return
        }
        // The condition has begun since the dry run.
        guard job.isContinuedBySigner else { return }
        if error.openRequest != nil { withdrawRequests(of: payment.key) }
        throw .waiting(for: condition, canAskPeople: true)
    }

    private mutating func record(_ news: Rejections) throws(SignerError) {
        guard let order = job.order, order.variant.hasID, let accepted = acceptedReview else { return }
        let ofList = news.ofList.flatMap { accepted.wasSent(after: $0) ? nil : $0 }
        var new: Rejection?
        updateReview { new = $0.add(news.ofPayment) }
        if let ofList {
            let note = activePayment.map { $0.accepting(order.terms) }.map { $0.marked($0.note) } ?? order.terms.note
            let rejection = new ?? Rejection(note: note, with: ofList)
            updateReview { $0.add([rejection]) }
            rejectList(ofList)
            if let key = job.key, new == nil { withdrawRequests(of: key) }
            throw SignerError(rejection)
        }
        if let new, accepted.applies(new), new.ofList.map(accepted.wasSent(after:)) != true { throw SignerError(new) }
    }

    /// Also stores what a recovery has found. It does nothing for a bump or a cancellation.
    mutating func updateReview(_ change: (inout Review) -> Void) {
        guard let order = job.order else { return }
        let earlier = activePayment
        let before = earlier?.review ?? Review()
        var review = before
        if let recovered = order.terms.review.recovered { review.merge(recovered: recovered) }
        change(&review)
        guard review != before else { return }
        var payment = earlier ?? newPayment(for: order)
        payment.review = review
        book.save(payment)
    }

    // MARK: Lists

    /// Rejects the other unsigned rows of the active payment's list, unless they were sent after that rejection.
    private mutating func rejectList(_ rejection: ListRejection) {
        guard let order = job.order, let name = activePayment?.accepting(order.terms).summary.list else { return }
        rejectedLists.append(RejectedList(caller: settings.caller, name: name, rejection: rejection))
        for row in book.payments.values where row.summary.list == name && row.key != job.key {
            guard row.caller == settings.caller, case .waiting = row.phase, row.firstTransaction == nil,
                !row.review.wasSent(after: rejection)
            else { continue }
            let own = Rejection(note: row.marked(row.note), with: rejection)
            book.update(row.key) { [now] in
                $0.review.add([own])
                $0.reject(Refusal(SignerError(own), after: nil), at: now)
            }
            withdrawRequests(of: row.key)
            schedule.forget(row.key)
        }
    }
}

extension SignerError {
    /// A server error can also come after the request has entered the inbox.
    fileprivate var isDecisionOfGateway: Bool { refusal != nil && status < 500 }

    /// nil unless the gateway has responded with `rejected`.
    fileprivate func rejection(ofNote note: String?) -> Rejection? {
        guard reason == Reason.rejected.rawValue else { return nil }
        var rejection = Rejection(
            note: note, name: fields.rejectedBy, reason: fields.rejectionReason, request: refusal?.inboxRequest)
        rejection.listTime = fields.listRejected.map { Moment(milliseconds: $0) }
        return rejection
    }
}

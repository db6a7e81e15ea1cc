// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import SignerAPI
import TextFormats

// Keeps the review of the active job's payment up to date. `Review.swift` has the argument.

extension Engine {
    /// Ends an order that repeats a rejected request. It asks neither a node nor the gateway.
    mutating func requireNoRejection(of order: Order<Family>) throws(SignerError) {
        if let recovered = order.recoveredReview { updateReview { $0.merge(recovered: recovered) } }
        guard let payment = jobs[0].key.flatMap({ book[$0] }),
            let rejection = payment.rejection(ofRepeatWithNote: order.note)
        else { return }
        throw SignerError(rejection)
    }

    /// - Returns: false if the dry run has led to a hold, and its verdict is one that only applies without the hold.
    /// - Throws: a rejection that the journal didn't have yet.
    mutating func review(_ run: DryRun) throws(SignerError) -> Bool {
        var isNewHold = false
        updateReview { [now] review in
            let wasRequired = review.requiresApprovals
            review.compare(withInbox: run.requests, at: now)
            if case .needsApprovals(entry: .some) = run.verdict, !run.hasPassingCause { review.hold() }
            isNewHold = review.requiresApprovals && !wasRequired
        }
        try record(run.requests?.rejections ?? [])
        guard case .wouldSign = run.verdict else { return true }
        return !isNewHold
    }

    /// Records the response to the request for a payment's first signature.
    ///
    /// - Throws: a rejection that has arrived since the last dry run. The signature must then be discarded.
    mutating func review(
        _ result: Result<some Sendable, SignerError>, _ rejections: [Rejection], of signing: Job<Family>.Signing
    ) throws(SignerError) {
        guard let payment = book[signing.key], let start = signing.requested else { return }
        switch result {
        case .success:
            updateReview { $0.endRequest(begunAt: start, waitingAs: nil) }
            try record(rejections)
        case .failure(let error):
            if error.isDecisionOfGateway {
                updateReview { $0.endRequest(begunAt: start, waitingAs: error.openRequest) }
            }
            if let refusal = error.refusal, error.openRequest != nil, !refusal.hasPassingCause {
                updateReview { $0.hold() }
            }
            if let rejection = error.rejection(ofNote: payment.marked(payment.note)) {
                updateReview { $0.add([rejection]) }
            }
        }
    }

    private mutating func record(_ rejections: [Rejection]) throws(SignerError) {
        var new: Rejection?
        updateReview { new = $0.add(rejections) }
        if let new { throw SignerError(new) }
    }

    /// Does nothing for a bump, a cancellation or a payment without an ID.
    private mutating func updateReview(_ change: (inout Review) -> Void) {
        guard case .pay(let order, _) = jobs[0].task, order.id != nil else { return }
        let earlier = jobs[0].key.flatMap { book[$0] }
        let before = earlier?.review ?? Review()
        var review = before
        change(&review)
        guard review != before else { return }
        var payment = earlier ?? newPayment(for: order)
        payment.review = review
        book.save(payment)
    }
}

extension SignerError {
    /// A server error can also come after the request has entered the inbox.
    fileprivate var isDecisionOfGateway: Bool { refusal != nil && status < 500 }

    /// nil unless the gateway has responded with `rejected`.
    fileprivate func rejection(ofNote note: String?) -> Rejection? {
        guard reason == Reason.rejected.rawValue else { return nil }
        return Rejection(
            note: note, name: fields.rejectedBy, reason: fields.rejectionReason, request: refusal?.inboxRequest)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import SignerAPI
import TextFormats

// Gives a payment its new terms. That takes a job of its own, because another one may still work with the old terms.

extension Engine {
    /// - Returns: false unless the order is a correction. Otherwise, the old terms don't continue any more.
    mutating func beginCorrection(
        by order: ClassifiedOrder<Family>, of earlier: Payment<Family>?, _ retry: EngineRequest<Family>.Retry,
        from call: CallID
    ) -> Bool {
        guard isCorrection(order, of: earlier) else { return false }
        if let earlier, case .waiting(let refusal, _) = earlier.phase {
            let words = "Its sender has begun to correct it. To continue, send the correction again."
            book.update(earlier.key) {
                $0.phase = .waiting(Refusal(explanation: words, request: refusal?.request), continues: false)
            }
        }
        enqueue(.correct(order, retry), from: call)
        return true
    }

    private func isCorrection(_ order: ClassifiedOrder<Family>, of earlier: Payment<Family>?) -> Bool {
        guard order.variant.hasID else { return false }
        guard let earlier else { return order.terms.review.correctsLoggedPayment(to: order.terms.effect) }
        return earlier.takesTerms(of: order.terms)
    }

    /// The terms change only once a gateway has admitted the stop, because the journal then has every signature. The
    /// job continues as that of any order, which refuses other terms for a payment that has turned out to be signed.
    mutating func correct(by order: ClassifiedOrder<Family>) throws(SignerError) {
        job.key = earlierPayment(of: order)?.key
        job.stopsWithoutPayment = []
        guard isCorrection(order, of: activePayment), let id = activePayment?.id ?? order.terms.id else {
            return job.proceedToPayment()
        }
        try requireCompleteJournal()
        if let earlier = activePayment, Family.transactionsExpire, earlier.hasLiveAttempt {
            // No new transaction could compete with it.
            book.update(earlier.key) { [now] in $0.addHold(at: now) }
            throw .mustWait(for: earlier, "has not expired")
        }
        let effect = order.terms.effect
        guard job.hasLoggedStops || activePayment?.review.isCorrected(to: effect) == true else {
            job.stopsWithoutPayment = [PaymentStop(.correct, of: id, terms: StoredStop.digest(of: effect))]
            _ = try logStops()
            return
        }
        storeCorrection(by: order) { $0.review.add(stop: StoredStop(.correct, of: effect, status: .logged)) }
        job.proceedToPayment()
    }

    /// During an outage, the journal keeps a correction as a wish, unless the response to a request for a signature
    /// may have been lost.
    mutating func endCorrection(by order: ClassifiedOrder<Family>, after error: SignerError) {
        guard error.passesWithoutPerson, order.variant.signerContinues, isCorrection(order, of: activePayment),
            activePayment?.hasLiveAttempt != true
        else {
            if let key = job.key { withdrawRequests(of: key) }
            return finish(.failure(error))
        }
        storeCorrection(by: order) {
            $0.phase = .waiting(Refusal(.correctionUnlogged, after: nil), continues: true)
            $0.review.logObstacle = error.sentence
        }
        if let payment = activePayment { schedule.resume(payment, at: now) }
        finish(.success(.recorded))
    }

    private mutating func storeCorrection(by order: ClassifiedOrder<Family>, _ change: (inout Payment<Family>) -> Void)
    {
        let earlier = activePayment
        var payment = (earlier ?? newPayment(for: order)).corrected(by: order.terms)
        payment.caller = settings.caller
        payment.since = now
        change(&payment)
        book.save(payment)
        lastRequests[payment.key] = nil
        approvalsNeeded[payment.key] = nil
        schedule.forget(payment.key)
    }
}

extension Payment {
    fileprivate var hasLiveAttempt: Bool { attempts.contains { $0.status.isWatched } }
}

extension SignerError {
    static let correctionUnlogged = SignerError(
        .gatewayUnavailable, "The payment is corrected, and goes to the approvers next."
    ).marked(as: .passingCondition)
}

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

    /// The job then continues as that of any order, which refuses other terms for a payment that was signed meanwhile.
    mutating func correct(by order: ClassifiedOrder<Family>) throws(SignerError) {
        job.key = earlierPayment(of: order)?.key
        if isCorrection(order, of: activePayment) {
            try requireCompleteJournal()
            if let earlier = activePayment, try !isProvenUnsigned(earlier) { return }
            var payment = (activePayment ?? newPayment(for: order)).corrected(by: order.terms)
            payment.caller = settings.caller
            payment.since = now
            book.save(payment)
            lastRequests[payment.key] = nil
            approvalsNeeded[payment.key] = nil
            schedule.forget(payment.key)
        }
        // The gateway withdraws the old request with the stop, so that must come before the new one.
        if activePayment?.awaitsLog == true, try !logStops() { return }
        job.proceedToPayment()
    }

    /// The response to a request for a signature may have been lost. Once a gateway has admitted a stop, the journal
    /// has every signature.
    ///
    /// - Returns: false if the job must repeat its step.
    private mutating func isProvenUnsigned(_ payment: Payment<Family>) throws(SignerError) -> Bool {
        let live = payment.attempts.filter { $0.status.isWatched }
        guard !live.isEmpty else { return true }
        guard job.hasLoggedStops else {
            if !payment.awaitsLog {
                book.update(payment.key) { [now] in $0.review.add(stop: StoredStop(.hold, of: $0.effect, at: now)) }
            }
            _ = try logStops()
            return false
        }
        // No new transaction could compete with it.
        guard !Family.transactionsExpire else { throw .mustWait(for: payment, "has not expired") }
        return true
    }

    /// A correction that the journal has continues by itself, once the audit log has it too.
    mutating func endCorrection(by order: ClassifiedOrder<Family>, after error: SignerError) {
        guard let payment = activePayment else { return finish(.failure(error)) }
        guard payment.effect == order.terms.effect, !payment.isOutdated, order.variant.signerContinues,
            case .waiting = payment.phase
        else {
            withdrawRequests(of: payment.key)
            return finish(.failure(error))
        }
        book.update(payment.key) { $0.phase = .waiting(Refusal(.correctionUnlogged, after: nil), continues: true) }
        schedule.resume(payment, at: now)
        finish(.success(.recorded))
    }
}

extension SignerError {
    static let correctionUnlogged = SignerError(
        .gatewayUnavailable, "The payment is corrected, and goes to the approvers next."
    ).marked(as: .passingCondition)
}

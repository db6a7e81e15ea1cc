// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import SignerAPI
import TextFormats

// What each dry run's result means for its job. A dry run can't be signed, so it's no attempt.

/// A transaction with which a dry run can ask about a payment. It may have expired, and the journal doesn't keep it.
struct LastRequest<Chain: ChainTypes>: Sendable {
    let slot: Slot
    let transaction: Chain.Transaction
    let maxFee: String?
    /// Whether the gateway couldn't sign any such request, as during a freeze.
    var hasMetOutage: Bool
}

extension Engine {
    /// Call it when the active job ends with a payment that waits.
    mutating func rememberRequest(of key: PaymentKey, after error: SignerError? = nil) {
        guard let draft = job.draft else { return }
        lastRequests[key] = LastRequest(
            slot: draft.slot, transaction: draft.transaction, maxFee: draft.maxFee,
            hasMetOutage: error?.isOutageOfGateway == true)
    }

    mutating func dryRun(_ order: SignatureOrder<Family>, asking question: Job<Family>.Question) {
        job.awaitDryRun(asking: question)
        perform(.dryRun(order))
    }

    mutating func dryRunEnded(_ result: Result<DryRun, SignerError>) throws(SignerError) {
        guard case .dryRun(let question) = job.stage else { return }
        switch question {
        case .outage: try outageChecked(result)
        case .lastRequest(let key): try lastRequestChecked(result, of: key)
        case .draft(let draft, let variant): try draftChecked(result, draft, variant)
        case .opening(let signing): try openingEnded(result, signing)
        case .replacement(let signing): try replacementChecked(result, signing)
        case .newPrice(let signing): try newPriceChecked(result, signing)
        }
    }

    /// Any other refusal may be due to the old transaction, so only a new one can show it.
    private mutating func outageChecked(_ result: Result<DryRun, SignerError>) throws(SignerError) {
        switch result.map(verdict(in:)) {
        case .success(.refused(let error)), .failure(let error): if error.isOutageOfGateway { throw error }
        case .success(.wouldSign), .success(.needsApprovals): noteFreeze(false)
        }
        if let key = job.key { lastRequests[key]?.hasMetOutage = false }
        job.proceedToQuote(with: nil)
    }

    private mutating func lastRequestChecked(
        _ result: Result<DryRun, SignerError>, of key: PaymentKey
    ) throws(SignerError) {
        switch try outcome(of: result, for: key) {
        case .outdated: job.checkLastRequestAgain()
        case .stillInInbox(let entry): endAsStillWaiting(key, entry)
        case .refused(let error):
            // That transaction has an earlier fee, which may have fallen since.
            let mayPass = error.setback == .declined || error.isOf(.feeTooHigh)
            guard mayPass, job.order != nil, lastRequests[key] != nil else { throw error }
            job.proceedToQuote(with: nil)
        case .cleared(let route):
            let needsDryRun = job.order?.variant.needsDryRunOfEachTransaction == true
            job.proceedToQuote(with: needsDryRun ? nil : Job.Clearance(route: route))
        }
    }

    private mutating func draftChecked(
        _ result: Result<DryRun, SignerError>, _ draft: Draft<Family>, _ variant: OrderVariant
    ) throws(SignerError) {
        // A refused request for a signature would bind the payment to a slot that the other journal is about to take.
        if case .failure(let error) = result, error.reason == Reason.logUnread.rawValue {
            return try readLog(before: nil, offering: error.refusal?.position)
        }
        switch try outcome(of: result, for: job.key) {
        case .outdated: job.proceedToDryRun(of: draft)
        case .cleared(.toSignature) where draft.lacksRoomToRise: throw .noRoomToRise
        case .cleared(let route): job.clear(draft, route)
        case .stillInInbox(let entry):
            guard variant.acceptsInboxEntryAsResult(for: draft), let key = job.key else {
                return job.clear(draft, .toInbox)
            }
            endAsStillWaiting(key, entry)
        case .refused(let error):
            if error.isOfLimit, let cheaper = draft.cheaper { return job.proceedToDryRun(of: cheaper) }
            guard case .success = result, needsRealRefusal(after: error, variant) else { throw error }
            job.clear(draft, .toSignature)
        }
    }

    /// With nonces, a refused attempt delays nothing else, and its refusal has more details than a dry run's.
    private func needsRealRefusal(after error: SignerError, _ variant: OrderVariant) -> Bool {
        guard !variant.slots.refusalDelaysPayment else { return false }
        let isFollowUp = variant.isOwnRetry && activePayment?.refusal?.request != nil && error.setback == .declined
        let isOwnVerdict = error.circumstance == .passingCondition || error.circumstance == .noApprovers
        return error.setback != .outage && !isOwnVerdict && !isFollowUp
    }

    /// New flexible approvals could pay once more, in another slot. So a replacement is flexible only while the
    /// payment's own approvals still cover it.
    private mutating func replacementChecked(
        _ result: Result<DryRun, SignerError>, _ signing: Job<Family>.Signing
    ) throws(SignerError) {
        var signing = signing
        switch result.map(\.verdict) {
        case .success(.wouldSign): break
        case .success(.needsApprovals): signing.draft.maxFee = nil
        case .success(.refused(let error)), .failure(let error):
            if error.setback == .outage || error.circumstance == .outdatedGateway { throw error }
            signing.draft.maxFee = nil
        }
        guard let payment = book[signing.key], !payment.isStopped else { throw .tooLate }
        try requestSignature(signing, of: payment)
    }

    /// A price that the payment's flexible terms don't cover is tried again as exact bytes.
    private mutating func newPriceChecked(
        _ result: Result<DryRun, SignerError>, _ signing: Job<Family>.Signing
    ) throws(SignerError) {
        guard let payment = book[signing.key], !payment.isStopped, payment.permittedSlots == .only(signing.draft.slot)
        else { throw .tooLate }
        let cause: String
        switch result.map(\.verdict) {
        case .success(.wouldSign): return try requestSignature(signing, of: payment)
        case .success(.needsApprovals(let entry)) where signing.draft.maxFee == nil && payment.asksAboutRaise:
            return try askPeople(aboutRaise: signing, of: payment, waitingAs: entry?.request)
        case .success(.needsApprovals): cause = "It would need approvals."
        case .success(.refused(let error)), .failure(let error):
            guard error.setback != .outage else { throw error }
            cause = error.sentence
        }
        guard signing.draft.maxFee != nil else {
            throw .lowPrice("The transaction's price is too low, but the rules don't permit a higher one. \(cause)")
        }
        var exact = signing
        exact.draft.maxFee = nil
        askAboutNewPrice(exact, of: payment)
    }

    /// The enclave forgets flexible approvals when it restarts. New ones could pay once more, in another slot, so
    /// people approve the exact bytes.
    ///
    /// - Parameter request: the one that the inbox has for these bytes.
    private mutating func askPeople(
        aboutRaise signing: Job<Family>.Signing, of payment: Payment<Family>, waitingAs request: String?
    ) throws(SignerError) {
        broadcaster.noteLowPrice(
            "The transaction's price is too low, and its earlier approvals don't cover a higher one.",
            in: signing.draft.slot)
        if request != nil, request == payment.refusal?.request { return finish(.success(.recorded)) }
        try requestSignature(signing, of: payment)
    }

    // MARK: People

    /// What a dry run means for its job.
    private enum Outcome {
        /// It has led to a hold, and its verdict only applies without the hold.
        case outdated
        case stillInInbox(Refusal)
        case refused(SignerError)
        case cleared(Job<Family>.Route)
    }

    /// - Throws: a rejection that the journal didn't have yet.
    private mutating func outcome(
        of result: Result<DryRun, SignerError>, for key: PaymentKey?
    ) throws(SignerError) -> Outcome {
        let run: DryRun
        do {
            run = try result.get()
        } catch {
            let isFeeTooHigh = error.refusal?.isOfMaxFee == true && job.isContinuedBySigner
            return .refused(isFeeTooHigh ? .aboveMaxFee : error)
        }
        let wasHeld = requiresApprovals
        try review(run)
        switch verdict(in: run) {
        case .wouldSign: return requiresApprovals == wasHeld ? .cleared(.toSignature) : .outdated
        case .refused(let error):
            if case .needsApprovals(entry: .some) = run.verdict, let key = job.key { withdrawRequests(of: key) }
            return .refused(error)
        case .needsApprovals(let entry):
            // A dry run can name a stale request that the same text would renew.
            guard var entry, let key, let payment = book[key], entry.request == payment.refusal?.request,
                job.hint != .gone, !changesPayment(payment)
            else { return .cleared(.toInbox) }
            if let status = run.status { entry.explanation = status.words(needed: approvalsNeeded[key]) }
            return .stillInInbox(entry)
        }
    }

    /// A client's repeat can hold a payment, or make it continue by itself again.
    private func changesPayment(_ payment: Payment<Family>) -> Bool {
        guard let order = job.order, order.variant.signerContinues else { return false }
        return !payment.continues(as: settings.caller) || requiresApprovals && !payment.review.requiresApprovals
    }

    private mutating func endAsStillWaiting(_ key: PaymentKey, _ entry: Refusal) {
        rememberRequest(of: key)
        if let payment = book[key], case .waiting(let known, let continues) = payment.state {
            if known != entry { book.update(key) { $0.phase = .waiting(entry, continues: continues) } }
            if payment.continues(as: settings.caller) { schedule.retry(payment, after: .needsApprovals, at: now) }
        }
        finish(.success(.stillAwaitsApprovals))
    }

    /// A real request would be an attempt, which finalized blocks must prove dead before the approved one is signed.
    mutating func openRequest(_ signing: Job<Family>.Signing, of payment: Payment<Family>) {
        let draft = signing.draft
        var order = payment.order(for: draft.transaction, in: draft.slot, maxFee: draft.maxFee)
        order.opensRequest = true
        book.save(payment)
        dryRun(order, asking: .opening(signing))
    }

    /// The usual result is the refusal that names the request. Without one, the job makes a real request.
    private mutating func openingEnded(
        _ result: Result<DryRun, SignerError>, _ signing: Job<Family>.Signing
    ) throws(SignerError) {
        try review(result, (try? result.get())?.rejections ?? Rejections(), of: signing)
        switch result.map(verdict(in:)) {
        case .success(.refused(let error)), .failure(let error): throw error
        case .success(.wouldSign) where signing.draft.lacksRoomToRise: throw .noRoomToRise
        case .success(.wouldSign), .success(.needsApprovals): job.clear(signing.draft, .toSignature)
        }
    }
}

extension Payment {
    /// Only a payment that people have approved asks them again, and not for a short spike in fees.
    fileprivate var asksAboutRaise: Bool {
        review.requiresApprovals && sending.isStuck && refusal?.reason != Reason.rejected.rawValue
    }
}

extension SignerError {
    fileprivate static let noRoomToRise = SignerError(
        .feeTooHigh,
        "The fee is too close to its limit to be raised later, so this payment could hold up others. It continues "
            + "once fees drop."
    ).marked(as: .passingCondition)

    fileprivate var isOutageOfGateway: Bool {
        setback == .outage && !isOf(.nodeUnavailable) || reason == Reason.noGrant.rawValue
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import SignerAPI
import TextFormats

// A payment that waits for the gateway or for people is followed with dry runs. Those can't be signed, so they are no
// attempts, and they need nothing from a node.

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
        guard let draft = jobs[0].draft else { return }
        lastRequests[key] = LastRequest(
            slot: draft.slot, transaction: draft.transaction, maxFee: draft.maxFee,
            hasMetOutage: error?.isOutageOfGateway == true)
    }

    // MARK: For the gateway

    /// - Returns: whether the job now waits for a dry run.
    mutating func startProbe(of payment: Payment<Family>) -> Bool {
        guard jobs[0].call == nil, !jobs[0].hasPolled, !jobs[0].hasProbed, let last = lastRequests[payment.key],
            last.hasMetOutage
        else { return false }
        jobs[0].hasProbed = true
        jobs[0].stage = .probing
        perform(.dryRun(payment.order(for: last.transaction, in: last.slot, maxFee: last.maxFee)))
        return true
    }

    /// Any other refusal may be due to the old transaction, so only a new one can show it.
    mutating func probeEnded(_ result: Result<DryRun, SignerError>) throws(SignerError) {
        switch result.map(\.verdict) {
        case .success(.refused(let error)), .failure(let error): if error.isOutageOfGateway { throw error }
        case .success(.wouldSign), .success(.needsApprovals): noteFreeze(false)
        }
        if let key = jobs[0].key { lastRequests[key]?.hasMetOutage = false }
        jobs[0].stage = .ready
    }

    // MARK: For people

    /// - Returns: whether the job now waits for a dry run.
    mutating func startPoll(of payment: Payment<Family>) -> Bool {
        guard !jobs[0].hasPolled, jobs[0].draft == nil, payment.refusal?.request != nil else { return false }
        // The new transaction gets a dry run of its own.
        if Family.transactionsExpire, jobs[0].hint == .approved, payment.permittedSlots == .any { return false }
        // Only a transaction at today's prices can show that a high fee has passed.
        if jobs[0].call == nil, payment.maxFee != nil, !payment.review.requiresApprovals { return false }
        if payment.maxFee != nil, let last = lastRequests[payment.key] {
            poll(payment.order(for: last.transaction, in: last.slot, maxFee: payment.maxFee), of: payment.key)
            return true
        }
        guard let last = payment.attempts.last, let transaction = last.transaction else { return false }
        // Approvals of exact bytes are of no use once another payment has their slot.
        guard payment.maxFee != nil || last.status == .open && !book.isTaken(last.slot) else { return false }
        poll(payment.order(for: transaction, in: last.slot, maxFee: payment.maxFee), of: payment.key)
        return true
    }

    /// A real request would be an attempt, which finalized blocks must prove dead before the approved one is signed.
    mutating func openRequest(_ signing: Job<Family>.Signing, of payment: Payment<Family>) {
        let draft = signing.draft
        var order = payment.order(for: draft.transaction, in: draft.slot, maxFee: draft.maxFee)
        order.opensRequest = true
        order.list = payment.summary.list
        book.save(payment)
        jobs[0].mustOpenRequest = false
        jobs[0].stage = .opening(signing)
        perform(.dryRun(order))
    }

    /// The usual result is the refusal that names the request. Without one, the job makes a real request.
    mutating func openingEnded(
        _ result: Result<DryRun, SignerError>, _ signing: Job<Family>.Signing
    ) throws(SignerError) {
        try review(result, (try? result.get())?.requests?.rejections ?? [], of: signing)
        switch result.map(\.verdict) {
        case .success(.refused(let error)), .failure(let error): throw error
        case .success(.wouldSign), .success(.needsApprovals): break
        }
        jobs[0].stage = .ready
    }
}

extension SignerError {
    fileprivate var isOutageOfGateway: Bool {
        setback == .outage && !isOf(.nodeUnavailable) || reason == Reason.noGrant.rawValue
    }
}

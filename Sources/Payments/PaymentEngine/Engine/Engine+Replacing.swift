// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeCache
import SignerAPI
import TextFormats

// Bumps and cancellations. Each takes the slot of its payment, so at most one of them is mined.

extension Engine {
    // MARK: By a client that names the slot

    /// The sent payment that an order repeats, bumps or cancels; nil if the order is a payment of its own.
    func paymentReplaced(by order: ClassifiedOrder<Family>) throws(SignerError) -> Payment<Family>? {
        guard let slot = order.variant.namedSlot else { return nil }
        let sent = book.occupants(of: slot).filter(\.attempt.isSent).compactMap { book[$0.key] }
        let cancelled = !order.variant.hasID && family.isCancellation(order.terms.transfer) ? sent.last : nil
        guard let replaced = sent.last(where: { $0.effect == order.terms.effect }) ?? cancelled else { return nil }
        guard !order.variant.hasID else {
            // One transaction would count for both.
            throw SignerError(
                .idConflict, "An identical payment without this ID is already using nonce \(slot).",
                hint: "omit the nonce; or, to replace that payment, omit the ID")
        }
        return replaced
    }

    mutating func replace(_ payment: Payment<Family>, as order: ClassifiedOrder<Family>) throws(SignerError) {
        job.key = payment.key
        if case .mined(let receipt) = payment.state, payment.effect == order.terms.effect {
            return finish(.success(.transaction(receipt.transaction)))
        }
        if payment.effect != order.terms.effect {
            neverSignAgain(payment)
            if payment.id != nil { storeCancellation(of: payment.key) }
            nextCancellations = now.adding(settings.resendAfter)
        }
        try signReplacement(for: .replace(order.terms, payment))
    }

    // MARK: By the signer

    mutating func bump(_ key: PaymentKey, in slot: Slot, _ progress: Job<Family>.Progress) throws(SignerError) {
        guard let payment = book[key], book.unmined.contains(slot), book.occupants(of: slot).last?.key == key else {
            return finish(.success(.recorded))
        }
        guard payment.slotToCancel == nil else { return finish(.success(.recorded)) }
        guard !wouldOutbidOtherJournal(payment, in: slot) else { return leavePrice(in: slot) }
        guard settings.bumps else { return try reprice(payment, in: slot) }
        let waiting = payment.refusal?.request == nil ? nil : payment.attempts.last?.transaction
        broadcaster.postponeBump(in: slot, by: waiting == nil ? settings.bumpAfter : settings.resendAfter, at: now)
        if let waiting, case .new = progress {
            let cancels = payment.attempts.last?.isCancellation == true
            let request = payment.order(for: waiting, in: slot, maxFee: nil, isCancellation: cancels)
            return dryRun(request, asking: .lastRequest(key))
        }
        try signReplacement(for: .bump(payment, slot))
    }

    private mutating func reprice(_ payment: Payment<Family>, in slot: Slot) throws(SignerError) {
        // If the pool has another journal's transaction for the same payment, either one will do.
        let isRefused = broadcaster.isRefusedAsTooLow(slot) && !isPooledByOtherJournal(slot)
        broadcaster.postponeBump(in: slot, by: isRefused ? settings.resendAfter : settings.bumpAfter, at: now)
        // A person wants it cancelled, so it must not become likelier to be mined.
        let awaitsCancellation = payment.attempts.last?.isCancellation == true && payment.refusal?.request != nil
        guard !awaitsCancellation else { return finish(.success(.recorded)) }
        let goal = Goal.reprice(payment, slot, isRefused: isRefused)
        guard let quote = try quote(for: goal) else { return }
        try family.requireMatchingChain(forID: false)
        guard var draft = try family.build(goal, from: quote, in: book, at: now) else {
            broadcaster.noteLowPrice(nil, in: slot)
            describeDelay(in: slot)
            return finish(.success(.recorded))
        }
        draft.maxFee = payment.maxFee
        askAboutNewPrice(Job.Signing(key: payment.key, draft: draft, phaseBefore: nil), of: payment)
    }

    /// A dry run comes first, because a real request could enter the inbox.
    mutating func askAboutNewPrice(_ signing: Job<Family>.Signing, of payment: Payment<Family>) {
        let draft = signing.draft
        dryRun(payment.order(for: draft.transaction, in: draft.slot, maxFee: draft.maxFee), asking: .newPrice(signing))
    }

    /// The journal has the wish already.
    mutating func cancel(_ key: PaymentKey) throws(SignerError) {
        guard let payment = book[key] else { throw .tooLate }
        nextCancellations = now.adding(settings.resendAfter)
        if payment.awaitsLog, try !logStops() { return }
        switch (payment.state, payment.phase) {
        case (.cancelled, _), (.withdrawn, _): finish(.success(.recorded))
        case (.mined, _), (.failed, _), (.replaced, _), (.outcomeUnknown, _):
            throw .cannotCancel(inState: payment.state.name)
        case (_, .sending) where Family.slots.allowsReplacements: try outbid(payment)
        case (.waiting, _), (.rejected, _), (.sent, _): try leaveToChain(payment)
        }
    }

    /// Tries again the cancellations that weren't signed, unless the rules or a person have said no.
    ///
    /// - Returns: whether there are any.
    mutating func enqueueCancellations() -> Bool {
        guard !book.cancelling.isEmpty, now.hasReached(nextCancellations) else { return false }
        let refusals: [String?] = [Reason.rejected.rawValue, Reason.notPermitted.rawValue]
        let due = book.cancelling.sorted().filter { key in
            guard let payment = book[key], let slot = payment.slotToCancel, family.mayBroadcast(in: slot) else {
                return false
            }
            return book.occupants(of: slot).last?.key == key && !refusals.contains(payment.refusal?.reason)
                && !jobs.contains { $0.concerns(payment) }
        }
        for key in due { enqueue(.cancel(key), from: nil) }
        return !due.isEmpty
    }

    /// Signs a transaction that pays nothing, with the payment's nonce and a higher fee.
    private mutating func outbid(_ payment: Payment<Family>) throws(SignerError) {
        guard let slot = payment.attempts.last(where: \.isSent)?.slot, book.unmined.contains(slot) else {
            throw .cannotCancel("A transaction with this payment's nonce has already been mined")
        }
        // Another payment is taking the nonce, which cancels this one just as well.
        guard book.occupants(of: slot).last?.key == payment.key else { return finish(.success(.recorded)) }
        try signReplacement(for: .cancel(payment, slot, isPooled: broadcaster.isPooled(slot)))
    }

    /// For a payment that has nothing to outbid. It's `cancelled` once each attempt has expired or lost its nonce.
    private mutating func leaveToChain(_ payment: Payment<Family>) throws(SignerError) {
        guard !payment.attempts.contains(where: { $0.receipt != nil }) else {
            throw .cannotCancel("This payment's transaction has already been mined")
        }
        let signed = payment.attempts.filter { $0.status == .open && $0.id != nil }
        if Family.slots.canBeTakenByOthers, !signed.isEmpty {
            // The audit log's transaction may be mined already, which no survey has seen yet.
            guard let quote = try quote(for: nil) else { return }
            for attempt in signed { try family.requireUnused(attempt.slot, by: quote, in: book) }
        }
        finish(.success(.recorded))
    }

    // MARK: For all of them

    private mutating func signReplacement(for goal: Goal<Family>) throws(SignerError) {
        guard let quote = try quote(for: goal) else { return }
        try family.requireMatchingChain(forID: false)
        let key: PaymentKey
        switch goal {
        case .replace(_, let payment), .bump(let payment, _), .cancel(let payment, _, _): key = payment.key
        case .pay, .reprice: throw .tooLate
        }
        guard let draft = try family.build(goal, from: quote, in: book, at: now), let payment = book[key] else {
            return finish(.success(.recorded))
        }
        try signReplacement(draft, of: payment)
    }

    mutating func signReplacement(_ draft: Draft<Family>, of payment: Payment<Family>) throws(SignerError) {
        guard payment.permittedSlots == .only(draft.slot) else { throw .slotUsed(draft.slot) }
        var signing = Job<Family>.Signing(key: payment.key, draft: draft, phaseBefore: nil)
        signing.draft.maxFee = draft.isCancellation ? nil : payment.maxFee
        guard let maxFee = signing.draft.maxFee else { return try requestSignature(signing, of: payment) }
        dryRun(payment.order(for: draft.transaction, in: draft.slot, maxFee: maxFee), asking: .replacement(signing))
    }

    mutating func noteRefusal(ofReplacement kind: String, of key: PaymentKey, _ error: SignerError) {
        guard let payment = book[key], case .sent(var sending) = payment.state else { return }
        let request = error.setback == .outage ? sending.replacement?.request : error.openRequest
        sending.replacement = Refusal(
            reason: error.reason, explanation: "Its \(kind) hasn't been signed. \(error.sentence)", request: request)
        book.update(key) { $0.phase = .sending(sending) }
    }
}

extension Payment {
    /// Its last transaction, if that waits for approvals.
    var transactionInInbox: Chain.Transaction? {
        guard refusal?.request != nil, let last = attempts.last, !last.isSent else { return nil }
        return last.transaction
    }
}

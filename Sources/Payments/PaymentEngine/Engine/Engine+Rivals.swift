// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI
import TextFormats

// A *rival* is a transaction that only the audit log shows, in the slot of a payment that this signer has sent. The
// signer doesn't outbid it, and losing the slot to another ID is no decision about the payment.

extension Engine {
    // MARK: Prices

    /// Whether the node refuses the signer's transaction in favor of one that only the audit log shows.
    func isPooledByOtherJournal(_ slot: Slot) -> Bool {
        broadcaster.isRefusedAsReplacement(slot) && book.hasOpenLoggedAttempt(in: slot)
    }

    func wouldOutbidOtherJournal(_ payment: Payment<Family>, in slot: Slot) -> Bool {
        // A person has asked for the cancellation, which is useless unless it wins.
        guard isPooledByOtherJournal(slot), !payment.isCancelRequested else { return false }
        // The same goes for the payment that takes the slot of a cancelled one.
        return book.occupants(of: slot).contains {
            $0.key != payment.key && !$0.attempt.isSent && book[$0.key]?.isCancelRequested == false
        }
    }

    /// Ends the job of a bump.
    mutating func leavePrice(in slot: Slot) {
        broadcaster.postponeBump(in: slot, by: settings.resendAfter, at: now)
        broadcaster.noteLowPrice(
            "A transaction that this signer didn't send has the same nonce, so the signer doesn't raise the price.",
            in: slot)
        describeDelay(in: slot)
        finish(.success(.recorded))
    }

    /// Before a payment takes a slot that the `sign` call has used, so that it can't get the same bytes.
    ///
    /// - Returns: whether the book has changed.
    mutating func recoverSignCalls(in slot: Slot) -> Bool {
        let isRival = { (each: RecoveredPayment<Family>) in
            each.isOfSignCall && each.attempts.contains { $0.slot == slot }
        }
        let rivals = loggedRivals.filter(isRival)
        guard !rivals.isEmpty else { return false }
        loggedRivals.removeAll(where: isRival)
        for rival in rivals { recover(rival) }
        return true
    }

    // MARK: Lost slots

    /// The sent payments in a slot that are signed again if this transaction takes it for good.
    ///
    /// A winner without an ID can be a person's own cancellation or correction, so then they end as `replaced`.
    func payments(losing slot: Slot, to transaction: TransactionID) -> Set<PaymentKey> {
        let occupants = book.occupants(of: slot)
        guard occupants.count > 1, let winner = occupants.first(where: { $0.attempt.id == transaction }),
            let rival = book[winner.key], rival.transfer.flatMap(Family.slot(namedIn:)) == nil
        else { return [] }
        // A payment that has tried to take a stopped one's slot has decided nothing either.
        guard rival.isStopped || !winner.attempt.isSent && rival.isSignedForID else { return [] }
        let losers = book.payments(in: slot).filter { payment in
            payment.key != winner.key && payment.id != nil && !payment.wasAskedToCancel && payment.isSending(in: slot)
        }
        return Set(losers.map(\.key))
    }

    /// For a journal that went back. It may have lost that a client replaced a sent payment on purpose.
    mutating func requireRepeatsAfterLostSlots() {
        guard Family.slots.canBeTakenByOthers else { return }
        for payment in book.payments.values where payment.id != nil && payment.review.afterLostSlot == .signAgain {
            if case .sending = payment.phase { book.update(payment.key) { $0.review.requireRepeatAfterLostSlot() } }
        }
    }

    /// A sent payment then ends as `replaced` if it loses its slot.
    mutating func neverSignAgain(_ payment: Payment<Family>) {
        guard Family.slots.canBeTakenByOthers, case .sending = payment.phase, payment.id != nil, !payment.isFinal else {
            return
        }
        book.update(payment.key) { $0.review.afterLostSlot = .end }
    }

    /// A client that repeats a payment still wants it. But while its outcome is unknown, people may yet pay it under
    /// another ID.
    mutating func noteRepeat(of payment: Payment<Family>, by order: ClassifiedOrder<Family>) {
        guard payment.review.afterLostSlot == .awaitRepeat, payment.effect == order.terms.effect,
            payment.state.name != .outcomeUnknown
        else { return }
        book.update(payment.key) { $0.review.afterLostSlot = .signAgain }
    }
}

extension Payment {
    var isSignedForID: Bool { id != nil || refusal?.reason == Refusal.ofSignCall.reason }

    fileprivate var wasAskedToCancel: Bool {
        isStopped || review.afterLostSlot == .end || attempts.contains { $0.isCancellation }
    }

    /// Whether its last transaction was sent in this slot. One that has ended as `replaced` stays so.
    fileprivate func isSending(in slot: Slot) -> Bool {
        guard case .sending = phase, let last = attempts.last(where: \.isSent) else { return false }
        return last.slot == slot && last.status.isWatched
    }
}

extension Payment where Chain: ChainFamily {
    /// Its attempts are dead, so it can take another slot. It never passes through the state `replaced`.
    ///
    /// - Parameter isRestored: whether the journal may have lost a decision about it.
    mutating func waitAgain(isRestored: Bool, at now: Moment) {
        stopSending()
        // Only its client can choose another slot for a payment that names one.
        let canChooseSlot = transfer != nil && transfer.flatMap(Chain.slot(namedIn:)) == nil
        let continues = canChooseSlot && !isRestored && review.afterLostSlot == .signAgain
        let next = continues ? "so the signer is building a new transaction." : "so it wasn't paid. Send it again."
        phase = .waiting(
            Refusal(explanation: "A payment with another ID has taken this payment's nonce, \(next)"),
            continues: continues)
        since = now
    }
}

extension Refusal {
    /// Marks a transaction whose ID the `sign` call keeps, so that no payment has it.
    static let ofSignCall = Refusal(
        reason: "sign_call", explanation: "The sign call has signed this transaction, but it hasn't been mined.")
}

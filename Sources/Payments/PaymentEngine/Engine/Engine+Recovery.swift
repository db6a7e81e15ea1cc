// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import SignerAPI
package import TextFormats

/// A payment as the audit log shows it.
package struct RecoveredPayment<Chain: ChainTypes>: Sendable {
    let id: String?
    let note: String?
    /// Empty if the log doesn't show all of its content.
    package let effect: [UInt8]
    let transfer: Chain.Transfer?
    let summary: PaymentSummary
    let created: Moment
    /// Those that the journal doesn't have, in the order of the log.
    package var attempts: [Attempt<Chain>]
    /// The journal's present row for its id.
    package var earlier: Payment<Chain>?
    /// Whether no node is asked about it until someone needs its outcome.
    package var isOld = false
    /// Whether it has no ID only because the `sign` call keeps that.
    package var isOfSignCall = false
    /// Whether the log has its ID with other terms than the journal's open payment.
    package var isDisputed = false

    package init(
        id: String?, note: String?, effect: [UInt8], transfer: Chain.Transfer?, summary: PaymentSummary,
        created: Moment, attempts: [Attempt<Chain>], earlier: Payment<Chain>? = nil
    ) {
        self.id = id
        self.note = note
        self.effect = effect
        self.transfer = transfer
        self.summary = summary
        self.created = created
        self.attempts = attempts
        self.earlier = earlier
    }
}

// Imports what the audit log has and the journal lacks.

extension Engine {
    /// A node can hide its pool. A payment would then take the nonce of such a transaction, and one would be replaced.
    private static var timeForOtherJournal: Duration { .seconds(15) }
    private static var mostRivals: Int { 1000 }

    /// Adds the logged attempts. Surveys then find their outcomes, like those of any other attempt.
    ///
    /// - Parameter payments: those with an ID come first.
    mutating func recover(_ payments: [RecoveredPayment<Family>], loggedSlots: Set<Slot>) {
        guard !payments.isEmpty || !loggedSlots.isEmpty else { return }
        importCount += 1
        foreignSlots = foreignSlots.filter { [now] in !now.hasReached($0.value.until) }
        dropRequests(forBytesOf: payments)
        // A reading can repeat an earlier one.
        let repeated = Set(payments.filter { $0.id == nil }.flatMap { $0.attempts.map { $0.id } })
        loggedRivals.removeAll { rival in rival.attempts.contains { repeated.contains($0.id) } }
        // A transaction without an ID matters only if it can take a payment's slot.
        for recovered in payments {
            if recovered.id != nil || recovered.attempts.contains(where: { !book.payments(in: $0.slot).isEmpty }) {
                recover(recovered)
            } else {
                loggedRivals.append(recovered)
            }
        }
        loggedRivals = loggedRivals.suffix(Self.mostRivals)
        family.record(loggedSlots: loggedSlots, in: book, at: now)
        // A new attempt shares the status of the others in its slot.
        let minedSlots = loggedSlots.sorted().compactMap { slot in
            book.mined[slot].map { Finding(slot: slot, status: .mined($0)) }
        }
        apply(minedSlots)
        watch.noteActivity(at: now)
        watch.hurry()
    }

    /// A program may still broadcast what it has had signed for this slot, and then that takes the payment's place.
    mutating func recoverRivals(in slot: Slot, of own: TransactionID) {
        let isRival = { (each: RecoveredPayment<Family>) in each.attempts.contains { $0.slot == slot } }
        for rival in loggedRivals where isRival(rival) && !rival.attempts.contains(where: { $0.id == own }) {
            recover(rival)
        }
        loggedRivals.removeAll(where: isRival)
    }

    mutating func recover(_ recovered: RecoveredPayment<Family>) {
        if let earlier = recovered.earlier { book.adopt(earlier) }
        var payment = recovered.id.flatMap(book.payment(withID:)) ?? newPayment(recovered)
        if payment.isOutdated, payment.review.isCorrected(to: recovered.effect) {
            payment.replaceTerms(by: recovered.effect, recovered.transfer, recovered.summary)
            payment.phase = .waiting(.onlyLogged, continues: false)
        }
        let staysUnchecked =
            recovered.isOld && !payment.continues(as: settings.caller)
            && payment.attempts.allSatisfy { $0.status == .unchecked }
        var logged = recovered.attempts
        for place in logged.indices {
            logged[place].slot = family.slot(forLogged: logged[place], at: now)
            if staysUnchecked, logged[place].status == .open { logged[place].status = .unchecked }
            take(logged[place], for: payment, signedAt: recovered.created)
        }
        payment.add(logged: logged)
        if !staysUnchecked { payment.watchUncheckedAttempts() }
        if settings.screens { payment.needsScreening = true }
        let wasCancelled = recovered.attempts.last?.isCancellation == true
        if wasCancelled, payment.firstTransaction == nil, !payment.isCancelRequested {
            payment.phase = .cancelled(
                explanation: "The audit log shows that a cancellation was signed for this payment.")
        }
        book.save(payment)
        if recovered.isDisputed { neverSignAgain(payment) }
    }

    /// Gives a logged attempt's transaction and slot to its payment.
    private mutating func take(_ attempt: Attempt<Family>, for payment: Payment<Family>, signedAt time: Moment) {
        guard !attempt.expires, let id = attempt.id else { return }
        // Two equal payments can get the same bytes, and these count for the last one.
        for other in book.occupants(of: attempt.slot) where other.attempt.id == id && other.key != payment.key {
            book.update(other.key) { $0.forgetSignature(id) }
        }
        withdrawExactRequests(equalTo: payment, in: attempt.slot)
        guard !payment.attempts.contains(where: { $0.slot == attempt.slot }) else { return }
        let until = (now.hasReached(time) ? time : now).adding(Self.timeForOtherJournal)
        if !now.hasReached(until) { foreignSlots[attempt.slot] = (payment.key, until) }
    }

    /// Whether the active job must let another journal's transaction take the slot.
    func isLeftToOtherJournal(_ slot: Slot) -> Bool {
        foreignSlots[slot].map { $0.key != job.key && !now.hasReached($0.until) } ?? false
    }

    /// Takes a payment from the journal, and follows its unchecked attempts from now on.
    mutating func lookUp(_ payment: Payment<Family>) {
        book.adopt(payment)
        guard book[payment.key]?.attempts.contains(where: { $0.status == .unchecked }) == true else { return }
        book.update(payment.key) { $0.watchUncheckedAttempts() }
        family.record(loggedSlots: [], in: book, at: now)
        watch.noteActivity(at: now)
        watch.hurry()
    }

    private mutating func newPayment(_ recovered: RecoveredPayment<Family>) -> Payment<Family> {
        let unnamed = PaymentPhase.rejected(recovered.isOfSignCall ? .ofSignCall : .onlyLogged)
        return Payment(
            key: book.newKey(), id: recovered.id, effect: recovered.effect, created: recovered.created,
            note: recovered.note, summary: recovered.summary, transfer: recovered.transfer,
            phase: recovered.id == nil ? unnamed : .waiting(.onlyLogged, continues: false), since: now)
    }
}

extension Refusal {
    fileprivate static let onlyLogged = Refusal(
        explanation: "The audit log shows that this payment was signed, but it hasn't been mined.")
}

extension Payment {
    /// A logged attempt in a later slot, or a logged cancellation, shows that the bytes of this journal are outdated.
    /// Without them, the payment is where a recovery from an empty journal would put it.
    fileprivate mutating func add(logged: [Attempt<Chain>]) {
        // Those that this journal has requested itself show nothing. A later request hides what an earlier one was for.
        let foreign = logged.filter { new in !attempts.contains { $0.id == nil && $0.slot == new.slot } }
        attempts += logged
        guard case .sending = phase, let sent = attempts.last(where: \.isSent),
            foreign.contains(where: { $0.slot > sent.slot || $0.isCancellation && !sent.isCancellation })
        else { return }
        stopSending()
    }

    fileprivate mutating func watchUncheckedAttempts() {
        for place in attempts.indices where attempts[place].status == .unchecked { attempts[place].status = .open }
    }

    mutating func stopSending() {
        // Beside a request, a logged attempt would pass for one that was never broadcast.
        let sent = Set(attempts.filter(\.isSent).map(\.slot))
        attempts.removeAll { $0.signature == .requested && sent.contains($0.slot) }
        for place in attempts.indices {
            if case .sent(let id, _) = attempts[place].signature { attempts[place].signature = .logged(id) }
        }
        phase = .waiting(.onlyLogged, continues: false)
    }
}

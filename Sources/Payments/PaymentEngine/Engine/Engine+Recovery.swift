// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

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

// A journal that was lost or restored may lack payments, so it signs nothing until the audit log or an operator has
// vouched for it.

extension Engine {
    private static var restoredSentence: String {
        "The journal is a backup or is being recovered, so it may be missing more recent payments."
    }

    func requireCompleteJournal() throws(SignerError) {
        guard isRestored else { return }
        throw SignerError(
            .needsConfirmation, Self.restoredSentence,
            hint: """
                run renclave payments recover, which reads the audit log; if you have no audit log, run renclave \
                payments confirm
                """
        ).marked(as: .restoredJournal)
    }

    mutating func check() throws(SignerError) {
        try requireCompleteJournal()
        guard try quote(for: nil) != nil else { return }
        try family.requireMatchingChain(forID: true)
        finish(.success(.recorded))
    }

    mutating func compareWithChain() throws(SignerError) {
        guard let quote = try quote(for: nil) else { return }
        var trial = family
        _ = try trial.confirm(.byAuditLog(), by: quote, in: book)
        finish(.success(.recorded))
    }

    mutating func confirm(_ confirmation: Confirmation) throws(SignerError) {
        guard let quote = try quote(for: nil) else { return }
        guard !(isRestored && family.awaitsExpiry) else { throw .awaitsExpiry }
        let result = try family.confirm(confirmation, by: quote, in: book)
        apply(result.findings)
        let mayLackCancellations = isRestored && confirmation != .byAuditLog(lostNothing: true)
        if result.stopsWaitingPayments || mayLackCancellations { stopWaitingPayments(after: confirmation) }
        let ended = [isRestored ? Self.restoredSentence : nil, result.ended].compactMap(\.self)
        isRestored = false
        watch.noteActivity(at: now)
        watch.hurry()
        finish(.success(.confirmed(ended: ended.isEmpty ? nil : ended.joined(separator: " "))))
    }

    /// An old journal shows as waiting what may have been paid or cancelled since. Only a client may continue that.
    private mutating func stopWaitingPayments(after confirmation: Confirmation) {
        let refusal = Refusal(
            reason: SignerError.Cause.needsConfirmation.rawValue,
            explanation: """
                The payment was waiting while the journal was out of sync with the chain. If it hasn't been paid, send \
                it again.
                """)
        for payment in book.payments.values {
            // Its transaction has expired by now, and must not be rebuilt by itself either.
            if Family.transactionsExpire, case .sent = payment.state, case .sending = payment.phase {
                book.update(payment.key) { $0.stopSending() }
            }
            guard case .waiting(let own, let continues) = payment.phase else { continue }
            switch confirmation {
            case .byOperator where payment.state.name == .waiting:
                book.update(payment.key) { $0.phase = .rejected(refusal) }
            case .byOperator, .byAuditLog:
                guard continues else { continue }
                let cause = payment.state.name == .waiting ? Refusal.stopped(request: own?.request) : own
                book.update(payment.key) { $0.phase = .waiting(cause, continues: false) }
            }
        }
    }

    /// Adds the logged attempts. Surveys then find their outcomes, like those of any other attempt.
    mutating func recover(_ payments: [RecoveredPayment<Family>], loggedSlots: Set<Slot>) {
        if !isRestored { family.beginRecovery(at: now) }
        isRestored = true
        for recovered in payments {
            if let earlier = recovered.earlier { book.adopt(earlier) }
            var payment = recovered.id.flatMap(book.payment(withID:)) ?? newPayment(recovered)
            var logged = recovered.attempts
            for place in logged.indices { logged[place].slot = family.slot(forLogged: logged[place], at: now) }
            payment.add(logged: logged)
            if settings.screens { payment.needsScreening = true }
            let wasCancelled = recovered.attempts.last?.isCancellation == true
            if wasCancelled, [.waiting, .rejected].contains(payment.state.name) {
                payment.phase = .cancelled(
                    explanation: "The audit log shows that a cancellation was signed for this payment.")
            }
            book.save(payment)
        }
        family.record(loggedSlots: loggedSlots)
        // A new attempt shares the status of the others in its slot.
        let minedSlots = loggedSlots.sorted().compactMap { slot in
            book.mined[slot].map { Finding(slot: slot, status: .mined($0)) }
        }
        apply(minedSlots)
    }

    private mutating func newPayment(_ recovered: RecoveredPayment<Family>) -> Payment<Family> {
        Payment(
            key: book.newKey(), id: recovered.id, effect: recovered.effect, created: recovered.created,
            note: recovered.note, summary: recovered.summary, transfer: recovered.transfer,
            phase: recovered.id == nil ? .rejected(.onlyLogged) : .waiting(.onlyLogged, continues: false), since: now)
    }
}

extension Refusal {
    fileprivate static func stopped(request: String?) -> Refusal {
        Refusal(
            reason: SignerError.Cause.needsConfirmation.rawValue,
            explanation: """
                The payment has stopped, because the journal was restored and may have lost its cancellation. To \
                continue it, send it again with the same ID.
                """, request: request)
    }

    fileprivate static let onlyLogged = Refusal(
        explanation: "The audit log shows that this payment was signed, but it hasn't been mined.")
}

extension Payment {
    /// A logged attempt in a later slot, or a logged cancellation, shows that the bytes of this journal are outdated.
    /// Without them, the payment is where a recovery from an empty journal would put it.
    fileprivate mutating func add(logged: [Attempt<Chain>]) {
        attempts += logged
        guard case .sending = phase, let sent = attempts.last(where: \.isSent),
            logged.contains(where: { $0.slot > sent.slot || $0.isCancellation && !sent.isCancellation })
        else { return }
        stopSending()
    }

    fileprivate mutating func stopSending() {
        for place in attempts.indices {
            if case .sent(let id, _) = attempts[place].signature { attempts[place].signature = .logged(id) }
        }
        phase = .waiting(.onlyLogged, continues: false)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeCache
package import SignerAPI
import TextFormats

// What the readings of the audit log mean for the jobs and the payments. `LogStanding.swift` decides.

extension Engine {
    func requireCompleteJournal() throws(SignerError) {
        if let obstacle = standing.obstacle { throw obstacle }
    }

    /// nil if the gateway isn't told.
    func positions(for payment: Payment<Family>) -> [String]? {
        let isFenced = !settings.isDepositAddress || settings.isWatched
        return isFenced && payment.id != nil ? standing.positions : nil
    }

    /// Whether an unknown nonce stops payments with an ID. The ledger keeps it either way, so it still stops a signer
    /// that is started with a deposit's wallet.
    var needsExplainedNonces: Bool { !settings.isDepositAddress }

    // MARK: Readings

    /// For a nonce that the journal doesn't know, and before a stop. The job then repeats its step.
    ///
    /// - Returns: false if its last reading has found nothing.
    mutating func beginReading() -> Bool {
        guard case .ready = job.stage, job.importCount != importCount, job.readingCount < LogStanding.mostReadings
        else { return false }
        noteReading(offering: nil)
        return true
    }

    /// - Parameter signing: nil if the gateway has refused a dry run.
    mutating func readLog(before signing: Job<Family>.Signing?, offering position: String?) throws(SignerError) {
        guard job.readingCount < LogStanding.mostReadings else { throw .overtaken }
        job.awaitLog(before: signing, at: now)
        noteReading(offering: position)
    }

    private mutating func noteReading(offering position: String?) {
        job.readingCount += 1
        job.importCount = importCount
        standing.requireFreshReading(offering: position)
    }

    mutating func readingEnded(with report: LogReport) {
        let hasPosition = standing.endReading(failed: report.failure != nil, at: now)
        take(report)
        guard !standing.wantsReading, let active = jobs.first else { return }
        job.discardDraft()
        if case .readingLogForDraft(let start) = active.stage {
            let isUnchanged = isUpToDate(active, afterReadingSince: start)
            return continueJob { engine throws(SignerError) in
                guard hasPosition else { throw .unreadableLog(report.failure ?? "") }
                if isUnchanged { engine.job.proceedToQuote(with: nil) } else { engine.job.startOver() }
            }
        }
        guard case .readingLog(let signing, let start) = active.stage else { return }
        let isUnchanged = isUpToDate(active, afterReadingSince: start)
        continueJob { engine throws(SignerError) in
            if hasPosition, isUnchanged, let payment = engine.book[signing.key] {
                return try engine.requestSignature(signing, of: payment)
            }
            if let start = signing.requested { engine.updateReview { $0.endRequest(begunAt: start, waitingAs: nil) } }
            guard hasPosition else { throw .unreadableLog(report.failure ?? "") }
            engine.job.startOver()
        }
    }

    private func isUpToDate(_ job: Job<Family>, afterReadingSince start: Moment) -> Bool {
        // A reading for another address can have imported something before the refusal arrived.
        let hasNews = (job.importCountOfDraft ?? job.importCount) != importCount
        // Later, its fee, its expiry and its screening may be out of date.
        return !hasNews && !now.hasReached(start.adding(.seconds(2)))
    }

    mutating func take(_ report: LogReport) {
        guard standing.take(report) else { return }
        importCount += 1
        requireRepeatsAfterLostSlots()
        if report.isVouchedFor { leavePaymentsToClients(as: .waiting(.outOfSync, continues: false)) }
        watch.noteActivity(at: now)
        watch.hurry()
    }

    // MARK: Operators

    mutating func check() throws(SignerError) {
        try requireCompleteJournal()
        // A deposit address needs no explained nonces, and a node can't lack transactions that it has never sent.
        let isNewDeposit = settings.isDepositAddress && Family.slots == .byUse && head == 0 && !book.hasWatchedSlots
        guard isNewDeposit else { return try compareWithChain() }
        try family.requireMatchingChain(forID: false)
        finish(.success(.recorded))
    }

    mutating func compareWithChain() throws(SignerError) {
        guard try quote(for: nil) != nil else { return }
        try family.requireMatchingChain(forID: needsExplainedNonces)
        finish(.success(.recorded))
    }

    mutating func confirm(lacking: LackingTransactions?) throws(SignerError) {
        try requireCompleteJournal()
        guard let quote = try quote(for: nil) else { return }
        // A person must vouch only for what the audit log doesn't explain.
        if (try? family.requireMatchingChain(forID: true)) == nil, beginReading() { return }
        let result = try family.confirm(lacking: lacking, by: quote, in: book)
        apply(result.findings)
        if result.stopsWaitingPayments { leavePaymentsToClients(as: .rejected(.outOfSync)) }
        watch.noteActivity(at: now)
        watch.hurry()
        finish(.success(.confirmed(ended: result.ended)))
    }

    /// What a person has vouched for can hide that a payment was paid or stopped. Only a client may continue it.
    private mutating func leavePaymentsToClients(as phase: PaymentPhase) {
        for payment in book.payments.values {
            // Once its transaction has expired, it must not be rebuilt by itself either.
            if Family.slots.rebuildsSentPayments, case .sent = payment.state, case .sending = payment.phase {
                book.update(payment.key) { $0.stopSending() }
            }
            guard case .waiting(let own, let continues) = payment.phase else { continue }
            if payment.state.name == .waiting, !payment.isLostRow {
                book.update(payment.key) { $0.phase = phase }
            } else if continues {
                book.update(payment.key) { $0.phase = .waiting(own, continues: false) }
            }
        }
    }
}

extension Refusal {
    fileprivate static let outOfSync = Refusal(
        reason: SignerError.Cause.needsConfirmation.rawValue,
        explanation: """
            The payment was waiting while the journal was out of sync with the chain or the audit log. If it hasn't \
            been paid, send it again.
            """)
}

extension SignerError {
    /// The gateway still refuses the position after ``LogStanding/mostReadings``.
    package static let overtaken = SignerError(
        .failed, .busy, "Another signer keeps signing for this address.", hint: "send all payments through one signer")

    /// The gateway refuses the position, and the reading has failed.
    package static func unreadableLog(_ cause: String) -> SignerError {
        SignerError(.gatewayUnavailable, "The signer must read the audit log before it signs, but can't yet. \(cause)")
    }
}

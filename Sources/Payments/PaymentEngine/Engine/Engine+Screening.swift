// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import QuotedText
package import SignerAPI
import TextFormats

// Why a signer with a screening program pays nothing that the program has not just allowed.
//
// 1. Only `Engine.pay` requests a payment's first signature, or a new one after an expiry. Before each of its steps,
//    `nextStep` asks `needsVerdict`.
// 2. A verdict belongs to one job, and lasts a minute. A payment that waits ends its job, so it is screened again.
// 3. The journal marks each payment that such a signer has received or taken over, and no other signer continues it.
//
// A bump pays what is signed already, and a cancellation pays nothing, so neither is screened.

/// What the company's own program says about a payment.
package enum ScreeningVerdict: Equatable, Sendable {
    case allow
    /// - Parameter reason: foreign text.
    case deny(reason: String)
    /// - Parameter failure: why there is no decision; nil if the program itself has said so.
    case later(failure: String?)
}

extension Engine {
    private static var verdictLifetime: Duration { .seconds(60) }
    private static var mostScreeningsAtOnce: Int { 16 }

    /// Whether the engine may start another payment by itself.
    var canScreenMore: Bool { jobsInScreening.count < Self.mostScreeningsAtOnce }

    /// For the payments from before the signer had the program. Even a sent one can expire and be rebuilt.
    mutating func markOpenPaymentsForScreening() {
        for payment in book.payments.values where !payment.needsScreening {
            guard payment.caller == nil || payment.caller == settings.caller else { continue }
            book.update(payment.key) { $0.needsScreening = true }
        }
    }

    /// Whether only a signer with a screening program may continue the payment.
    func lacksScreening(for payment: Payment<Family>, _ order: ClassifiedOrder<Family>) -> Bool {
        payment.needsScreening && !settings.screens && !paysNothing(order)
    }

    /// A transaction from JSON-RPC can do anything, so no recipient and amount describe it.
    func cannotScreen(_ order: ClassifiedOrder<Family>) -> Bool {
        settings.screens && !order.variant.signerContinues && !paysNothing(order)
    }

    private func paysNothing(_ order: ClassifiedOrder<Family>) -> Bool {
        !order.variant.signerContinues && family.isCancellation(order.terms.transfer)
    }

    /// Call it before each step of an order.
    mutating func markForScreening(by order: ClassifiedOrder<Family>) {
        guard settings.screens, let payment = activePayment, !payment.needsScreening,
            payment.effect == order.terms.effect
        else { return }
        book.update(payment.key) { $0.needsScreening = true }
    }

    /// Whether the active job lacks the program's recent consent.
    func needsVerdict(_ order: ClassifiedOrder<Family>) -> Bool {
        guard settings.screens, !paysNothing(order) else { return false }
        guard let (verdict, time) = job.screening, verdict == .allow else { return true }
        return now.hasReached(time.adding(Self.verdictLifetime))
    }

    /// While the program decides, the job leaves the queue, so a program that hangs holds up no other job.
    mutating func startScreening(of order: ClassifiedOrder<Family>) {
        var job = jobs.removeFirst()
        job.discardDraft()
        jobsInScreening[job.number] = job
        perform(.screen(job: job.number, order.terms))
    }

    /// Set if the active job has returned from the program without its consent.
    var objectionOfScreening: NextStep<Family>? {
        switch job.screening?.verdict {
        case .allow, nil: nil
        case .later(let failure): .fail(.screeningPending(failure))
        case .deny(let reason): .deny(reason: reason)
        }
    }

    /// Without a row, a process that doesn't screen could pay this ID.
    mutating func recordDenial(of order: ClassifiedOrder<Family>, for reason: String) -> SignerError {
        let payment = activePayment ?? newPayment(for: order)
        book.save(payment)
        return .screeningDenied(reason, of: payment)
    }

    mutating func screeningEnded(ofJob number: Int, with verdict: ScreeningVerdict) {
        guard var job = jobsInScreening.removeValue(forKey: number) else { return }
        if case .deny = job.screening?.verdict { return jobs.append(job) }
        job.screening = (verdict, now)
        if verdict == .allow, let key = job.key { schedule.recordConsent(for: key) }
        if case .deny = verdict {
            // A concurrent repeat must not be signed on an older verdict.
            for place in jobs.indices where jobs[place].order?.terms.id == job.order?.terms.id {
                jobs[place].screening = job.screening
            }
            for (number, other) in jobsInScreening where other.order?.terms.id == job.order?.terms.id {
                jobsInScreening[number]?.screening = job.screening
            }
        }
        jobs.append(job)
    }
}

extension SignerError {
    /// For a call that would get a signature without the screening program's consent.
    package static let cannotBeScreened = SignerError(
        .screeningRequired,
        "The signer was started with --screening-url, and it can't screen this call, so nothing was signed.",
        hint: "pay with POST payments or renclave send; for other signatures, run a second signer with its own caller")

    static let lacksScreening = SignerError(
        .screeningRequired, "This payment must be screened, so only a signer with --screening-url can continue it.",
        hint: "start that signer, and pass its URL to renclave send with --signer")

    fileprivate static func screeningPending(_ failure: String?) -> SignerError {
        let cause = failure.map { "The screening program gave no decision: \($0)." }
        return SignerError(
            .screeningPending, "\(cause ?? "The screening program hasn't decided yet.") The signer will ask it again.")
    }

    fileprivate static func screeningDenied(_ reason: String, of payment: Payment<some ChainTypes>) -> SignerError {
        var sentence = "The screening program denied this payment: \(reason.cut(toScalars: 200).quoted)."
        // For any other live attempt, the payment's state says so.
        if let attempt = payment.attempts.last(where: { $0.status == .open && !$0.expires && $0.id == nil }) {
            sentence +=
                " A signature was requested earlier. If the gateway kept it, it can be mined until another payment "
                + "uses nonce \(attempt.slot)."
        }
        return SignerError(
            .screeningDenied, sentence,
            hint: "to have it screened again, send it again with the same ID")
    }
}

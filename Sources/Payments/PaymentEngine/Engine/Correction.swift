// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import SignerAPI
import TextFormats

// An ID that was never signed can get new terms. Each correction is a stop, so it requires approvals, and every journal
// learns which terms count. Its mark gives approvers a new text, so no earlier approval or rejection applies.

extension Review {
    /// The digests of its new terms, the oldest first.
    var corrections: [[UInt8]] { stops.filter { $0.kind == .correct }.map { $0.terms } }

    /// Whether its last correction was to this effect.
    package func isCorrected(to effect: [UInt8]) -> Bool {
        corrections.last.map { $0 == StoredStop.digest(of: effect) } ?? false
    }

    func isCorrected(awayFrom effect: [UInt8]) -> Bool {
        !corrections.isEmpty && !effect.isEmpty && !isCorrected(to: effect)
    }

    /// For the start of its note; nil unless it was corrected.
    var markOfCorrection: String? {
        let count = corrections.count
        guard count > 0 else { return nil }
        let detail = earlierTerms.map { "was \($0)" } ?? "its earlier terms are in the audit log"
        return NoteMark.corrected.text(count == 1 ? detail : "\(detail), correction \(count)")
    }

    /// Whether a rejection is of the payment's present terms.
    func applies(_ rejection: Rejection) -> Bool {
        markOfCorrection.map { rejection.note?.hasPrefix($0) == true } ?? true
    }

    /// Why the ID can't be signed with this effect.
    func conflict(withEffect effect: [UInt8]) -> SignerError? {
        if let payer = signedFrom.first { return .signedElsewhere(from: payer) }
        return isCorrected(awayFrom: effect) && !cancels(effect) ? .outdatedTerms : nil
    }
}

extension ReviewTerms {
    /// What the audit log has against an order whose ID has no payment.
    package func conflict(withEffect effect: [UInt8]) -> SignerError? {
        correctsLoggedPayment(to: effect) ? nil : recovered?.conflict(withEffect: effect)
    }

    /// Whether it corrects a payment that only the audit log has.
    package func correctsLoggedPayment(to effect: [UInt8]) -> Bool {
        guard corrects, let recovered, recovered.signedFrom.isEmpty, !recovered.cancels(effect) else { return false }
        let hasOtherTerms = !recovered.corrections.isEmpty || !recovered.rejections.isEmpty
        return hasOtherTerms && !recovered.isCorrected(to: effect)
    }
}

extension Payment {
    /// Whether the audit log has a correction of it whose terms this journal doesn't have.
    package var isOutdated: Bool { review.isCorrected(awayFrom: effect) }

    /// Whether it's neither signed nor cancelled, as far as the journal knows.
    package var canBeCorrected: Bool {
        guard id != nil, !effect.isEmpty, !isCancelRequested, review.signedFrom.isEmpty else { return false }
        let isUnsigned = attempts.allSatisfy { $0.id == nil && $0.transaction != nil }
        return isUnsigned && [.waiting, .rejected].contains(state.name)
    }

    /// Whether the order corrects it, or has the terms that the audit log shows for it.
    package func takesTerms(of order: Order<Chain>) -> Bool {
        guard effect != order.effect || isOutdated, canBeCorrected else { return false }
        return order.review.corrects || review.isCorrected(to: order.effect)
    }

    /// With the order's terms. Its attempts stay, so it keeps their nonce until that is final.
    package func corrected(by order: Order<Chain>) -> Payment {
        var payment = self
        payment.phase = .waiting(nil, continues: false)
        payment.review.doubt = nil
        payment = payment.accepting(order)
        payment.replaceTerms(by: order.effect, order.transfer, order.summary)
        if !payment.review.isCorrected(to: order.effect) {
            payment.review.add(stop: StoredStop(.correct, of: order.effect))
        }
        payment.review.withdrawingSince = nil
        return payment.withEarlierTerms(of: self)
    }

    mutating func replaceTerms(by effect: [UInt8], _ transfer: Chain.Transfer?, _ new: PaymentSummary) {
        self.effect = effect
        self.transfer = transfer
        let list = new.list ?? summary.list
        let sourceRow = new.sourceRow ?? summary.sourceRow
        summary = new
        summary.list = list
        summary.sourceRow = sourceRow
        maxFee = nil
    }

    private func withEarlierTerms(of old: Payment) -> Payment {
        guard old.effect != effect else { return self }
        var payment = self
        let recipient = old.summary.recipient ?? "a new contract"
        payment.review.earlierTerms = "\(old.summary.amount?.withThousands ?? "a call") to \(recipient)"
        return payment
    }
}

extension SignerError {
    fileprivate static let outdatedTerms = SignerError(
        .idConflict, "The audit log shows that the payment with this ID was corrected to other terms.",
        hint: "send it with the corrected terms; to change them again, set correct, or run renclave send with --correct"
    )

    fileprivate static func signedElsewhere(from payer: String) -> SignerError {
        SignerError(
            .idConflict,
            "The audit log shows that this caller has had this ID signed for another address (\(payer)), so it may "
                + "have been paid.",
            hint: "look it up at the signer for that address; another payment needs its own ID")
    }
}

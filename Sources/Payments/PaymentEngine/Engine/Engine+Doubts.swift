// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import SignerAPI

// Why a doubtful recipient isn't paid without approvals.
//
// 1. Only `Engine.pay` requests a payment's first signature, and its last step before that judges the recipient. By
//    then, the audit log has been read, and the account's earlier payments are in the journal.
// 2. A judgement belongs to one job. A payment that waits ends its job, so it's judged again, under the rules of then.
// 3. A judgement that fails ends the job like any other error. It never counts as a doubt, or as the absence of one.

/// What the engine asks before a payment's first signature.
package struct RecipientQuestion: Equatable, Sendable {
    package let address: String
    /// Set if a change of rules may be what has ended the payment's wait, as at the end of a freeze.
    package let needsFreshRules: Bool
}

extension Engine {
    /// nil if the active job has its answer, or needs none.
    func question(about order: ClassifiedOrder<Family>) -> RecipientQuestion? {
        let (summary, earlier) = (order.terms.summary, activePayment)
        guard settings.judgesRecipients, !job.isRecipientJudged, let address = summary.recipient else { return nil }
        // The enclave itself proves that such a wallet is one of ours.
        guard summary.toWallet == nil else { return nil }
        guard order.variant.signerContinues || Family.isPlainTransfer(order.terms.transfer) else { return nil }
        let payment = (earlier ?? blankPayment(for: order)).accepting(order.terms)
        guard payment.review.doubt == nil else { return nil }
        let hasWaited = earlier?.refusal.map { $0.reason != SignerError.queued.reason } ?? false
        return RecipientQuestion(address: address, needsFreshRules: hasWaited && !payment.review.requiresApprovals)
    }

    /// - Parameter result: the doubt; nil if there is none.
    mutating func recipientJudged(_ result: Result<String?, SignerError>) throws(SignerError) {
        guard case .judgingRecipient(let draft, let route) = job.stage else { return }
        let found = try result.get()
        job.isRecipientJudged = true
        guard let found else { return job.clear(draft, route) }
        job.add(doubt: found)
        // Any earlier dry run was without the hold.
        job.proceedToDryRun(of: draft)
    }
}

extension SignerError {
    /// For a doubtful recipient, if the rules let no one approve the payment. Libraries show only the sentence, so that
    /// has the way out.
    package static func doubted(_ doubt: String, _ refusal: SignerError) -> SignerError {
        SignerError(
            .failed, .notPermitted, "\(doubt) \(wayOutOfDoubt)", hint: "the enclave says: \(refusal.sentence)"
        ).marked(as: .noApprovers)
    }

    /// Follows the doubt.
    package static let wayOutOfDoubt = """
        Only approvers can pay it, and the rules let no one approve. Confirm the whole address with the recipient, ask \
        a member to add it with renclave rules add recipient, and send the payment again.
        """
}

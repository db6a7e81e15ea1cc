// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import QuotedText
package import SignerAPI
import TextFormats

/// What an error means for a payment that is not signed yet.
package enum Setback: Equatable, Sendable {
    case needsApprovals
    /// It needs approvals, but the gateway has not put it into the inbox.
    case inboxFull
    /// No screening program has allowed it yet.
    case unscreened
    /// No payment can be signed for now: signing is frozen, the enclave is locked, or a server is down or limits us.
    case outage
    /// This payment can't be signed for now, but others may.
    case delay
    /// A person must do something first, such as funding the wallet.
    case obstacle
    /// The rules or the node say no at the moment, as with a short budget.
    case declined
    /// The rules or a person say no.
    case rejected

    /// Whether `POST payments` accepts a new payment all the same, and waits.
    var passesByItself: Bool {
        switch self {
        case .needsApprovals, .inboxFull, .unscreened, .outage, .delay: true
        case .obstacle, .declined, .rejected: false
        }
    }

    /// - Parameter isInInbox: approvals that people may still give are of use once a budget or a fee allows it.
    func rejects(isInInbox: Bool, hasID: Bool) -> Bool {
        switch self {
        case .rejected: true
        case .declined: !isInInbox
        // Without an id, nothing is left to wait for once the call has ended.
        case .outage, .obstacle: !isInInbox && !hasID
        case .needsApprovals, .inboxFull, .unscreened, .delay: false
        }
    }
}

extension SignerError {
    package var setback: Setback {
        // Such a journal accepts nothing, because a first payment would hide that it's new.
        if circumstance == .restoredJournal { return .obstacle }
        if isOf(.screeningDenied) { return .rejected }
        if isOf(.screeningPending) || isOf(.screeningRequired) { return .unscreened }
        let delays: [Circumstance?] = [.slowSimulation, .outdatedGateway, .passingCondition]
        if isOf(.noncePending) || delays.contains(circumstance) { return .delay }
        if lacksFunds { return isTemporary ? .delay : .obstacle }
        if isTemporary { return .outage }
        if isOfNode { return isOfExecution ? .declined : .obstacle }
        switch Reason(rawValue: reason) {
        case .approvalRequired: return refusal != nil && openRequest == nil ? .inboxFull : .needsApprovals
        case .frozen, .wrongState, .rulesRequired, .rulesExpired, .floorUnknown, .stateUnwritable: return .outage
        case .noGrant, .inboxFull, .paymentStopped: return .delay
        case .rejected, .notPermitted: return .rejected
        case .overBudget: return .declined
        default: break
        }
        if refusal?.isOfMaxFee == true { return .declined }
        return status == 400 ? .rejected : .obstacle
    }

    /// Whether a lower fee may be signed.
    var isOfLimit: Bool { [.notPermitted, .overBudget].contains(Reason(rawValue: reason)) || isOf(.feeTooHigh) }

    /// The entry in the inbox that waits for approvals.
    package var openRequest: String? { refusal?.lacksApprovals == true ? refusal?.inboxRequest : nil }
}

extension Refusal {
    /// - Parameter earlier: its entry in the inbox stays, unless the error names another.
    package init(_ error: SignerError, after earlier: Refusal?) {
        var explanation = [error.sentence, error.refusal?.cause].compactMap(\.self).joined(separator: " ")
        if error.openRequest != nil, let refusal = error.refusal {
            explanation = ApprovalStatus(cause: refusal.briefCause).words(needed: refusal.approvalsNeeded)
        }
        self.init(reason: error.reason, explanation: explanation, request: error.openRequest ?? earlier?.request)
        nodeCause = error.nodeRejection
    }
}

/// Why a payment is in the inbox, and how far it has come.
package struct ApprovalStatus: Sendable {
    let cause: String?
    /// The gateway's sentence, once someone has approved.
    var progress: String?

    package init(cause: String?, progress: String? = nil) {
        self.cause = cause
        self.progress = progress
    }

    /// Such as `Over the "daily" limit. Waiting for 2 approvals.`
    func words(needed: Int?) -> String {
        let awaited: String = needed.map { ApprovalText.words(forApprovals: $0) } ?? "approval"
        let sentences: [String?] = [cause, progress ?? "Waiting for \(awaited)."]
        return sentences.compactMap(\.self).joined(separator: " ")
    }
}

// MARK: - The engine's own errors

extension SignerError {
    static let clientLeft = SignerError(
        .failed, .requestTimeout, "The client stopped waiting, so its transaction was not sent.")

    static let idRequired = SignerError(
        RequestError(
            .missingField, "transaction.payment_id", "is required because the signer was started with --require-id",
            hint: "ethers and viem drop it from sendTransaction; see docs/guides/payments.md"))

    static let queued = SignerError(
        .noncePending, "This payment is queued until earlier payments are mined.", hint: "try again in a moment")

    static let slotTaken = SignerError(
        .noncePending, "Another transaction took the nonce while this one was being signed.",
        hint: "try again in a moment")

    static let cancelled = SignerError(
        .paymentClosed, "The payment with this ID was cancelled.", hint: "if you still want to pay, use a new ID")

    static let stillCancelling = SignerError(
        .outcomeUnknown, "The payment with this ID is being cancelled, but can still be mined.",
        hint: #"do not pay again until its state is "cancelled""#)

    /// Only a bump gets it, and its payment is then reported as stuck.
    static let feeLimitReached = SignerError(
        .failed, .outOfRange,
        """
        Raising the gas price would exceed --max-fee. Wait for fees to drop, or restart the signer with a higher \
        --max-fee.
        """
    ).marked(as: .feeLimitReached)

    /// For a request whose payment another call has changed in the meantime.
    package static let tooLate = SignerError(.failed, .busy, "The payment changed during this call.", hint: "try again")

    static let approvalsOvertaken = SignerError(
        endingWait:
            "Another transaction used the nonce while this one was waiting, so its approvals are no longer valid.",
        hint: """
            send the request again; if the signer is started with --max-fee, a payment's approvals stay valid when its \
            nonce changes
            """, request: nil)

    static func waiting(for condition: PassingCondition, canAskPeople: Bool) -> SignerError {
        let way =
            canAskPeople ? " To ask approvers instead, send it again with --hold, or with require_approvals." : ""
        let error =
            switch condition {
            case .highFee:
                SignerError(
                    .feeTooHigh, "The fee is over the limit in the rules. The payment continues once fees drop.\(way)")
            case .noGrant:
                SignerError(
                    .failed, .noGrant,
                    "No enclave holds the budget grant. The payment continues once members renew it.\(way)")
            }
        return error.marked(as: .passingCondition)
    }

    static let aboveMaxFee = SignerError(
        .feeTooHigh,
        "The fee is over --max-fee, or over the limit that approvers were shown. The payment continues once fees drop."
    ).marked(as: .passingCondition)

    /// For a hold that the sender has asked for, or a correction.
    ///
    /// - Parameter isLogged: whether the audit log has it, so that it stays with the ID.
    package static func noApprovers(_ refusal: SignerError, isLogged: Bool = false) -> SignerError {
        let way = isLogged ? "send it under a new ID" : "send it without --hold or require_approvals"
        return SignerError(
            .failed, .notPermitted, refusal.sentence, hint: "\(way), or ask the members for a rule with approvals"
        ).marked(as: .noApprovers)
    }

    static func cannotCancel(_ cause: String) -> SignerError {
        SignerError(
            .cannotCancel, "\(cause), so the payment cannot be cancelled.",
            hint: "check the payment's state; do not pay it again under a new ID unless that says it was never paid")
    }

    /// For a payment that is mined, or has ended in another way.
    package static func cannotCancel(inState state: StateName) -> SignerError {
        cannotCancel("This payment's state is \(state.rawValue)")
    }

    /// Libraries know this error by its first words.
    static func slotUsed(_ slot: Slot) -> SignerError {
        SignerError(.nodeRefused, "nonce too low: a transaction with the nonce \(slot) is already mined.")
    }

    static func mustWait(for payment: Payment<some ChainTypes>, _ cause: String) -> SignerError {
        guard !payment.attempts.contains(where: \.expires) else {
            return SignerError(
                .noncePending, "An earlier transaction for this payment can still be mined, so it must expire first.",
                hint: "try again in a few minutes")
        }
        return SignerError(
            .noncePending,
            "This payment was last requested with nonce \(payment.lastSlotText), which \(cause). With a "
                + "different nonce, the payment could be made twice.",
            hint: "try again in a moment; if the chain only produces blocks on demand, use --confirmations 1")
    }

    static func mayBePaid(_ payment: Payment<some ChainTypes>) -> SignerError {
        SignerError(
            .outcomeUnknown,
            "This payment was previously requested with nonce \(payment.lastSlotText), and the signer doesn't "
                + "know which transaction used that nonce. It may already have been paid, so nothing was sent this "
                + "time.",
            hint: "look up the transaction with that nonce; if it isn't this payment, send the payment again"
                + (payment.id == nil ? "" : " with a new ID"))
    }

    static func mayBeSent(_ id: TransactionID, after error: SignerError) -> SignerError {
        SignerError(
            .outcomeUnknown,
            """
            \(error.sentence) The node may have received transaction 0x\(Hex.encode(id)), and the signer will keep \
            sending it.
            """,
            hint: "do not pay again; repeating the same request returns that hash", transaction: id)
    }

    static func mayBeRepeat(of payment: Payment<some ChainTypes>, _ id: TransactionID) -> SignerError {
        let history =
            payment.wasDropped
            ? """
            The node dropped that transaction at one point, so check on-chain whether it was mined
            """ : "The client that sent it never received the response"
        return SignerError(
            .outcomeUnknown,
            "An identical payment already has transaction 0x\(Hex.encode(id)), and its state is "
                + "\"\(payment.state.name.rawValue)\". \(history). This request may be a duplicate, so nothing was "
                + "sent this time.",
            hint: """
                if this was a retry, track that transaction instead; if you do mean to make an additional payment, \
                give it a payment_id
                """, transaction: id)
    }

    /// Libraries show only the sentence, so that has the ways out.
    static func equalTransfer(to payment: Payment<some ChainTypes>, _ transaction: TransactionID) -> SignerError {
        let name = payment.id.map { " with the ID \($0.quoted)" } ?? ""
        return SignerError(
            .equalTransfer,
            """
            An equal transfer\(name) already has transaction 0x\(Hex.encode(transaction)), and its state is \
            "\(payment.state.name.rawValue)". Nothing was sent this time. If this was a retry, track that transaction. \
            To pay again, give the transfer a new payment_id or a nonce, or start the signer with \
            --allow-equal-transfers.
            """,
            hint: "ethers and viem drop payment_id from sendTransaction; see docs/guides/payments.md",
            transaction: transaction)
    }

    /// - Parameter account: such as "0x… on chain 1".
    package static func conflict(with payment: Payment<some ChainTypes>, of account: String) -> SignerError {
        let amount = payment.summary.amount.map { "\($0.withThousands) " } ?? ""
        return SignerError(
            .idConflict,
            "The ID \((payment.id ?? "").quoted) belongs to another payment: \(amount)to "
                + "\(payment.summary.recipient ?? "a new contract") from \(account), which is "
                + "\(payment.state.name.rawValue).",
            hint: payment.conflictHint)
    }
}

extension Payment {
    fileprivate var conflictHint: String {
        if effect.isEmpty {
            return """
                that payment was recovered from the audit log, which doesn't record its data, so a retry can't be \
                compared with it
                """
        }
        if state.name == .outcomeUnknown {
            return "it may have been paid, so find its outcome before you use a new ID for a correction"
        }
        let retry = "; to retry this one, repeat the original request"
        if canBeCorrected {
            return "to correct it, keep its chain and sender, and set correct, or run renclave send with --correct; "
                + "another payment needs its own ID" + retry
        }
        guard StateName.open.contains(state.name) else {
            return "a corrected or additional payment needs a new ID" + (state.name == .mined ? retry : "")
        }
        return
            "to correct it, cancel it first, and use a new ID once it's cancelled; another payment needs a new ID too"
            + retry
    }

    fileprivate var lastSlotText: String { attempts.last.map { "\($0.slot)" } ?? "?" }
}

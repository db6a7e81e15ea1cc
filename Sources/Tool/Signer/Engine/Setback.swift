// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Session
import TextFormats

/// What an error means for a payment that is not signed yet.
enum Setback: Equatable, Sendable {
    case needsApprovals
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
        case .needsApprovals, .outage, .delay: true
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
        case .needsApprovals, .delay: false
        }
    }
}

extension SignerError {
    var setback: Setback {
        if isOf(.noncePending) { return .delay }
        if lacksFunds { return isTemporary ? .delay : .obstacle }
        if isTemporary { return .outage }
        if isOfNode { return isOfExecution ? .declined : .obstacle }
        switch Reason(rawValue: reason) {
        case .approvalRequired: return .needsApprovals
        case .frozen, .wrongState, .rulesRequired, .rulesExpired, .floorUnknown, .stateUnwritable: return .outage
        case .noGrant, .inboxFull: return .delay
        case .rejected, .notPermitted: return .rejected
        case .overBudget: return .declined
        default: break
        }
        if refusal?.isOfMaxFee == true { return .declined }
        return status == 400 ? .rejected : .obstacle
    }

    /// Whether a lower fee may be signed.
    var isOfLimit: Bool { [.notPermitted, .overBudget].contains(Reason(rawValue: reason)) }

    /// The entry in the inbox that waits for approvals.
    var openRequest: String? { refusal?.lacksApprovals == true ? refusal?.inboxRequest : nil }
}

extension Refusal {
    /// - Parameter earlier: its entry in the inbox stays, unless the error names another.
    init(_ error: SignerError, after earlier: Refusal?) {
        self.init(
            reason: error.reason,
            explanation: [error.sentence, error.refusal?.cause].compactMap(\.self).joined(separator: " "),
            request: error.openRequest ?? earlier?.request)
    }
}

// MARK: - The engine's own errors

extension SignerError {
    static let clientLeft = SignerError(
        .failed, .requestTimeout, "The client stopped waiting, so its transaction was not sent.")

    static let idRequired = SignerError(
        RequestError(
            .missingField, "transaction.payment_id", "is required, because the signer runs with --require-id",
            hint: "ethers and viem drop it from sendTransaction; see docs/guides/payments.md"))

    static let queued = SignerError(
        .noncePending, "It is queued until earlier payments are mined.", hint: "try again in a moment")

    static let slotTaken = SignerError(
        .noncePending, "Another transaction took the nonce while this one was being signed.",
        hint: "try again in a moment")

    static let cancelled = SignerError(
        .paymentClosed, "The payment with this id was cancelled.", hint: "to pay after all, use a new id")

    /// Only a bump gets it, and its payment is then reported as stuck.
    static let feeLimitReached = SignerError(.failed, .outOfRange, "A higher price would cost more than --max-fee.")

    /// The `field` of ``awaitsExpiry``.
    static let expiryField = "expiry"

    static let awaitsExpiry = SignerError(
        .needsConfirmation, "Transactions from before the restore can still be mined, so they must expire first.",
        hint: "try again in a few minutes", field: expiryField, mayPass: true)

    static let tooLate = SignerError(.paymentClosed, "The payment has ended meanwhile.")

    static let approvalsOvertaken = SignerError(
        endingWait: "Another transaction has taken the nonce while this one waited, so its approvals are void.",
        hint: "ask again; with the signer's --max-fee, the approvals of a payment outlive its nonce", request: nil)

    static func cannotCancel(_ cause: String) -> SignerError {
        SignerError(.paymentClosed, "\(cause), so it cannot be cancelled.")
    }

    /// Libraries know this error by its first words.
    static func slotUsed(_ slot: Slot) -> SignerError {
        SignerError(.nodeRefused, "nonce too low: a transaction with the nonce \(slot) is already mined.")
    }

    static func mustWait(for payment: Payment<some ChainTypes>, _ cause: String) -> SignerError {
        guard !payment.attempts.contains(where: \.expires) else {
            return SignerError(
                .noncePending, "An earlier transaction for this payment can still be mined, so that must expire first.",
                hint: "try again in a few minutes")
        }
        return SignerError(
            .noncePending,
            "This payment was last requested with the nonce \(payment.lastSlotText), which \(cause). With another "
                + "nonce, it could be paid twice.",
            hint: "try again in a moment; on a chain that makes blocks only on demand, use --confirmations 1")
    }

    static func mayBePaid(_ payment: Payment<some ChainTypes>) -> SignerError {
        SignerError(
            .outcomeUnknown,
            "This payment was requested before with the nonce \(payment.lastSlotText), and the signer does not know "
                + "which transaction has used it. It may have been paid, so nothing was sent now.",
            hint: "look at the transaction with that nonce; if it is another, send the payment again"
                + (payment.id == nil ? "" : " with a new id"))
    }

    static func mayBeSent(_ id: TransactionID, after error: SignerError) -> SignerError {
        SignerError(
            .outcomeUnknown,
            "\(error.sentence) It may have the transaction 0x\(Hex.encode(id)), which the signer keeps sending.",
            hint: "do not pay again; the same request gets that hash", transaction: id)
    }

    static func mayBeRepeat(of payment: Payment<some ChainTypes>, _ id: TransactionID) -> SignerError {
        let history = payment.wasDropped ? "The node had lost it" : "Its client missed that response"
        return SignerError(
            .outcomeUnknown,
            "An equal payment has the transaction 0x\(Hex.encode(id)), and is \(payment.state.name.rawValue). "
                + "\(history). This may be a repeat, so nothing was sent now.",
            hint: "if this is a further payment, send it again", transaction: id)
    }

    /// - Parameter account: such as "0x… on chain 1".
    static func conflict(with payment: Payment<some ChainTypes>, of account: String) -> SignerError {
        let amount = payment.summary.amount.map { "\($0) " } ?? ""
        return SignerError(
            .idConflict,
            "The id \((payment.id ?? "").quoted) belongs to another payment: \(amount)to "
                + "\(payment.summary.recipient ?? "a new contract") from \(account), which is "
                + "\(payment.state.name.rawValue).",
            hint: payment.effect.isEmpty
                ? "it was recovered from the audit log, which doesn't show its data, so a repeat can't be compared"
                : "a repeat needs the same sender, recipient, value and data; give a new payment a new id")
    }
}

extension Payment {
    fileprivate var lastSlotText: String { attempts.last.map { "\($0.slot)" } ?? "?" }
}

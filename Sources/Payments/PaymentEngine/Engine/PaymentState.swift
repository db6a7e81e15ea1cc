// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
package import SignerAPI
import TextFormats

/// What the signer reports about a payment. It is never stored as such, but follows from the phase and the attempts.
package enum PaymentState: Equatable, Sendable {
    case waiting(Refusal?, continues: Bool)
    case rejected(Refusal)
    case sent(Sending)
    case mined(Receipt)
    case failed(Receipt)
    /// - Parameter by: the transaction of another payment.
    case replaced(by: Receipt)
    case cancelled(by: Receipt)
    /// Cancelled without a transaction of its own.
    case withdrawn(explanation: String)
    case outcomeUnknown(explanation: String)

    package var name: StateName {
        switch self {
        case .waiting: .waiting
        case .rejected: .rejected
        case .sent(let sending): sending.isStuck ? .stuck : .sent
        case .mined: .mined
        case .failed: .failed
        case .replaced: .replaced
        case .cancelled, .withdrawn: .cancelled
        case .outcomeUnknown: .outcomeUnknown
        }
    }

    /// Why nodes refuse its transaction, or that transaction's replacement.
    package var nodeCauses: [NodeRejection] {
        switch self {
        case .waiting(let refusal, _): [refusal?.nodeCause].compactMap(\.self)
        case .rejected(let refusal): [refusal.nodeCause].compactMap(\.self)
        case .sent(let sending): [sending.nodeCause, sending.replacement?.nodeCause].compactMap(\.self)
        case .mined, .failed, .replaced, .cancelled, .withdrawn, .outcomeUnknown: []
        }
    }

    package var explanation: String? {
        switch self {
        case .waiting(let refusal, _): return refusal?.explanation
        case .rejected(let refusal): return refusal.explanation
        case .sent(let sending):
            let sentences = [sending.problem, sending.replacement?.explanation].compactMap(\.self)
            return sentences.isEmpty ? nil : sentences.joined(separator: " ")
        case .mined(let receipt):
            return receipt.details.withheld.map {
                "The recipient got less than the amount: the token kept \($0.description.withThousands) of its "
                    + "smallest unit as a transfer fee."
            }
        case .failed(let receipt) where receipt.result == .movedNothing:
            return "The transaction was mined, but no tokens were transferred. Only the fee was paid."
        case .failed: return "The transaction was mined but reverted. Only the fee was paid."
        case .replaced(let receipt):
            return "Transaction 0x\(Hex.encode(receipt.transaction)), from another payment, was mined in its place."
        case .cancelled(let receipt):
            return "The cancellation 0x\(Hex.encode(receipt.transaction)) was mined in its place."
        case .withdrawn(let explanation), .outcomeUnknown(let explanation): return explanation
        }
    }
}

/// The facts of a payment that clients act on. Each change of them is an event.
struct Milestone: Equatable, Sendable {
    let state: StateName
    let isFinal: Bool
    let inboxRequest: String?
}

extension Payment {
    /// nil while its first signature is under way, because that takes only a moment.
    var milestone: Milestone? {
        let state = state
        if case .waiting(nil, _) = state { return nil }
        if awaitsLog, state.name == .waiting, !continuesOrAsks { return nil }
        // A new journal must not repeat years of events.
        if attempts.contains(where: { $0.status == .unchecked }) { return nil }
        let isOpen = StateName.open.contains(state.name)
        return Milestone(state: state.name, isFinal: isFinal, inboxRequest: isOpen ? refusal?.request : nil)
    }

    /// False if it only waits to be reported as cancelled or rejected.
    private var continuesOrAsks: Bool { if case .waiting = phase { true } else { false } }

    /// `mined` is reported from the first block. Bad news waits for finality, because it leads people to pay again.
    package var state: PaymentState {
        var own: Receipt?
        for attempt in attempts {
            guard let receipt = attempt.receipt else { continue }
            if receipt.result == .paid { return .mined(receipt) }
            own = receipt
        }
        if let explanation = uncertainty { return .outcomeUnknown(explanation: explanation) }
        let isSettled = !attempts.contains { $0.status.isWatched }
        if let own { return isSettled ? Self.state(afterOwn: own) : .sent(sending) }
        for attempt in attempts {
            if case .unprovable(let reason) = attempt.status { return .sent(Sending(isStuck: true, problem: reason)) }
        }
        switch phase {
        case .waiting(let refusal, let continues): return .waiting(refusal, continues: continues)
        case .rejected(var refusal):
            guard canStillBeMined else { return awaitsLog ? .waiting(refusal, continues: false) : .rejected(refusal) }
            refusal.explanation =
                "\(refusal.explanation ?? "") An earlier transaction for this payment can still be mined."
            return .waiting(refusal, continues: false)
        case .cancelled(let explanation):
            let isLive = attempts.contains { $0.status.isWatched && ($0.id != nil || $0.expires) }
            if isLive { return stateWhileCancelling }
            if !awaitsLog { return .withdrawn(explanation: explanation) }
            return .waiting(Refusal(explanation: "The signer will never sign it."), continues: false)
        case .sending(let sending):
            guard isSettled, let other = attempts.last(where: \.isSent)?.status.receipt else { return .sent(sending) }
            if other.result == .cancellation { return .cancelled(by: other) }
            guard isStopped else { return .replaced(by: other) }
            let words = PaymentState.replaced(by: other).explanation ?? ""
            return awaitsLog ? .sent(sending) : .withdrawn(explanation: words)
        }
    }

    /// Whether the state can no longer change. A rejected payment can be requested again.
    package var isFinal: Bool {
        switch state {
        case .waiting, .rejected, .sent, .outcomeUnknown: false
        case .mined(let receipt): attempts.contains { $0.status == .final(receipt) }
        case .failed, .replaced, .cancelled, .withdrawn: !attempts.contains { $0.status.isWatched }
        }
    }

    /// What clients are told. A restored journal can lack the very attempt that has paid it.
    package func isReportedAsFinal(whileRestored isRestored: Bool) -> Bool {
        isFinal && (!isRestored || state.name == .mined)
    }

    /// Empty unless the payment is being broadcast.
    package var sending: Sending {
        if case .sending(let sending) = phase { sending } else { Sending() }
    }

    /// An unsigned attempt with a nonce doesn't count, because it stays open until some other payment is made.
    /// Nor does the audit log's entry for it, whose response was lost or withheld.
    private var canStillBeMined: Bool {
        let requested = attempts.filter { $0.id == nil && $0.transaction != nil }.map { $0.slot }
        return attempts.contains {
            $0.status.isWatched && ($0.isSent || $0.expires || $0.id != nil && !requested.contains($0.slot))
        }
    }

    private var stateWhileCancelling: PaymentState {
        guard attempts.contains(where: \.expires) else {
            // The audit log shows a signature, but the signer has no bytes to send or to outbid.
            let end = "another transaction with the same nonce is final"
            return .sent(
                Sending(
                    isStuck: true,
                    problem: """
                        This payment can still be mined until \(end). To finish cancelling it, make any new \
                        payment from this wallet on this chain.
                        """))
        }
        let explanation =
            "The payment will be cancelled once its transaction expires. Until then, it can still be mined."
        let isSigned = attempts.contains { $0.id != nil && $0.status.isWatched }
        return isSigned
            ? .sent(Sending(problem: explanation)) : .waiting(Refusal(explanation: explanation), continues: false)
    }

    /// Whether a person has cancelled it, or the last transaction that was sent for it is a cancellation.
    package var isCancelRequested: Bool {
        isStopped || attempts.last { $0.isSent }?.isCancellation == true
    }

    private var uncertainty: String? {
        if attempts.contains(where: { $0.status == .abandoned }) {
            return
                "The signer is no longer tracking this payment's transaction, for example because the chain was reset."
        }
        if attempts.contains(where: { $0.status == .unchecked }) {
            return "The audit log shows that it was signed. To look up its outcome, run renclave payments recover."
        }
        guard attempts.contains(where: { $0.status == .unexplained }) else { return nil }
        return """
            This payment's nonce has been used, but the node doesn't show any of the journal's transactions with that \
            nonce. The signer is still looking.
            """
    }

    private static func state(afterOwn receipt: Receipt) -> PaymentState {
        switch receipt.result {
        case .paid: .mined(receipt)
        case .reverted, .movedNothing: .failed(receipt)
        case .cancellation: .cancelled(by: receipt)
        case .unverified:
            .outcomeUnknown(
                explanation:
                    "The transaction was mined, but the token didn't report a transfer. Check the recipient's balance.")
        }
    }
}

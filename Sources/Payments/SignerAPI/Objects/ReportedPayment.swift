// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import Contract

/// A payment as a signer or its journal reports it.
package struct ReportedPayment: APIObject {
    package static var name: String? { "Payment" }

    package var number: Int64 = 0
    package var id: String?
    package var note: String?
    package var state = StateName.waiting
    package var isFinal = false
    package var chainWord = ""
    package var chainID = ""
    package var from = ""
    package var to: String?
    package var recipientName: String?
    package var amount: String?
    package var nonce: Int64?
    package var transaction: String?
    package var confirmations: Int64 = 0
    package var isCancelling = false
    package var goesOn = false
    package var inboxRequest: String?
    package var reason: String?
    package var explanation: String?
    package var created = ""
    package var quantity: String?
    package var symbol: String?
    package var fee: String?
    package var blockTime: String?
    package var rejectedBy: String?
    package var list: String?
    package var listRejected: Int64?
    package var requiresApprovals = false
    package var isWithdrawing = false
    package var awaitsLog = false
    package var isRemoved = false
    package var isOwn = false
    package var warning: String?
    /// Why a node has refused it. The API doesn't have this, so only a signer in the same process reports it.
    package var nodeCauses: [NodeRejection] = []

    package static let members: [Member<Self>] = [
        Member(\.number, "number", Forms.count, "The payment's sequence number in the journal."),
        Member(\.id, "id", Text().optional, "The payment ID. Absent for an `eth_sendTransaction` call without one."),
        Member(\.note, "note", Text().optional, "The client's note."),
        Member(\.state, "state", Forms.choice(StateName.self), "The payment's current state."),
        Member(\.isFinal, "final", Truth(), "True if the state can no longer change."),
        Member(\.chainWord, "chain", Text(), "The chain's name, or its ID if it has no name."),
        Member(\.chainID, "chain_id", Text(), "The chain ID for an EVM chain, or the name for any other chain."),
        Member(\.from, "from", Text(), "The sender's address."),
        Member(\.to, "to", Text().optional, "The recipient's address."),
        Member(\.recipientName, "name", Text().optional, "The recipient's name in the rules."),
        Member(
            \.amount, "amount", Text().optional, "The amount, with its symbol except for payments made over JSON-RPC."),
        Member(\.nonce, "nonce", Forms.count.optional, "The transaction's nonce. EVM chains only."),
        Member(
            \.transaction, "transaction_id", Text().optional,
            "The ID of the mined transaction, or else of the newest one that can still be mined."),
        Member(
            \.confirmations, "confirmations", Forms.count,
            "The number of blocks since the payment was mined, including its own block. On Solana, the number "
                + "of slots."),
        Member(
            \.isCancelling, "cancelling", TrueOrAbsent(),
            "True if cancellation has started, but the payment can still be mined."),
        Member(\.goesOn, "goes_on", TrueOrAbsent(), "True if the payment is waiting and will continue automatically."),
        Member(\.inboxRequest, "request", Text().optional, "The ID of the payment's request in the approvers' inbox."),
        Member(
            \.reason, "reason", Text().optional,
            "Why the payment hasn't been signed: an error reason, `expired` or `row_missing`."),
        Member(\.explanation, "explanation", Text().optional, "A human-readable description of the state."),
        Member(\.created, "created", Forms.time, "When the signer received the payment."),
        Member(
            \.quantity, "quantity", Text().optional,
            "The amount's number, such as `25.5`. Absent for JSON-RPC payments."),
        Member(\.symbol, "symbol", Text().optional, "The amount's symbol. Absent for JSON-RPC payments."),
        Member(\.fee, "fee", Text().optional, "The network fee that was paid, such as `0.000021 ETH`, if it is known."),
        Member(
            \.blockTime, "block_time", Forms.time.optional, "When the transaction was mined, if the node reports it."),
        Member(\.rejectedBy, "rejected_by", Text().optional, "Who rejected it, if a person did."),
        Member(\.list, "list", Text().optional, "The name of the list that it belongs to."),
        Member(
            \.listRejected, "list_rejected_ms", Forms.count.optional,
            "When a person last rejected its whole list, in milliseconds since 1970."),
        Member(
            \.requiresApprovals, "require_approvals", TrueOrAbsent(), "True if its sender has held it for approval."),
        Member(\.isWithdrawing, "withdrawing", TrueOrAbsent(), "True until its request has left the approvers' inbox."),
        Member(
            \.awaitsLog, "awaits_log", TrueOrAbsent(),
            "True while the journal has a stop, such as a cancellation, that the audit log doesn't have yet."),
        Member(
            \.isRemoved, "removed", TrueOrAbsent(),
            "True if it was removed from its list. It waits until it's sent again or cancelled."),
        Member(\.isOwn, "own", TrueOrAbsent(), "True for the signer's own payments: sweeps and their top-ups."),
        Member(
            \.warning, "warning", Text().optional,
            "The doubt about the recipient for which the payment needs approvals."),
    ]

    package init() {}
}

extension ReportedPayment {
    /// The `reason` of a payment whose transactions keep expiring.
    package static let expiredReason = "expired"

    /// The `reason` of a payment that was removed from its list.
    package static let removedReason = "row_missing"

    /// nil for a chain that this release doesn't know.
    package var chain: ChainName? { ChainName(chainID) }

    /// Unlike a refusal by the rules, this doesn't end by itself. A sent payment's `reason` is about its fee bump.
    package var isRejectedByPerson: Bool {
        [.waiting, .rejected].contains(state) && !goesOn && reason == Reason.rejected.rawValue
    }

    /// Whether the signer or the node has found a balance too low.
    package var lacksFunds: Bool {
        reason == SignerError.Cause.insufficientFunds.rawValue || nodeCauses.contains(.insufficientFunds)
    }

    /// Whether its end is still to come.
    package var isOpen: Bool { goesOn || StateName.open.contains(state) && !hasExpiredTooOften }

    /// Whether it is stuck until it is sent again.
    package var hasExpiredTooOften: Bool { state == .stuck && reason == Self.expiredReason }

    /// The payments that a signer would continue, from a function that lists payments.
    package static func unfinished(
        listing: (PaymentSelection) async throws -> [ReportedPayment]
    ) async throws -> [ReportedPayment] {
        var open: [ReportedPayment] = []
        for state in StateName.open {
            open += try await listing(PaymentSelection(state: state, limit: PaymentSelection.limits.upperBound))
        }
        return open.filter { $0.goesOn || $0.state != .waiting }
    }
}

/// The response of `GET payments`.
package struct ListedPayments: APIObject {
    package static var name: String? { "PaymentList" }

    package var payments: [ReportedPayment] = []

    package static let members: [Member<Self>] = [
        Member(\.payments, "payments", List(Nested<ReportedPayment>()), "The payments, newest first.")
    ]

    package init() {}
}

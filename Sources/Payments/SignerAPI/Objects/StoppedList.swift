// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// The request of `POST lists/cancel`.
package struct ListToCancel: APIObject {
    package static var name: String? { "Cancellation" }

    package var list: String?
    package var from: String?
    package var payments: [Result<OrderTerms, RequestError>]?
    package var isDryRun = false

    package static let members: [Member<Self>] = [
        Member(
            \.list, "list", Text(1...128, isVisible: true).optional,
            "Cancel every unsigned payment of this list, and its announced rows."),
        Member(\.from, "from", Text().optional, PaymentOrder.senderSummary),
        Member(
            \.payments, "payments", List(OrderTerms.row, 0...ListToCheck.mostRows).optional,
            "Cancel these unless they're signed. An ID that the signer hasn't received is closed for these terms only."
        ),
        Member(\.isDryRun, "dry_run", TrueOrAbsent(), "Cancel nothing, and only report the rows."),
    ]

    package init() {}
}

/// The response of `POST lists/cancel`.
package struct CancelledList: APIObject {
    package static var name: String? { "CancelledList" }

    package var payments: [CancelledRow] = []

    package static let members: [Member<Self>] = [
        Member(
            \.payments, "payments", List(Nested<CancelledRow>()),
            "One result for each row of the request, in the same order, and then the list's other unpaid rows.")
    ]

    package init() {}
}

/// What has become of a row that was to be cancelled.
package struct CancelledRow: APIObject {
    /// How far its cancellation is.
    package enum Outcome: String, CaseIterable, Sendable {
        case unsigned, cancelled, cancelling, invalid
        case awaitsLog = "awaits_log"
        case tooLate = "too_late"
    }

    package var id: String?
    package var outcome = Outcome.invalid
    package var error: SignerRefusal?
    package var amount: String?
    package var chain: String?
    package var from: String?
    package var payment: ReportedPayment?
    package var meantID: String?

    package static let members: [Member<Self>] = [
        Member(\.id, "id", Text().optional, "The payment ID. Absent if the row can't be read."),
        Member(
            \.outcome, "outcome", Forms.choice(Outcome.self),
            "[How far its cancellation is](signer.md#lists)."),
        Member(\.error, "error", SignerRefusal.form.optional, "With `invalid`: why the row isn't cancelled."),
        Member(\.amount, "amount", Text().optional, "The amount, with its symbol."),
        Member(\.chain, "chain", Text().optional, "The chain's name, or its ID if it has no name."),
        Member(\.from, "from", Text().optional, "The sender's address."),
        Member(\.payment, "payment", Nested<ReportedPayment>().optional, "The payment, if the signer has received it."),
        Member(
            \.meantID, "other_id", Text().optional,
            "For an ID that the signer has never seen: a payment with its recipient or amount that you may "
                + "have meant."),
    ]

    package init() {}
}

extension CancelledRow.Outcome {
    /// For a row that the journal has.
    package init(of payment: ReportedPayment) {
        if payment.isCancelling || payment.state == .cancelled {
            let isFinal = payment.state == .cancelled && payment.isFinal
            self = payment.awaitsLog ? .awaitsLog : isFinal ? .cancelled : .cancelling
        } else {
            self = [.waiting, .rejected].contains(payment.state) ? .unsigned : .tooLate
        }
    }
}

/// The request of `POST lists/remove`.
package struct RemovedRows: APIObject {
    package static var name: String? { "Removal" }

    package var list = ""
    package var ids: [String] = []

    package static let members: [Member<Self>] = [
        Member(\.list, "list", Text(1...128, isVisible: true), "The list's name."),
        Member(
            \.ids, "ids", List(Forms.term, 0...ListToCheck.mostRows),
            "The IDs that no longer belong to it. One that isn't in this list fails the whole call."),
    ]

    package init() {}
}

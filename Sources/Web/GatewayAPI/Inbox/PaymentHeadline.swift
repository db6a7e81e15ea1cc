// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// What a request pays to whom, for the first line of a notice or a screen. It comes only from the text's summary,
/// whose labels a caller cannot choose.
package struct PaymentHeadline: Sendable {
    private static let mostListed = 2

    /// Such as `5 ETH to 0x…`, or the totals of many payments.
    package let words: String
    /// Whether the request only pays, and has no warning.
    package let isPlain: Bool

    /// nil if the request pays nothing.
    package init?(of text: ApprovalText) {
        let payments = text.texts(.pay)
        guard !payments.isEmpty, text.texts(.cancel).isEmpty else { return nil }
        let totals = text.texts(.total)
        // Coins that go with a token's call have a total, but no payment line.
        let attachesCoins = !text.texts(.call).isEmpty && totals.count > payments.count
        isPlain = text.summary.allSatisfy(Self.fitsPlainPayment) && !attachesCoins
        guard payments.count > Self.mostListed else {
            words = payments.joined(separator: ", and ")
            return
        }
        let amount = totals.isEmpty ? "" : "\(totals.joined(separator: " and ")) in total, in "
        let recipients = text.texts(.receivers).first.map { " to \($0) \($0 == "1" ? "recipient" : "recipients")" }
        words = "\(amount)\(payments.count) payments\(recipients ?? "")"
    }

    /// What stands before ``words``, so that no cut can drop the caution.
    package var title: String { isPlain ? "Payment" : "Payment with WARNINGS or other actions" }

    /// An unknown label comes from a newer enclave, and could mean anything.
    private static func fitsPlainPayment(_ line: ApprovalText.Line) -> Bool {
        switch SummaryLabel(rawValue: line.label)?.role {
        case .circumstance, .sum, .recipientNote, .payment: true
        case .recipientAlarm, .otherEffect, .alarm, nil: false
        }
    }
}

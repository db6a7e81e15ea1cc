// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// What a request pays to whom, for the first line of a notice or a screen. It comes only from the text's summary,
/// whose labels a caller cannot choose.
package struct PaymentHeadline: Sendable {
    private static let mostListed = 2
    /// A call that does more than transfer a token comes with a warning.
    private static let plainLabels: Set<String> = [
        "Operation", "Chain", "Chain id", "From", "Call", "Pay", "Change", "In all", "Largest", "Receivers", "Total",
        "Fee", "Own wallet", "Unnamed",
    ]

    /// Such as `5 ETH to 0x…`, or the totals of many payments.
    package let words: String
    /// Whether the request only pays, and has no warning.
    package let isPlain: Bool

    /// nil if the request pays nothing.
    package init?(of text: ApprovalText) {
        func texts(_ label: String) -> [String] { text.summary.filter { $0.label == label }.map(\.text) }
        let payments = texts("Pay")
        guard !payments.isEmpty, texts("Cancel").isEmpty else { return nil }
        isPlain = text.summary.allSatisfy { Self.plainLabels.contains($0.label) }
        guard payments.count > Self.mostListed else {
            words = payments.joined(separator: ", and ")
            return
        }
        let totals = texts("Total")
        let amount = totals.isEmpty ? "" : "\(totals.joined(separator: " and ")) in total, in "
        let recipients = texts("Receivers").first.map { " to \($0) \($0 == "1" ? "recipient" : "recipients")" }
        words = "\(amount)\(payments.count) payments\(recipients ?? "")"
    }

    /// What stands before ``words``, so that no cut can drop the caution.
    package var title: String { isPlain ? "Payment" : "Payment with WARNINGS or other actions" }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Decimals
package import GatewayAPI
import TextFormats

/// Something new about a waiting request, which must stand out even in a long list. The console's `highlights.js`
/// follows this.
package struct Highlight: Equatable, Sendable {
    /// The most important comes first.
    package enum Kind: CaseIterable, Sendable {
        case corrected, doubt, newRecipient, uncheckedRecipient, askedAgain

        /// For the left column of a screen.
        package var label: String {
            switch self {
            case .corrected: "CORRECTED"
            case .doubt: "IN DOUBT"
            case .newRecipient: "Never paid"
            case .uncheckedRecipient: "Not checked"
            case .askedAgain: "Asked again"
            }
        }
    }

    package let kind: Kind
    /// A caller's words in it are quoted.
    package let words: String
}

extension InboxEntry {
    /// Empty unless it's waiting.
    package var highlights: [Highlight] {
        guard state == .waiting else { return [] }
        var all = MarkedNote(text.note ?? "").marks.map { mark, detail in
            Highlight(
                kind: mark == .corrected ? .corrected : .doubt, words: "The sender says: \(detail.readableQuote)")
        }
        switch recipientHistory {
        case .neverPaid?:
            all.append(Highlight(kind: .newRecipient, words: "The audit log has no payment to this recipient."))
        case .unknown?:
            let words = "The gateway can't tell whether this recipient was paid before."
            all.append(Highlight(kind: .uncheckedRecipient, words: words))
        case nil: break
        }
        if let approvalLoss { all.append(Highlight(kind: .askedAgain, words: approvalLoss.words)) }
        return all
    }
}

extension InboxEntry.ApprovalLoss {
    /// As a sentence.
    package var words: String {
        switch self {
        case .enclaveChanged:
            "Earlier approvals no longer count, because the enclave has handed over the budget grant or restarted."
        case .rulesChanged: "Earlier approvals no longer count, because the rules have changed."
        }
    }
}

extension PaymentGroup {
    /// The rows with such a highlight, the largest amount first.
    package func highlighted(_ kind: Highlight.Kind) -> PaymentGroup {
        let found = rows.filter { row in row.entry.highlights.contains { $0.kind == kind } }
        return PaymentGroup(found.sorted { $1.payment.money.amount < $0.payment.money.amount })
    }
}

/// The marks at the start of a note.
private struct MarkedNote {
    private(set) var marks: [(mark: NoteMark, detail: String)] = []

    /// Each mark counts once, in the order in which a signer writes them. The last one may have been cut.
    init(_ note: String) {
        var rest = Array(note.utf8)[...]
        for mark in NoteMark.allCases {
            let start = "[\(mark.rawValue): ".utf8
            guard rest.starts(with: start) else { continue }
            let detail = rest.dropFirst(start.count).prefix { $0 != UInt8(ascii: "]") }
            marks.append((mark, String(decoding: detail, as: UTF8.self)))
            rest = rest[detail.endIndex...].dropFirst("] ".utf8.count)
        }
    }
}

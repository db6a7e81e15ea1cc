// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAPI
import InboxLists
import Intent
import Members
import Protocol
import TextFormats

/// A plain payment for its approver. As in ``InboxPage``, only the tool's own labels begin at the left edge.
package struct PaymentPage {
    /// The question is the tenth line. Only the note is cut to fit.
    private static let usualLines = 9
    /// With more, long names could push the amount off the screen.
    private static let mostLines = 16
    /// The cause is the only text here that the gateway can choose freely.
    private static let mostCauseLines = 2
    private static let margin = 8
    private static let usualColumns = 80
    private static let cutMark = " (CUT, unverified)"

    package let lines: [String]

    /// nil if the request must be shown in full.
    ///
    /// - Parameter columns: those of the terminal, if it tells them.
    package init?(_ entry: InboxEntry, columns: Int?) {
        guard entry.state == .waiting, let brief = PaymentBrief(entry) else { return nil }
        // The note has the old terms or the doubt, and must not be cut.
        guard !entry.highlights.contains(where: { $0.kind == .corrected || $0.kind == .doubt }) else { return nil }
        let text = entry.text
        let width = max(columns ?? Self.usualColumns, 40) - Self.margin
        func row(_ label: String, _ words: String) -> [String] {
            Self.labelled(label, InboxPage.lines(of: words, width: width))
        }
        let identifier: String? = text.paymentID ?? text.flexible?.identifier
        let reference: String = identifier.map { ", with the ID \(ForeignText.quoted($0))" } ?? ""
        var top = row("Pay", brief.amountAndFee)
        top += row("To", brief.recipient)
        top += row("From", brief.sender)
        top += row("Caller", text.caller + reference)
        top += entry.highlights.flatMap { row("New", $0.words) }
        let why = row("Why", entry.because == nil ? brief.cause : "\(brief.cause) (unverified)")
        let end = why + row("Needs", "\(Self.progress(of: entry)). For the details, add --whole.")
        let count = top.count + end.count
        guard count < Self.mostLines, why.count <= Self.mostCauseLines else { return nil }
        if let note = text.note {
            top += Self.labelled("Note", Self.fit(note, width: width, room: max(1, Self.usualLines - count)))
        }
        lines = top + end
    }

    /// It has no names, because a gateway could write anything in their place.
    private static func progress(of entry: InboxEntry) -> String {
        let needed = ApprovalText.words(forApprovals: entry.text.needed)
        return "\(needed) (\(entry.count()) so far)"
    }

    private static func fit(_ note: String, width: Int, room: Int) -> [String] {
        let text = "\(note.readableQuote) (unverified)"
        let all = InboxPage.lines(of: text, width: width)
        guard all.count > room else { return all }
        var shown = Array(InboxPage.lines(of: text, width: width - cutMark.count).prefix(room))
        shown[shown.count - 1] += cutMark
        return shown
    }

    private static func labelled(_ label: String, _ lines: [String]) -> [String] {
        lines.enumerated().map { place, line in (place == 0 ? label : "").padded(to: margin) + line }
    }
}

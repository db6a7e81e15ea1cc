// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
package import GatewayAPI
package import InboxLists
import Intent
import Members
import Protocol
import TextFormats

extension InboxPage {
    /// How many examples of anything a summary has. Totals are never cut.
    private static let mostExamples = 5
    private static let largestForEachAsset = 3

    /// Adds a list with the summary of each group.
    package mutating func addOverview(of list: InboxList, reported: ReportedList?, withAllRows: Bool = false) {
        addGap()
        addHead(of: list, reported)
        for group in list.groups {
            if withAllRows { add("Rows", group.rows.map { ("", Self.line(of: $0.entry)) }) }
            addSummary(of: group, under: "\(group.identifier)  \(group.rows.count.payments) to approve together")
        }
        addExceptions(of: list, atMost: withAllRows ? .max : Self.mostExamples)
    }

    /// Adds what a person is about to sign. A terminal shows the end of a long screen, so the totals come last.
    package mutating func add(_ verdict: ListVerdict, on list: InboxList, reported: ReportedList?, withAllRows: Bool) {
        addHead(of: list, reported)
        addExceptions(of: list, atMost: Self.mostExamples)
        addRejections(verdict.rejected, atMost: .max)
        let rows = verdict.approved.rows
        guard !rows.isEmpty else { return }
        if withAllRows { add("Rows", rows.map { ("", Self.line(of: $0.entry)) }) }
        let earlier =
            verdict.earlierCount == 0 ? "" : ", besides \(verdict.earlierCount.payments) that you approved before"
        addSummary(of: verdict.approved, under: "You approve \(rows.count.payments)\(earlier)")
    }

    /// Adds what a person is about to reject.
    package mutating func addRejection(of entries: [InboxEntry], in list: InboxList, reported: ReportedList?) {
        addHead(of: list, reported)
        addRejections(entries, atMost: Self.mostExamples)
    }

    private mutating func addHead(of list: InboxList, _ reported: ReportedList?) {
        let counts = InboxEntry.State.allCases.map { (state: $0, count: list.count($0)) }
        let states = counts.filter { $0.count > 0 }.map { "\($0.count) \($0.state.rawValue)".withThousands }
        add(
            "\(list.identifier)  list",
            [
                ("Name", list.name.readableQuote), ("Caller", list.caller),
                ("Requests", states.joined(separator: ", ")),
            ])
        guard let reported else {
            return add("The whole list", [("", "Its signer hasn't reported it yet, so it may have more rows.")])
        }
        let rows = reported.parts.map { part -> Statement in
            let totals = part.totals.map { total in
                "\(total.amount.asMoney) on \(ChainName(total.chain)?.description ?? total.chain)"
            }
            let remark = part.standing == .overBudget ? ["waiting until it has room"] : []
            return (part.standing.label, ([part.count.payments] + totals + remark).joined(separator: ", "))
        }
        add("The whole list, as its signer reports it (not verified)", rows)
    }

    private mutating func addRejections(_ entries: [InboxEntry], atMost limit: Int) {
        guard !entries.isEmpty else { return }
        add("You reject \(entries.count.payments)", Self.rows("", entries.map(Self.line), atMost: limit))
    }

    private mutating func addExceptions(of list: InboxList, atMost limit: Int) {
        guard !list.exceptions.isEmpty else { return }
        let lines = list.exceptions.map { entry, cause in
            let words =
                switch cause {
                case .lookAlike: "LOOK-ALIKE recipient"
                case .doubt: "check its recipient"
                case .notPlain: "not a plain payment"
                case .repeatedID: "its payment ID appears TWICE"
                case .rejectedBefore: "REJECTED before"
                }
            let news = entry.highlights.map { ", \($0.kind.label)" }.joined()
            return "\(entry.name)  \(words)\(news): \(ForeignText.quoted(entry.text.paymentID ?? ""))"
        }
        add("Not included, and approved one by one", Self.rows("", lines, atMost: limit))
    }

    private mutating func addSummary(of group: PaymentGroup, under heading: String) {
        let entries = group.rows.map(\.entry)
        let progress = entries.map { entry in
            let names = entry.signatures.map(\.name).joined(separator: ", ")
            return "\(entry.count()) of \(entry.text.needed)" + (names.isEmpty ? "" : ": \(names)")
        }
        var rows = Self.rows("Rule", Self.tally(entries.map(\.text.rule)))
        rows += Self.rows("From", Self.tally(group.rows.map(\.payment.sender)), atMost: .max)
        rows += Self.rows("Approvals", Self.tally(progress))
        rows += Self.rows("Over budget", Self.tally(entries.compactMap(\.because?.budget), of: entries.count))
        rows += Self.rows("Largest", Self.largest(in: group), atMost: .max)
        let strangers = group.toStrangers
        let unnamed = strangers.rows.isEmpty ? "all named" : "\(strangers.recipientCount) UNNAMED".withThousands
        rows.append(("Recipients", "\(group.recipientCount)".withThousands + " (\(unnamed) in the rules)"))
        rows += Self.rows("To unnamed", strangers.totals.map(\.words), atMost: .max)
        rows += Self.highlights(in: group)
        rows += Self.rows("Fees", group.fees.map { "at most \($0.words)" }, atMost: .max)
        rows += Self.rows("Total", group.totals.map { "\($0.words), in \($0.count.payments)" }, atMost: .max)
        let warnings = entries.compactMap(\.warning)
        if !warnings.isEmpty {
            rows.append(("WARNING", "These payments could be made twice. The gateway says:"))
            rows += Self.rows("", Self.tally(warnings), atMost: 2)
        }
        add(heading, rows)
    }

    private static func largest(in group: PaymentGroup) -> [String] {
        group.largest(largestForEachAsset).map { recipient, total in
            "\(total.words) to \(recipient)" + (total.count == 1 ? "" : ", in \(total.count.payments)")
        }
    }

    /// No corrected or doubtful row is ever left out. Its note has the old terms or the doubt.
    private static func highlights(in group: PaymentGroup) -> [Statement] {
        Highlight.Kind.allCases.reversed().flatMap { kind -> [Statement] in
            let marked = group.highlighted(kind)
            let found = marked.rows.map(\.entry)
            switch kind {
            case .corrected, .doubt: return rows(kind.label, found.map(line), atMost: .max)
            case .newRecipient:
                let rest = marked.recipientCount - Set(marked.largest(largestForEachAsset).map(\.recipient)).count
                let more = rest > 0 ? ["and " + "\(rest) more".withThousands] : []
                return rows(kind.label, largest(in: marked) + more, atMost: .max)
            case .uncheckedRecipient, .askedAgain:
                let words = found.flatMap(\.highlights).filter { $0.kind == kind }.map(\.words)
                return rows(kind.label, tally(words, of: group.rows.count))
            }
        }
    }

    /// The caller's own words come last, so that they can't pass for an amount.
    private static func line(of entry: InboxEntry) -> String {
        let text = entry.text
        let deed = PlainPayment(text).map { "\($0.money.words) to \($0.recipient)" }
        let own: [String] = [text.paymentID.map { ForeignText.quoted($0) }, text.note?.readableQuote].compactMap(\.self)
        let isNew = entry.recipientHistory == .neverPaid
        return ([(deed ?? "request \(entry.name)") + (isNew ? ", never paid" : "")] + own).joined(separator: "  ")
    }

    /// Each different text, and for how many payments it holds, unless that is all of them.
    private static func tally(_ texts: [String], of all: Int? = nil) -> [String] {
        Dictionary(texts.map { ($0, 1) }, uniquingKeysWith: +).sorted { ($1.value, $0.key) < ($0.value, $1.key) }
            .map { $1 == all ?? texts.count ? $0 : "\($0) (\($1.payments))" }
    }

    private static func rows(_ label: String, _ texts: [String], atMost limit: Int = mostExamples) -> [Statement] {
        let rest = texts.count > limit ? ["and " + "\(texts.count - limit) more".withThousands] : []
        return (texts.prefix(limit) + rest).enumerated().map { ($0 == 0 ? label : "", $1) }
    }
}

extension Int {
    /// Such as `1,000 payments`.
    package var payments: String { self == 1 ? "1 payment" : "\(self) payments".withThousands }
}

extension ReportedList.Standing {
    fileprivate var label: String {
        switch self {
        case .waiting: "Waiting"
        case .overBudget: "Over ceiling"
        case .pending: "Not here yet"
        case .sent: "Not confirmed"
        case .paid: "Paid"
        case .rejected: "Rejected"
        case .failed: "Not paid"
        }
    }
}

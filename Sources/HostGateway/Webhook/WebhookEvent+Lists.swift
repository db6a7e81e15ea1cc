// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import InboxLists
import Protocol
import TextFormats

extension WebhookEvent {
    private static let mostAssets = 8
    /// Of each kind of row that a summary names.
    private static let mostRows = 3

    /// The summary of a list's step.
    ///
    /// - Parameters:
    ///   - reached: the entries that have taken the step so far, the oldest first.
    ///   - entries: all of the list.
    static func list(
        _ list: ListName, _ step: ApprovalStep, rows reached: [InboxEntry], among entries: [InboxEntry]
    ) -> WebhookEvent {
        let identifier = InboxList.identifier(ofList: list.name, by: list.caller)
        let rows = step == .waiting ? reached : reached.oneForEachPayment
        let title = "the list \"\(list.name)\" from \(list.caller)"
        let share = "\(number(rows.count)) of \(requests(entries.oneForEachPayment.count)) in \(title)"
        func event(_ type: String, _ lines: [String]) -> WebhookEvent {
            WebhookEvent(
                type, about: .list(identifier), lines: lines,
                data: [
                    "list_id": .string(identifier), "list": .string(list.name), "caller": .string(list.caller),
                    "count": .number(rows.count),
                ])
        }
        switch step {
        case .waiting:
            let head = "Waiting for approval: \(requests(rows.count)) in \(title)."
            let end = "To review and approve: renclave inbox approve \(identifier)"
            var event = event("list.waiting", [head] + InboxList.all(in: rows).flatMap(summary) + [end])
            // Each start of a gateway tells it again. By this ID, a receiver can drop the repeats.
            let texts = rows.flatMap { $0.identifier + ($0.rules?.digest ?? []) }
            event.identifier = "msg_" + Hex.encode(Array(texts.sha256.prefix(16)))
            return event
        case .approved:
            return event("list.approved", ["Approved by \(names(rows.flatMap(\.signatures).map(\.name))): \(share)."])
        case .rejected:
            let head = "Rejected by \(names(rows.compactMap(\.rejection?.name))): \(share)."
            let reasons = rows.map { "\($0.rowName): \"\($0.rejection?.reason ?? "")\"" }
            return event("list.rejected", [head] + first(mostRows, of: reasons))
        case .signed:
            return event("list.signed", ["The enclave has signed \(share)."])
        }
    }

    /// Any token can send a report, so the event has none of its words.
    static func paid(_ list: ListName, as reported: ReportedList) -> WebhookEvent {
        let identifier = InboxList.identifier(ofList: list.name, by: list.caller)
        let (paid, all) = (reported.count(.paid), reported.parts.reduce(0) { $0 + $1.count })
        var lines = [
            "Paid: \(number(paid)) of \(number(all)) in the list \"\(list.name)\" from \(list.caller), as its signer "
                + "reports (unverified)."
        ]
        if case let count = reported.count(.rejected), count > 0 { lines.append("Rejected: \(number(count))") }
        if case let count = reported.count(.failed), count > 0 { lines.append("Failed: \(number(count))") }
        return WebhookEvent(
            "list.paid", about: .list(identifier), lines: lines,
            data: [
                "list_id": .string(identifier), "list": .string(list.name), "caller": .string(list.caller),
                "count": .number(paid),
            ])
    }

    static func fullInbox(for caller: String) -> WebhookEvent {
        WebhookEvent(
            "inbox.full",
            lines: [
                "The inbox is full, so you can't see some requests from \(caller) that need approval.",
                "To make room, approve or reject the waiting requests: renclave inbox",
            ],
            data: ["caller": .string(caller)])
    }

    /// - Parameter list: has only waiting requests.
    private static func summary(of list: InboxList) -> [String] {
        let plain = PaymentGroup(list.groups.flatMap(\.rows))
        var lines = first(mostAssets, of: plain.totals.map { "Total: \($0.words), in \(requests($0.count))" })
        lines += plain.largest(1).prefix(mostRows).map { "Largest: \($0.total.words) to \($0.recipient)" }
        let strangers = plain.toStrangers
        if !strangers.rows.isEmpty {
            let totals = strangers.totals.map(\.words).joined(separator: "; ")
            lines.append("Recipients without a name in the rules: \(number(strangers.recipientCount)), for \(totals)")
        }
        lines += highlights(in: list)
        let warned = list.entries.count { $0.warning != nil }
        if warned > 0 { lines.append("WARNING: \(requests(warned)) may already have been signed, or may pay twice.") }
        if !list.exceptions.isEmpty {
            lines.append("Not in the totals, and to be approved individually: \(requests(list.exceptions.count))")
            let ordered =
                list.exceptions.filter { $0.cause == .lookAlike } + list.exceptions.filter { $0.cause != .lookAlike }
            lines += first(mostRows, of: ordered.map { "\($0.entry.rowName) \($0.cause.noticeWords)." })
        }
        let causes = list.entries.compactMap(\.because)
        if let cause = causes.first(where: \.isOverBudget) ?? causes.first {
            lines.append("Why one of them needs approval: \(cause.text)")
        }
        if let expiry = list.entries.map(\.text.validUntil).min() {
            lines.append("The first one expires at \(Moment(milliseconds: expiry).text).")
        }
        return lines
    }

    private static func highlights(in list: InboxList) -> [String] {
        let all = list.entries.flatMap { entry in entry.highlights.map { (entry: entry, highlight: $0) } }
        return Highlight.Kind.allCases.flatMap { kind -> [String] in
            let found = all.filter { $0.highlight.kind == kind }
            guard !found.isEmpty else { return [] }
            switch kind {
            case .corrected, .doubt:
                let lines = found.map { entry, highlight -> String in
                    let terms = PlainPayment(entry.text).map { ", \($0.money.words) to \($0.recipient)" } ?? ""
                    return "\(kind.label): \(entry.rowName)\(terms). \(highlight.words)"
                }
                return first(mostRows, of: lines)
            case .newRecipient:
                let payments = PaymentGroup(list.groups.flatMap(\.rows)).highlighted(kind).rows.map(\.payment)
                let lines = payments.map { "\(kind.label) before: \($0.recipient), who gets \($0.money.words)" }
                return first(mostRows, of: lines)
            case .uncheckedRecipient, .askedAgain:
                return Dictionary(grouping: found, by: \.highlight.words).sorted { $0.key < $1.key }.map {
                    "\(kind.label): \(requests($0.value.count)). \($0.key)"
                }
            }
        }
    }

    private static func first(_ count: Int, of lines: [String]) -> [String] {
        guard lines.count > count else { return lines }
        return lines.prefix(count) + ["(See the inbox for \(number(lines.count - count)) more.)"]
    }

    private static func names(_ all: [String]) -> String { Set(all).sorted().joined(separator: ", ") }

    private static func number(_ count: Int) -> String { "\(count)".withThousands }

    private static func requests(_ count: Int) -> String { count == 1 ? "1 request" : "\(number(count)) requests" }
}

extension InboxList.Exception {
    fileprivate var noticeWords: String {
        switch self {
        case .lookAlike: "pays a LOOK-ALIKE of a known address"
        case .doubt: "pays a doubtful recipient"
        case .notPlain: "isn't a plain payment"
        case .repeatedID: "is in the inbox more than once"
        case .rejectedBefore: "was rejected before"
        }
    }
}

extension InboxEntry {
    fileprivate var rowName: String {
        text.paymentID.map { "Payment \"\($0)\"" } ?? "Request \(Hex.encode(identifier))"
    }
}

extension [InboxEntry] {
    /// Each restart leaves another entry for a payment. This keeps the newest.
    fileprivate var oneForEachPayment: [InboxEntry] {
        var seen: Set<InboxTable.Index> = []
        return reversed().filter { entry in
            seen.insert(entry.text.paymentID.map(InboxTable.Index.paymentID) ?? .payment(entry.payment)).inserted
        }.reversed()
    }
}

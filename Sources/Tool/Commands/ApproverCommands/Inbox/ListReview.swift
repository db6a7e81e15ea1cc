// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import InboxLists
import Members
import Quorum
import QuotedText
import Session

/// Shows a list to one person, and sends their decisions on it.
struct ListReview {
    private static let mostRefusalsShown = 5

    let list: InboxList
    /// nil if the user has named the whole list.
    let namedGroup: PaymentGroup?
    let reported: ReportedList?
    let options: InboxDecisionOptions
    let manifest: CheckedManifest
    let session: CommandSession

    /// Approves one group, except for the payments that the person rejects.
    func approve(rejecting paymentIDs: [String], for reason: String?, despiteWarning: Bool, whole: Bool) async throws {
        let group = namedGroup ?? list.groups.first ?? list.ordinary
        // The key comes first, because the screen leaves out what this person has approved before.
        let person = try await options.person(under: manifest, in: session)
        let verdict = try verdict(on: group, rejecting: paymentIDs) {
            $0.hasApproval(by: person.alias, key: person.pair.publicKey)
        }
        let approved = verdict.approved.rows.map(\.entry)
        try show(approved + verdict.rejected) { $0.add(verdict, on: list, reported: reported, withAllRows: whole) }
        guard !approved.isEmpty || !verdict.rejected.isEmpty else {
            try session.output.lines(["None of these payments is waiting for an approval by \(person.alias.quoted)."])
            return remarkOnRest(beside: group)
        }
        if options.yes, !approved.isEmpty { try requireExplicitChoice(of: group, despiteWarning: despiteWarning) }
        let besides = verdict.rejected.isEmpty ? "" : ", and reject \(verdict.rejected.count)"
        try Confirmation.ask("Approve \(approved.count.payments)\(besides)?", isGiven: options.yes, in: session)
        // If a rejection fails, the person should hear of it before anything is approved.
        if let reason { try await send(verdict.rejected, as: person, rejectingFor: reason) }
        try await send(approved, as: person, rejectingFor: nil)
        remarkOnRest(beside: group)
    }

    /// Rejects the whole list, unless the user has named a group that is only a part of what waits.
    func reject(for reason: String) async throws {
        let all = list.entries.toReject
        let entries = namedGroup?.rows.map(\.entry) ?? all
        let isWhole = entries.count == all.count
        try show(entries) { $0.addRejection(of: entries, in: list, reported: reported) }
        guard !entries.isEmpty else { throw CommandFailure.failed("Nothing in this list can still be rejected.") }
        let person = try await options.person(under: manifest, in: session)
        let rest = isWhole ? ", and any others of this list that aren't paid yet" : ""
        try Confirmation.ask("Reject \(entries.count.payments)\(rest)?", isGiven: options.yes, in: session)
        try await send(entries, as: person, rejectingFor: reason, wholeList: isWhole)
        guard list.count(.signed) > 0 else { return }
        session.output.remark("Warning: It's too late for \(list.count(.signed).payments), already signed.")
    }

    private func verdict(
        on group: PaymentGroup, rejecting paymentIDs: [String], isApproved: (InboxEntry) -> Bool
    ) throws(CommandFailure) -> ListVerdict {
        do {
            return try ListVerdict(approving: group, of: list, rejecting: paymentIDs, isApproved: isApproved)
        } catch {
            let cause =
                switch error {
                case .notInList(let id): "This list has no payment with the ID \(id.quoted) in the inbox."
                case .alreadySigned(let id): "It's too late to reject \(id.quoted), because it was already signed."
                }
            throw .failed(
                "\(cause) Nothing was approved or rejected.",
                hint: "To see the rows, run: renclave inbox show \(list.identifier)")
        }
    }

    private func show(_ entries: [InboxEntry], _ fill: (inout InboxPage) -> Void) throws {
        for entry in entries { try entry.check(against: manifest, at: session.clock()) }
        var page = InboxPage(for: session.output)
        fill(&page)
        for line in page.lines + [""] { session.output.remark(line) }
    }

    /// With `--yes`, no one reads the totals, so the gateway must have no say in the rows.
    private func requireExplicitChoice(of group: PaymentGroup, despiteWarning: Bool) throws(CommandFailure) {
        guard namedGroup != nil else {
            throw .misuse(
                "--yes requires the ID of these exact payments. Otherwise the gateway could choose what you sign.",
                hint: "If the totals above are right, name the list as \(group.identifier).")
        }
        guard despiteWarning || group.rows.allSatisfy({ $0.entry.warning == nil }) else {
            throw .failed(
                "--yes doesn't approve these payments, because they have a warning: they may be made twice.",
                hint: "If their first transactions can never be mined, add --despite-warning.")
        }
    }

    private func send(
        _ entries: [InboxEntry], as person: OwnKey, rejectingFor reason: String?, wholeList: Bool = false
    ) async throws {
        guard !entries.isEmpty else { return }
        let outcome = try await GatewayClient.withClients(of: [options.gateway.address(in: session)], in: session) {
            try await $0[0].decide(all: entries, as: person, rejectingFor: reason, wholeList: wholeList)
        }
        let waiting = outcome.states.count { $0 == .waiting }
        let rest = waiting == 0 ? "" : " More approvals are needed for \(waiting.payments)."
        let verb = reason == nil ? "Approved" : "Rejected"
        try session.output.lines(["\(verb) \(outcome.states.count.payments) as \(person.alias.quoted).\(rest)"])
        if wholeList, outcome.states.isEmpty {
            session.output.remark("Warning: The list was NOT rejected. Ask the sender to cancel it, or freeze signing.")
        } else if wholeList {
            session.output.remark("No other row of this list will be paid without new approvals.")
        }
        for (entry, message) in outcome.refusals.prefix(Self.mostRefusalsShown) {
            session.output.remark("  \((entry.text.paymentID ?? entry.name).quoted): \(message)")
        }
        guard outcome.refusals.isEmpty else {
            throw CommandFailure.failed(
                "The gateway refused your decision on \(outcome.refusals.count.payments).",
                hint: "To see what is left, run: renclave inbox show \(list.identifier)")
        }
        if reason != nil { try InboxRejectCommand.report(peers: outcome.peers, in: session) }
    }

    private func remarkOnRest(beside group: PaymentGroup) {
        for other in list.groups where other.identifier != group.identifier {
            session.output.remark(
                "This list has another group, with \(other.rows.count.payments). To review it, run: renclave inbox "
                    + "approve \(other.identifier)")
        }
        guard let first = list.exceptions.first else { return }
        session.output.remark(
            "Some requests must be approved one by one. For the first, run: renclave inbox approve \(first.entry.name)")
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import PaymentLists
import QuotedText
import Session
import SignerAPI
import SignerClient
import TextFormats

/// Compares a file with what the signer knows of its list, and asks a person about the differences.
struct PayoutPlanner {
    let list: PaymentList
    let isList: Bool
    let sender: String?
    /// Whether a person is there to answer questions.
    let canAsk: Bool
    /// Whether the sender has allowed corrections, or will be asked about them.
    let mayCorrect: Bool
    let client: SignerClient
    let session: CommandSession

    /// - Parameter isNamed: false if the name is only a default, which gives way to the list that has the file's IDs.
    func plan(under given: ListTerms, isNamed: Bool) async throws -> PayoutPlan {
        let first = try await check(under: given)
        guard isList else { return first }
        var terms = given
        if !isNamed, let name = first.lists.current { terms.name = name }
        if first.lists.wereHeld(given: isNamed ? given.name : nil) { terms.requiresApprovals = true }
        if !isNamed, first.items.contains(where: \.entry.isListHeld) { terms.requiresApprovals = true }
        if !terms.requiresApprovals, first.mayHaveLostRejection(as: terms.name) {
            var held = terms
            held.requiresApprovals = true
            let plan = try await check(under: held)
            // Without a rule with approvals, no one can have rejected it.
            if plan.faults.isEmpty { return plan }
        }
        return terms == given ? first : try await check(under: terms)
    }

    private func check(under terms: ListTerms) async throws -> PayoutPlan {
        var list = list
        var checked = try await client.check(list.rows, from: sender, under: terms, searchingRows: isList)
        // Only as a correction does the check show both the old terms and the new ones.
        var correcting = terms
        for (row, entry) in zip(list.rows, checked.entries) {
            guard case .failure(let refusal) = entry else { continue }
            if refusal.reason == SignerError.Cause.idConflict.rawValue { correcting.corrections.insert(row.id) }
        }
        if correcting != terms {
            checked = try await client.check(list.rows, from: sender, under: correcting, searchingRows: isList)
        }
        list.refuseMarkedRows(given: checked.response)
        try await list.refuseOtherAddresses(given: checked.response) {
            try await client.check($0, from: sender).response
        }
        try await list.refuseRivalIDs(given: checked.response) { rows in
            var lookup = ListTerms()
            lookup.corrections = Set(rows.map(\.id))
            return try await client.check(rows, from: sender, under: lookup, searchingRows: true).response
        }
        return PayoutPlan(list, checked, isList: isList, terms: terms, mayCorrect: mayCorrect)
    }

    /// Offers to send a rejected list again, and to hold one that a budget covers only in part.
    func offeringChoices(for given: PayoutPlan) async throws -> PayoutPlan {
        guard isList, canAsk else { return given }
        var (plan, terms) = (given, given.terms)
        if let rejected = plan.items.first(where: \.isRejectedWithList) {
            session.output.remark(rejected.entry.explanation ?? "The whole list was rejected.")
            terms.sendsAgain = Confirmation.choose("Ask approvers about it again?", in: session)
            if terms.sendsAgain { plan = try await check(under: terms) }
        }
        guard plan.faults.isEmpty, plan.isCoveredInPart else { return plan }
        terms.requiresApprovals = true
        let held = try await check(under: terms)
        // Under a ceiling, a hold could get rows refused that the budget would have paid.
        guard held.faults.isEmpty, held.requestCount >= held.items.count(where: \.isDue) else { return plan }
        session.output.remark(
            "The budget covers only part of this list: \(plan.permittedShare). That part would be paid before "
                + "approvers see the rest.")
        return Confirmation.choose("Hold the whole list for approval instead?", in: session) ? held : plan
    }

    /// The open rows of these lists that the file doesn't have.
    func missingRows(in names: Set<String>) async throws -> [ReportedPayment] {
        guard isList else { return [] }
        let own = Set(list.rows.map { PaymentID($0.id).text })
        var missing: [ReportedPayment] = []
        for name in names.sorted() {
            missing += try await client.waitingPayments(ofList: name)
                .filter { !own.contains(PaymentID($0.id ?? "").text) }
        }
        return missing
    }

    /// Names and holds them before any question, because a running signer could pay them meanwhile. Then it cancels
    /// them if a person wants that.
    func settle(missing: [ReportedPayment], isDryRun: Bool) async throws {
        guard !missing.isEmpty else { return }
        let verb = missing.count == 1 ? "is" : "are"
        session.output.remark(
            "Warning: \(RowSummary.count(missing.count)) of this list \(verb) still open, but not in the file:")
        let table = ([ReportedPayment.headings] + missing.prefix(RowSummary.mostAlike).map(\.cells)).inColumns
        let more = missing.count - RowSummary.mostAlike
        for line in table + (more > 0 ? ["and \(more) more".withThousands] : []) { session.output.remark("  \(line)") }
        guard !isDryRun else { return session.output.remark("Without --dry-run, such rows are held.") }
        for (name, rows) in Dictionary(grouping: missing.filter { !$0.isRemoved }, by: { $0.list ?? "" }) {
            try await client.remove(rows.compactMap(\.id), fromList: name)
        }
        session.output.remark(
            "Such rows are now held, and leave the inbox. If you send them again, they need approval.")
        guard canAsk, Confirmation.choose(ListCancellation.question(for: missing.count), in: session) else {
            return session.output.remark(
                "To cancel them, run this at a terminal without --yes, or use renclave payments cancel.")
        }
        for (payer, payments) in Dictionary(grouping: missing, by: \.from) {
            var work = ListCancellation(of: payments, from: payer)
            try await work.run(through: client)
            for line in work.lines(isPlan: false) + work.inboxHints { session.output.remark(line) }
        }
    }
}

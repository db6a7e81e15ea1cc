// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import CommandKit
import Contract
import Decimals
import InboxLists
import Networks
import PaymentLists
import QuotedText
import Session
import Signer
import SignerAPI
import SignerClient
import Tables
import TextFormats

// What a person reads before they confirm.

extension PayoutPlan {
    private static let mostRowsNamed = 10

    /// Each row of a list as it was understood.
    var table: [String] {
        guard isList else { return [] }
        let rows = items.map { item in
            let forecast = item.entry.forecast.map { $0 + (item.entry.waitsForBudget ? ", then over_budget" : "") }
            let state = item.isDue ? forecast : item.state?.rawValue
            let amount = item.entry.amount.asMoney + (checked.chains.count > 1 ? " on \(item.entry.chain)" : "")
            return [item.row.id.quoted, amount, item.receiver, state ?? "", item.row.note?.quoted ?? ""]
        }
        return ([["ID", "AMOUNT", "TO", "STATE", "NOTE"]] + rows).inColumns + [""]
    }

    var lines: [String] {
        var page = LabelledLines()
        if isList { addList(to: &page) } else if let item = items.first { add(item, to: &page) }
        if let name = terms.name, !isList || requestCount > 0 { page.add("List", name.quoted) }
        for chain in checked.chains { add(chain: chain, to: &page) }
        for budget in checked.budgets {
            let left = budget.left.map { "\($0.asMoney) left of" } ?? "NO GRANT for"
            let limit = budget.limit.asMoney
            let needed = budget.needed.asMoney
            page.add(
                "Budget",
                "\(budget.title.quoted): \(left) \(limit); this needs \(needed)")
            if let room = Self.room(in: budget) { page.add("", room) }
        }
        addForecasts(to: &page)
        addStops(to: &page)
        for item in items where item.isDue {
            let row = isList ? "row \(item.row.number): " : ""
            if let doubt = item.entry.warning { page.add("HELD", row + doubt) }
            guard let (old, new) = item.correction else { continue }
            page.add("CORRECTION", "\(row)\(item.row.id.quoted) was \(old)")
            page.add("", "and becomes \(new)")
        }
        return page.lines
    }

    /// What people have decided before, and no payment in the journal shows.
    private func addStops(to page: inout LabelledLines) {
        func add(_ label: String, _ sentence: String, where isMeant: (Item) -> Bool) {
            let rows = items.filter(isMeant).map(\.row.number)
            if !rows.isEmpty { page.add(label, (isList ? "\(RowSummary.ranges(rows)): " : "") + sentence) }
        }
        add("Cancelled", "Cancelled earlier, so it won't be paid.", where: \.wasCancelledUnseen)
        add("Stopped", "The audit log shows that it was held or rejected, so only approvers can release it.") {
            $0.entry.loggedStop == CheckedRow.held
        }
        add("", "If you've changed its amount or recipient since, add --correct.") {
            $0.staysRejected && $0.entry.payment == nil
        }
        add("Held list", "The list was held earlier. To start a new list, add --list with a new name.") {
            $0.isDue && $0.entry.isListHeld
        }
    }

    private static func room(in budget: CheckedBudget) -> String? {
        if budget.exceedsLimit {
            return "That is more than it can pay in one window."
        }
        guard let wait = budget.retryAfter.map({ min($0, 1 << 40) }) else { return nil }
        // Rounded up to a second, so that a command that starts then isn't early.
        let time = Moment(milliseconds: Moment.now.milliseconds + wait + 999)
        return "It will have room by \(time.text), if nothing else is spent."
    }

    private func add(chain: CheckedChain, to page: inout LabelledLines) {
        let name = ChainName(chain.chainID)
        page.add("From", "\(chain.from) on \(name?.description ?? "an unknown chain")")
        let totals = checked.totals.filter { $0.chain == chain.chain }
        for total in totals {
            let amount = total.amount.asMoney
            let balance = total.balance.asMoney
            let text = isList ? "\(amount) (balance: \(balance))" : balance
            page.add(isList ? "Total" : "Balance", text + (total.isEnough ? "" : ": NOT ENOUGH"))
        }
        if hasWork, !totals.isEmpty { page.add("Fees", Self.fees(on: chain)) }
    }

    private func add(_ item: Item, to page: inout LabelledLines) {
        page.add("Pay", item.entry.amount.asMoney)
        page.add("To", item.receiver)
        page.add("ID", item.row.id.quoted)
        if let note = item.row.note { page.add("Note", note.quoted) }
        if let earlier = item.entry.payment, !item.entry.corrects { page.add("Before", "it \(earlier.words)") }
    }

    private func addList(to page: inout LabelledLines) {
        let due = items.count(where: \.isDue)
        let earlier = Dictionary(grouping: items.filter { !$0.isDue }) { $0.state?.rawValue ?? "" }
        let counts = earlier.map { "; \($0.value.count) already \($0.key)" }.sorted().joined()
        page.add("Payments", "\(due) of \(items.count) to pay\(counts)")
        if !otherColumns.isEmpty { page.add("Ignored columns", otherColumns.map(\.shown).joined(separator: ", ")) }
    }

    private static func fees(on chain: CheckedChain) -> String {
        guard let fees = chain.fees else {
            return "unknown: the node expects a payment to fail"
        }
        let balance = fees.balance.asMoney
        let warning = !fees.isEnough ? ", but ONLY \(balance) is left for fees" : ""
        return "up to about \(fees.amount.asMoney)\(warning)"
    }

    /// The rows that need no approval and fit the budgets, with their totals.
    var permittedShare: String {
        let permitted = items.filter { $0.isDue && $0.entry.forecast == CheckedRow.permitted }
        guard !permitted.isEmpty else { return "no payments" }
        var sums: [String: DecimalAmount] = [:]
        let count = RowSummary.count(permitted.count)
        for entry in permitted.map(\.entry) {
            let number = entry.amount.prefix { $0 != " " }
            guard let amount = DecimalAmount(number) else { return count }
            let unit = entry.amount[number.endIndex...] + (checked.chains.count > 1 ? " on \(entry.chain)" : "")
            sums[String(unit)] = sums[String(unit), default: DecimalAmount()] + amount
        }
        let totals = sums.sorted { $0.key < $1.key }.map { "\($0.value)\($0.key)".asMoney }
        return "\(count), for \(totals.joined(separator: " and "))"
    }

    /// The rows that will not be signed at once, by their cause.
    private func addForecasts(to page: inout LabelledLines) {
        let held = items.filter { $0.isDue && $0.entry.explanation != nil }
        if isList, !held.isEmpty { page.add("Within limits", permittedShare) }
        let groups = Dictionary(grouping: held) { $0.entry.explanation ?? "" }
        for (explanation, group) in groups.sorted(by: { $0.key < $1.key }) {
            let numbers = group.prefix(Self.mostRowsNamed).map { "\($0.row.number)" }.joined(separator: ", ")
            let more = group.count > Self.mostRowsNamed ? " and \(group.count - Self.mostRowsNamed) more" : ""
            let rows = isList ? "\(group.count == 1 ? "row" : "rows") \(numbers)\(more): " : ""
            let refusals = [
                Reason.notPermitted.rawValue, Reason.overBudget.rawValue, SignerError.Cause.nodeRefused.rawValue,
            ]
            page.add(
                refusals.contains(group[0].entry.forecast ?? "") ? "WILL BE REFUSED" : "Will wait", rows + explanation)
        }
    }
}

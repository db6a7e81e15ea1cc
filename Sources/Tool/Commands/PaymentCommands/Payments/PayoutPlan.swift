// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import CommandKit
import Contract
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

/// A list as the signer has checked it: what is wrong with it, and what a person must see before it is paid.
struct PayoutPlan {
    /// A row without a fault.
    struct Item {
        let row: PaymentList.Row
        let entry: CheckedRows.Entry
        let isInList: Bool

        /// Whether a person's rejection stands. Only a single payment with a changed note asks again.
        var staysRejected: Bool {
            entry.wasRejected && entry.payment?.goesOn != true && (isInList || entry.forecast == nil)
        }

        /// For a row that isn't due.
        var state: StateName? { staysRejected ? .rejected : entry.payment?.state }

        /// Whether the signer must be asked for it: it is not signed, and does not go on by itself.
        var isDue: Bool { entry.forecast != nil && entry.payment?.goesOn != true && !staysRejected }

        /// With the address that was shown, so that a change of the rules cannot move the name meanwhile.
        var request: PaymentList.Row {
            var request = PaymentList.Row(
                number: row.number, id: row.id, to: entry.to, amount: entry.amount, note: row.note)
            request.network = entry.chain.word
            return request
        }

        var receiver: String { entry.name.map { "\($0.quoted), \(entry.to)" } ?? entry.to }
    }

    private static let mostRowsNamed = 10

    let checked: CheckedList
    let isList: Bool
    /// The name under which approvers see its payments together.
    let name: String?
    private(set) var items: [Item] = []
    /// In the order of their rows.
    private(set) var faults: [PaymentList.Fault]
    private let otherColumns: [String]

    /// - Parameter isToCancel: then a row that no rule permits isn't a fault.
    init(_ list: PaymentList, _ checked: CheckedRows, isList: Bool, name: String? = nil, isToCancel: Bool = false) {
        self.name = name
        self.checked = checked.response
        self.isList = isList
        faults = list.faults
        otherColumns = list.otherColumns
        for (row, result) in zip(list.rows, checked.entries) {
            switch result {
            case .failure(let refusal):
                faults.append(PaymentList.Fault(row: row.number, Self.sentence(refusal, about: row)))
            case .success(let entry):
                let item = Item(row: row, entry: entry, isInList: isList)
                if let contradiction = Self.contradiction(in: item) {
                    faults.append(PaymentList.Fault(row: row.number, contradiction))
                } else if !isToCancel, item.isDue, entry.forecast == Reason.notPermitted.rawValue {
                    faults.append(PaymentList.Fault(row: row.number, entry.explanation ?? "No rule permits this."))
                } else {
                    items.append(item)
                }
            }
        }
        faults.sort { $0.row < $1.row }
    }

    /// What a row says about its sender and its token must be what the signer would do.
    private static func contradiction(in item: Item) -> String? {
        // Only the addresses of EVM chains are the same in any case.
        func isSame(_ one: String, _ other: String) -> Bool {
            one == other || item.entry.chain.network == .ethereum && one.lowercased() == other.lowercased()
        }
        if let sender = item.row.sender, !isSame(sender, item.entry.from) {
            return
                """
                The row specifies the sender \(sender.shown), but the payment would come from \(item.entry.from). \
                Choose the sender with --from.
                """
        }
        guard item.entry.forecast != nil, let token = item.row.token, !isSame(token, item.entry.token ?? "") else {
            return nil
        }
        return "The row specifies \(token.isEmpty ? "no token" : "the token \(token.shown)"), but under the rules "
            + "\(item.entry.amount.shown) refers to "
            + "\(item.entry.token.map { "the token \($0)" } ?? "the chain's coin")."
    }

    /// The signer's errors repeat no value, so the value takes the place of the field's name here.
    private static func sentence(_ refusal: SignerRefusal, about row: PaymentList.Row) -> String {
        var sentence = refusal.sentence
        for (field, noun, value) in [
            ("id", "id", row.id), ("to", "recipient", row.to), ("amount", "amount", row.amount),
            ("chain", "chain", row.network ?? ""),
        ] {
            sentence = FieldFault.message(sentence, about: field, subject: "The \(noun) \(value.shown)")
        }
        guard let hint = refusal.fields.hint else { return sentence }
        return "\(sentence) Hint: \(hint)\(hint.hasSuffix("?") ? "" : ".")"
    }

    /// The addresses that pay.
    var senders: [String] { checked.chains.map(\.from) }

    var hasWork: Bool { items.contains(where: \.isDue) }

    /// How many rows are in the inbox, or are expected there.
    var requestCount: Int {
        items.count {
            $0.isDue ? $0.entry.forecast == Reason.approvalRequired.rawValue : $0.entry.payment?.isInInbox == true
        }
    }

    var question: String {
        let count = items.count(where: \.isDue)
        return count == 1 ? "Send this payment?" : "Send these \(count) payments?"
    }

    /// Refuses to begin what the wallet cannot finish. The fees are only an upper bound, so they give a warning.
    func requireBalance() throws(CommandFailure) {
        guard let short = checked.totals.first(where: { !$0.isEnough }) else { return }
        let needed = short.amount.asMoney
        let balance = short.balance.asMoney
        throw .failed(
            "This needs \(needed), but the wallet has \(balance). Nothing was paid.",
            hint: "Fund \(short.from), then run the command again.")
    }

    // MARK: The page

    /// Each row of a list as it was understood.
    var table: [String] {
        guard isList else { return [] }
        let rows = items.map { item in
            let state = item.isDue ? item.entry.forecast : item.state?.rawValue
            let amount = item.entry.amount.asMoney + (checked.chains.count > 1 ? " on \(item.entry.chain)" : "")
            return [item.row.id.quoted, amount, item.receiver, state ?? "", item.row.note?.quoted ?? ""]
        }
        return ([["ID", "AMOUNT", "TO", "STATE", "NOTE"]] + rows).inColumns + [""]
    }

    var lines: [String] {
        var page = LabelledLines()
        if isList { addList(to: &page) } else if let item = items.first { add(item, to: &page) }
        if let name, !isList || requestCount > 0 { page.add("List", name.quoted) }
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
        for item in items where item.isDue {
            if let warning = item.entry.warning {
                page.add("LOOK-ALIKE", (isList ? "row \(item.row.number): " : "") + warning)
            }
        }
        return page.lines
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
        if let earlier = item.entry.payment { page.add("Before", "it \(earlier.words)") }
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
    private var permittedShare: String {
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
            let waits = [Reason.approvalRequired.rawValue, Reason.noGrant.rawValue].contains(group[0].entry.forecast)
            page.add(waits ? "Will wait" : "WILL BE REFUSED", rows + explanation)
        }
    }
}

extension [[String]] {
    /// The rows of a table, whose cells are aligned.
    package var inColumns: [String] {
        let widths = (first?.indices ?? 0..<0).map { column in map { $0[column].displayWidth }.max() ?? 0 }
        return map { cells in
            var line = zip(cells, widths).map { $0.padded(to: $1) }.joined(separator: "  ")
            while line.last == " " { line.removeLast() }
            return line
        }
    }
}

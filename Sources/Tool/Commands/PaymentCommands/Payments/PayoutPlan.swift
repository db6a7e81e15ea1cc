// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import CommandKit
import Contract
import InboxLists
import Networks
import PaymentLists
import Protocol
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
        /// nil for a single payment.
        let details: RowDetails?
        var entry: CheckedRows.Entry
        let isInList: Bool
        let isHeld: Bool

        /// Whether a person's rejection stands. Only a single payment with a changed note asks again.
        var staysRejected: Bool {
            guard entry.wasRejected, !entry.corrects, entry.payment?.goesOn != true else { return false }
            return isInList || entry.forecast == nil
        }

        /// Whether it was cancelled before this journal received it.
        var wasCancelledUnseen: Bool { entry.loggedStop == CheckedRow.cancelled }

        /// For a row that isn't due.
        var state: StateName? {
            if wasCancelledUnseen { return .cancelled }
            return staysRejected ? .rejected : entry.payment?.state
        }

        /// Whether the signer must be asked for it: it is not signed, and does not go on by itself.
        var isDue: Bool {
            entry.forecast != nil && !staysRejected && (entry.payment?.goesOn != true || changesOpenPayment)
        }

        var changesOpenPayment: Bool { addsHold || entry.corrects }

        private var addsHold: Bool {
            isHeld && entry.payment?.requiresApprovals == false && entry.payment?.isInInbox == false
        }

        /// With the address that was shown, so that a change of the rules cannot move the name meanwhile.
        var request: PaymentList.Row {
            var request = PaymentList.Row(
                number: row.number, id: row.id, to: entry.to, amount: entry.amount, note: row.note)
            request.network = entry.chain.word
            return request
        }

        /// Set if no wait would let the rules permit it. A single payment that is over a budget gets the enclave's own
        /// refusal.
        func lastingRefusal(under terms: ListTerms) -> String? {
            guard entry.forecast == Reason.notPermitted.rawValue || isInList && entry.exceedsLimit else { return nil }
            return [entry.explanation ?? "No rule permits this.", wayAroundHold(under: terms)].compactMap(\.self)
                .joined(separator: " ")
        }

        private func wayAroundHold(under terms: ListTerms) -> String? {
            let rule = "ask the members for a rule with approvals."
            if entry.corrects { return "Cancel the payment and use a new ID, or \(rule)" }
            if entry.isListHeld { return "Start a new list with --list, or \(rule)" }
            return terms.requiresApprovals ? "Send it without --hold, or \(rule)" : nil
        }

        /// Such as `25 USDC to "Ann", 0x…`, as the journal has it and as the row has it; nil unless it corrects that.
        var correction: (old: String, new: String)? {
            guard entry.corrects else { return nil }
            let old = entry.payment.map { "\($0.amount?.asMoney ?? "a call") to \($0.receiver ?? "a new contract")" }
            return (old ?? "a payment that only the audit log has", "\(entry.amount.asMoney) to \(receiver)")
        }

        var isSentAgain: Bool { isDue && entry.listRejected != nil }

        /// Whether it stays unpaid only because its whole list was rejected.
        var isRejectedWithList: Bool { staysRejected && entry.listRejected != nil }

        var receiver: String { entry.name.map { "\($0.quoted), \(entry.to)" } ?? entry.to }
    }

    private(set) var checked: CheckedList
    let isList: Bool
    let terms: ListTerms
    private(set) var items: [Item] = []
    /// In the order of their rows.
    private(set) var faults: [PaymentList.Fault]
    let otherColumns: [String]

    /// - Parameter mayCorrect: if false, a row with other terms than its payment is a fault.
    init(_ list: PaymentList, _ checked: CheckedRows, isList: Bool, terms: ListTerms, mayCorrect: Bool) {
        self.terms = terms
        self.checked = checked.response
        self.isList = isList
        faults = list.faults
        otherColumns = list.otherColumns
        for (row, result) in zip(list.rows, checked.entries) {
            switch result {
            case .failure(let refusal):
                faults.append(PaymentList.Fault(row: row.number, Self.sentence(refusal, about: row)))
            case .success(let entry):
                let item = Item(
                    row: row, details: list.details[row.number], entry: entry, isInList: isList,
                    isHeld: terms.requiresApprovals)
                if let contradiction = Self.contradiction(in: item) {
                    faults.append(PaymentList.Fault(row: row.number, contradiction))
                } else if item.isDue, let refusal = item.lastingRefusal(under: terms) {
                    faults.append(PaymentList.Fault(row: row.number, refusal))
                } else if !mayCorrect, let (old, new) = item.correction {
                    let conflict = "The ID \(row.id.quoted) belongs to another payment: \(old), which isn't signed."
                    faults.append(
                        PaymentList.Fault(row: row.number, "\(conflict) To change it to \(new), add --correct."))
                } else {
                    items.append(item)
                }
            }
        }
        faults.sort { $0.row < $1.row }
    }

    /// Only a row that was shown as a correction may be one, whatever the journal has by then.
    func terms(of item: Item) -> ListTerms {
        var own = terms
        own.corrections = item.entry.corrects ? [item.row.id] : []
        own.row = item.details?.stored
        return own
    }

    /// - Parameter refusals: the node's reasons, by the rows' IDs.
    mutating func record(refusals: [String: String]) {
        let word = SignerError.Cause.nodeRefused.rawValue
        // Without faults, each row has its item.
        for (place, item) in items.enumerated() {
            guard let reason = refusals[item.row.id] else { continue }
            (items[place].entry.forecast, items[place].entry.explanation) = (word, reason)
            (checked.payments[place].forecast, checked.payments[place].explanation) = (word, reason)
        }
    }

    /// What a row says about its sender and its token must be what the signer would do.
    private static func contradiction(in item: Item) -> String? {
        let isSame = item.entry.chain.isSameAddress
        if let other = item.row.contradiction(ofSender: item.entry.from, on: item.entry.chain) { return other }
        guard item.entry.forecast != nil, let token = item.row.token, !isSame(token, item.entry.token ?? "") else {
            return nil
        }
        return "The row specifies \(token.isEmpty ? "no token" : "the token \(token.shown)"), but under the rules "
            + "\(item.entry.amount.shown) refers to "
            + "\(item.entry.token.map { "the token \($0)" } ?? "the chain's coin")."
    }

    /// The signer's errors repeat no value, so the value takes the place of the field's name here.
    static func sentence(_ refusal: SignerRefusal, about row: PaymentList.Row) -> String {
        var sentence = refusal.sentence
        for (field, noun, value) in [
            ("id", "id", row.id), ("to", "recipient", row.to), ("amount", "amount", row.amount),
            ("chain", "chain", row.network ?? ""),
        ] {
            sentence = FieldFault.message(sentence, about: field, subject: "The \(noun) \(value.shown)")
        }
        if let hint = refusal.fields.hint { sentence += " Hint: \(hint)\(hint.hasSuffix("?") ? "" : ".")" }
        let symbol = String(row.amount.split(separator: " ").last ?? "")
        guard refusal.fields.field == "amount", let token = AmountUnit(fiat: symbol)?.usualToken,
            refusal.reason == Reason.outOfRange.rawValue
        else { return sentence }
        return "\(sentence) To pay a file in \(token), add --asset \(token)"
    }

    var lists: FileLists { FileLists(holding: items.compactMap(\.entry.payment)) }

    /// Whether a row has waited for longer than the gateway keeps a rejection. People may have rejected the whole list
    /// while no signer ran.
    func mayHaveLostRejection(as name: String?) -> Bool {
        let oldest = Moment(milliseconds: Moment.now.milliseconds - Limits.approvalMilliseconds + 3_600_000).rfc3339
        return items.compactMap(\.entry.payment).contains {
            $0.list == name && $0.created < oldest && ($0.needsApproval || $0.state == .rejected && $0.reason == nil)
        }
    }

    /// When a person last rejected the whole list.
    var listRejected: Int64? { items.compactMap(\.entry.listRejected).max() }

    /// Whether a budget would pay some rows at once, and is too small for the others.
    var isCoveredInPart: Bool {
        let forecasts = Set(items.filter(\.isDue).map(\.entry.forecast))
        return forecasts.contains(CheckedRow.permitted) && forecasts.count > 1
            && checked.budgets.contains { $0.exceedsLimit || $0.retryAfter != nil }
    }

    var hasWork: Bool { items.contains(where: \.isDue) }

    /// How many rows are in the inbox, or are expected there.
    var requestCount: Int {
        items.count {
            $0.isDue ? $0.entry.forecast == Reason.approvalRequired.rawValue : $0.entry.payment?.isInInbox == true
        }
    }

    var question: String {
        let (count, corrected) = (items.count(where: \.isDue), items.count(where: \.entry.corrects))
        guard corrected == 0 else {
            let rest = count > corrected ? ", and send \(count - corrected) more" : ""
            return "Correct \(RowSummary.count(corrected))\(rest)?"
        }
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
}

extension PaymentList.Row {
    /// Set if the row names another sender than the one that pays it.
    func contradiction(ofSender payer: String, on chain: ChainName) -> String? {
        guard let sender, !chain.isSameAddress(sender, payer) else { return nil }
        return "The row specifies the sender \(sender.shown), but the payment would come from \(payer). "
            + "Choose the sender with --from."
    }
}

extension ChainName {
    /// Only the addresses of EVM chains are the same in any case.
    fileprivate func isSameAddress(_ one: String, _ other: String) -> Bool {
        one == other || network == .ethereum && one.lowercased() == other.lowercased()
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

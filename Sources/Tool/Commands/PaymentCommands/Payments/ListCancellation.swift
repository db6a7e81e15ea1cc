// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import CommandKit
import Intent
import PaymentLists
import QuotedText
import Session
import Signer
import SignerAPI
import SignerClient
import Tables
import TextFormats

/// Cancels the rows of a list that aren't signed yet. The signer decides which they are, and this puts it into words.
struct ListCancellation {
    private enum Standing: CaseIterable {
        case unsigned, cancelled, awaitsLog, cancelling, mined, signed, unknown, endedUnpaid

        var words: (label: String, remark: String) {
            switch self {
            case .unsigned: ("Not cancelled", "")
            case .cancelled: ("Cancelled", "")
            case .awaitsLog: ("Stopped", ListCancellation.unloggedWords)
            case .cancelling:
                (
                    "Cancelling",
                    "Not final until they expire, or another payment uses their nonce. "
                        + "Run this again before you pay them another way."
                )
            case .mined: ("Too late", "Already paid.")
            case .signed: ("Too late", "Already signed. To try to stop one, use renclave payments cancel.")
            case .unknown: ("Too late", "The outcome is unknown, so they may have been paid.")
            case .endedUnpaid: ("Not paid", "Failed or replaced on the chain.")
            }
        }
    }

    private struct Row {
        /// nil if the file doesn't have it.
        let number: Int?
        var result: CancelledRow

        var id: String { result.id ?? "" }
        var payment: ReportedPayment? { result.payment }

        var standing: Standing {
            switch (result.outcome, payment?.state) {
            case (.unsigned, _), (.invalid, _): .unsigned
            case (.cancelled, _): .cancelled
            case (.awaitsLog, _): .awaitsLog
            case (.cancelling, _): .cancelling
            case (.tooLate, .mined?): .mined
            case (.tooLate, .sent?), (.tooLate, .stuck?): .signed
            case (.tooLate, _): payment?.isFinal == true ? .endedUnpaid : .unknown
            }
        }
    }

    /// For a cancellation that the journal has, and the audit log doesn't.
    static let unloggedWords =
        "The cancellation is stored, so this signer won't send the payment. But the audit log doesn't have it yet, "
        + "so another journal or a backup still could. Run this again until it's recorded."

    private static let timeToWithdraw = Duration.seconds(3)

    /// What the signer is asked to cancel.
    private var requested: [PaymentList.Row]
    private let sender: String?
    private var listName: String?
    private var rows: [Row] = []
    /// Those of the file, and of the signer's last response.
    private var ownFaults: [PaymentList.Fault] = []
    private var refusals: [PaymentList.Fault] = []
    /// For the list's rows that the file doesn't have.
    private var otherRefusals: [String] = []

    /// For the rows of a list that its file lacks.
    init(of payments: [ReportedPayment], from payer: String) {
        sender = payer
        requested = payments.map { payment in
            var row = PaymentList.Row(
                number: 0, id: payment.id ?? "", to: payment.to ?? "", amount: payment.amount ?? "", note: nil)
            row.network = payment.chainWord
            return row
        }
    }

    /// Finds the file's list, and what cancelling it would do.
    ///
    /// - Parameters:
    ///   - isNamed: false if the name is only a default, which gives way to the list that has the file's IDs.
    ///   - trustsUnknownIDs: whether the sender has confirmed that such rows stand for no other payments.
    init(
        planning list: PaymentList, from sender: String?, named name: String?, isNamed: Bool, trustsUnknownIDs: Bool,
        through client: SignerClient
    ) async throws {
        self.sender = sender
        requested = []
        listName = name
        ownFaults = list.faults
        let found = try await client.cancel(list.rows, from: sender, andList: nil, isDryRun: true)
        var payments: [ReportedPayment] = []
        for (row, result) in zip(list.rows, found) {
            if let payer = result.from, let chain = result.chain.flatMap(ChainName.init),
                let contradiction = row.contradiction(ofSender: payer, on: chain)
            {
                ownFaults.append(PaymentList.Fault(row: row.number, contradiction))
                continue
            }
            requested.append(row)
            if let payment = result.payment { payments.append(payment) }
        }
        if !isNamed, let current = FileLists(holding: payments).current { listName = current }
        try await ask(client, isDryRun: true)
        if !trustsUnknownIDs, refuseMistypedIDs() { try await ask(client, isDryRun: true) }
    }

    /// Leaves out each row with an unknown ID that may stand for another payment.
    ///
    /// - Returns: whether there are any.
    private mutating func refuseMistypedIDs() -> Bool {
        var refused: Set<Int> = []
        for row in rows {
            guard let number = row.number, let meant = row.result.meantID else { continue }
            refused.insert(number)
            let sentence =
                "The signer has never seen the ID \(row.id.quoted), but it has \(meant.quoted) with the same recipient "
                + "or amount. If you mean that payment, correct the row or the choice of the ID column. If this row is "
                + "another one that was never sent, add --never-sent."
            ownFaults.append(PaymentList.Fault(row: number, sentence))
        }
        requested.removeAll { refused.contains($0.number) }
        return !refused.isEmpty
    }

    private mutating func ask(_ client: SignerClient, isDryRun: Bool) async throws {
        let results = try await client.cancel(requested, from: sender, andList: listName, isDryRun: isDryRun)
        rows = []
        refusals = []
        otherRefusals = []
        for (place, result) in results.enumerated() {
            let row = place < requested.count && requested[place].number > 0 ? requested[place] : nil
            guard let error = result.error else {
                rows.append(Row(number: row?.number, result: result))
                continue
            }
            if let row {
                refusals.append(PaymentList.Fault(row: row.number, Self.sentence(error, about: row)))
            } else {
                otherRefusals.append("\((result.id ?? "").quoted) is NOT cancelled: \(error.sentence)")
            }
        }
    }

    /// The signer's hint for a conflict is for someone who wants to pay.
    private static func sentence(_ refusal: SignerRefusal, about row: PaymentList.Row) -> String {
        guard refusal.reason == SignerError.Cause.idConflict.rawValue else {
            return PayoutPlan.sentence(refusal, about: row)
        }
        return "\(refusal.sentence) If you mean that payment, use renclave payments cancel."
    }

    private var faults: [PaymentList.Fault] { ownFaults + refusals }

    var hasFaults: Bool { !faults.isEmpty || !otherRefusals.isEmpty }

    static func question(for count: Int) -> String {
        "Cancel \(RowSummary.count(count))? A cancelled ID can't be paid later."
    }

    /// nil if there is nothing to cancel, and nothing that the audit log lacks.
    var question: String? {
        let count = rows.count { [.unsigned, .awaitsLog].contains($0.standing) }
        return count == 0 ? nil : Self.question(for: count)
    }

    /// Whether nothing more of the list can be paid.
    var isComplete: Bool { !hasFaults && rows.allSatisfy { [.cancelled, .mined, .endedUnpaid].contains($0.standing) } }

    mutating func run(through client: SignerClient) async throws {
        try await ask(client, isDryRun: false)
        try await awaitWithdrawals(through: client)
    }

    /// A signer inside this command stops with it. It withdraws the oldest rows first.
    private mutating func awaitWithdrawals(through client: SignerClient) async throws {
        let waiting = rows.indices.filter { rows[$0].payment?.isWithdrawing == true }
        let order = waiting.sorted { rows[$0].payment?.number ?? 0 < rows[$1].payment?.number ?? 0 }
        for place in order {
            let end = ContinuousClock.now + Self.timeToWithdraw
            while true {
                let payment = try await client.show(rows[place].id)
                rows[place].result.payment = payment
                rows[place].result.outcome = CancelledRow.Outcome(of: payment)
                guard payment.isWithdrawing else { break }
                guard .now < end else { return }
                try await Task.sleep(for: .milliseconds(100))
            }
        }
    }

    /// - Parameter isPlan: true before anything is cancelled.
    func lines(isPlan: Bool) -> [String] {
        var page = LabelledLines()
        let groups = Dictionary(grouping: rows, by: \.standing)
        for standing in Standing.allCases {
            guard let items = groups[standing] else { continue }
            let (label, remark) = standing.words
            page.add(
                isPlan && standing == .unsigned ? "To cancel" : label,
                "\(RowSummary.count(items.count)) (\(Self.totals(of: items))): \(Self.names(of: items))")
            if !remark.isEmpty { page.add("", remark) }
        }
        if case let unreceived = rows.filter({ $0.payment == nil }).compactMap(\.number), !unreceived.isEmpty {
            page.add("Not received", "\(RowSummary.ranges(unreceived)): The signer has no payment with such an ID.")
            page.add("", "Only the same ID with the same recipient and amount is stopped.")
        }
        let problems = faults.sorted { $0.row < $1.row }.map {
            RowSummary.Line(row: $0.row, text: "Row \($0.row) is NOT cancelled: \($0.sentence)", kind: $0.sentence)
        }
        return page.lines + RowSummary.folding(problems) + otherRefusals
    }

    /// Says what approvers still see.
    var inboxHints: [String] {
        let stopped = rows.filter { [.cancelled, .awaitsLog, .cancelling].contains($0.standing) }
        guard stopped.contains(where: { $0.payment?.isWithdrawing == true }) else { return [] }
        return [
            "The gateway hasn't responded, so approvers may still see the cancelled payments. They won't be paid, and "
                + "they leave the inbox once a running signer reaches the gateway."
        ]
    }

    var json: JSONValue {
        .fields([
            "payments": .array(rows.map { $0.payment?.json ?? Self.json(ofUnreceived: $0) }),
            "errors": .array(faults.map(\.json)),
        ])
    }

    private static func json(ofUnreceived row: Row) -> JSONValue {
        .fields([
            "id": .string(row.id), "state": row.standing == .cancelled ? .string(StateName.cancelled.rawValue) : nil,
        ])
    }

    private static func names(of rows: [Row]) -> String {
        let (numbers, others) = (rows.compactMap(\.number), rows.filter { $0.number == nil })
        guard !others.isEmpty else { return RowSummary.ranges(numbers) }
        let more = others.count > RowSummary.mostAlike ? " and \(others.count - RowSummary.mostAlike) more" : ""
        let ids = others.prefix(RowSummary.mostAlike).map(\.id.quoted).joined(separator: ", ") + more
        return (numbers.isEmpty ? "" : "\(RowSummary.ranges(numbers)), and ") + "\(ids) (not in the file)"
    }

    private static func totals(of rows: [Row]) -> String {
        var sums: [String: WholeUnits] = [:]
        for row in rows {
            let amount = row.result.amount ?? ""
            let number = amount.prefix { $0 != " " }
            let asset =
                amount[number.endIndex...] + (row.result.chain.flatMap(ChainName.init).map { " on \($0)" } ?? "")
            sums[String(asset)] = sums[String(asset), default: .zero] + (WholeUnits(String(number)) ?? .zero)
        }
        return sums.sorted { $0.key < $1.key }.map { "\($0.value)\($0.key)".asMoney }.joined(separator: ", ")
    }
}

extension PaymentList.Fault {
    var json: JSONValue { .fields(["row": .number(row), "error": .string(sentence)]) }
}

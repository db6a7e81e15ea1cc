// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Intent
import PaymentLists
import Session
import Signer
import SignerAPI
import SignerClient
import Tables
import TextFormats

/// Cancels the rows of a list that aren't signed yet.
///
/// The signer's check returns a row's payment only if its sender, recipient and amount are those of the row. So a
/// payment that only shares an ID is never cancelled.
struct ListCancellation {
    private enum Standing: CaseIterable {
        case unsigned, cancelled, cancelling, mined, signed, unknown, endedUnpaid, rejected, unsubmitted

        var words: (label: String, remark: String) {
            switch self {
            case .unsigned: ("Not cancelled", "")
            case .cancelled: ("Cancelled", "")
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
            case .rejected: ("Rejected", "")
            case .unsubmitted:
                ("Not submitted", "This signer has nothing to cancel. A running or later send would still pay them.")
            }
        }
    }

    private struct Row {
        let item: PayoutPlan.Item
        var payment: ReportedPayment?

        var standing: Standing {
            guard let payment else { return item.entry.wasRejected ? .rejected : .unsubmitted }
            if payment.isCancelling { return .cancelling }
            switch payment.state {
            case .rejected where payment.isRejectedByPerson:
                // Only a row whose signature was requested has a nonce.
                return payment.nonce == nil ? .rejected : .unsigned
            case .waiting, .rejected: return .unsigned
            // A gateway may have kept a signature, which is dead only once its nonce is used.
            case .cancelled: return payment.isFinal ? .cancelled : .cancelling
            case .mined: return .mined
            case .sent, .stuck: return .signed
            case .outcomeUnknown: return .unknown
            case .failed, .replaced: return payment.isFinal ? .endedUnpaid : .unknown
            }
        }
    }

    private var rows: [Row]
    private var faults: [PaymentList.Fault]
    /// The places of the rows to cancel.
    private let targets: [Int]

    init(_ plan: PayoutPlan) {
        let rows = plan.items.map { Row(item: $0, payment: $0.entry.payment) }
        self.rows = rows
        faults = plan.faults
        targets = rows.indices.filter { rows[$0].standing == .unsigned }
    }

    /// nil if there is nothing to cancel.
    var question: String? {
        targets.isEmpty ? nil : "Cancel \(RowSummary.count(targets.count))? A cancelled ID can't be paid later."
    }

    /// Whether each row that was to be cancelled is, and the signer won't pay any other.
    var isComplete: Bool {
        faults.isEmpty && targets.allSatisfy { [.cancelled, .rejected].contains(rows[$0].standing) }
            && !rows.contains { [.cancelling, .signed, .unknown].contains($0.standing) }
    }

    /// It begins at the end of the list, because the signer may be paying from its start.
    mutating func run(through client: SignerClient) async throws {
        for place in targets.reversed() {
            let row = rows[place].item.row
            // It may have been signed since the summary, and cancelling it then would cost a fee.
            rows[place].payment = try await client.show(row.id)
            guard rows[place].standing == .unsigned else { continue }
            do {
                rows[place].payment = try await client.cancel(row.id)
            } catch let refusal as SignerRefusal {
                rows[place].payment = try await client.show(row.id)
                guard rows[place].standing == .unsigned else { continue }
                guard !refusal.needsConfirmation else { throw refusal }
                faults.append(PaymentList.Fault(row: row.number, refusal.sentence))
            }
        }
    }

    /// - Parameter isPlan: true before anything is cancelled.
    func lines(isPlan: Bool) -> [String] {
        var page = LabelledLines()
        let groups = Dictionary(grouping: rows, by: \.standing)
        for standing in Standing.allCases {
            guard let items = groups[standing]?.map(\.item) else { continue }
            let (label, remark) = standing.words
            page.add(
                isPlan && standing == .unsigned ? "To cancel" : label,
                "\(RowSummary.count(items.count)) (\(Self.totals(of: items))): "
                    + RowSummary.ranges(items.map(\.row.number)))
            if !remark.isEmpty { page.add("", remark) }
        }
        let problems = faults.sorted { $0.row < $1.row }.map {
            RowSummary.Line(row: $0.row, text: "Row \($0.row) is NOT cancelled: \($0.sentence)", kind: $0.sentence)
        }
        return page.lines + RowSummary.folding(problems)
    }

    /// Only an approver can remove a request from the inbox.
    var inboxHints: [String] {
        let stopped = targets.map { rows[$0] }.filter { [.cancelled, .cancelling].contains($0.standing) }
        let requests = stopped.compactMap(\.item.entry.payment).filter { $0.inboxRequest != nil }
        return Set(requests.map { $0.list ?? "" }).sorted().map { name in
            let start = "Cancelled payments stay in the inbox, but this signer won't pay them."
            guard !name.isEmpty else { return "\(start) To find and reject them, an approver runs: renclave inbox" }
            return "\(start) To reject everything that waits in their list, an approver runs: "
                + "renclave inbox reject \(RowSummary.option(forList: name)) --reason cancelled"
        }
    }

    var json: JSONValue {
        .fields([
            "payments": .array(rows.map { $0.payment?.json ?? .fields(["id": .string($0.item.row.id)]) }),
            "errors": .array(faults.map(\.json)),
        ])
    }

    private static func totals(of items: [PayoutPlan.Item]) -> String {
        var sums: [String: WholeUnits] = [:]
        for entry in items.map(\.entry) {
            let number = entry.amount.prefix { $0 != " " }
            let asset = "\(entry.amount[number.endIndex...]) on \(entry.chain)"
            sums[asset] = sums[asset, default: .zero] + (WholeUnits(String(number)) ?? .zero)
        }
        return sums.sorted { $0.key < $1.key }.map { "\($0.value)\($0.key)".asMoney }.joined(separator: ", ")
    }
}

extension PaymentList.Fault {
    var json: JSONValue { .fields(["row": .number(row), "error": .string(sentence)]) }
}

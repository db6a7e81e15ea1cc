// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import CommandKit
import Intent
import Networks
import PaymentLists
import QuotedText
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
        /// nil if the file doesn't have it.
        let number: Int?
        let id: String
        let amount: String
        /// nil if only the file knows the row.
        let chain: String?
        var wasRejected = false
        var payment: ReportedPayment?

        var standing: Standing {
            guard let payment else { return wasRejected ? .rejected : .unsubmitted }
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

    private static let timeToWithdraw = Duration.seconds(3)

    private var rows: [Row]
    private var faults: [PaymentList.Fault]
    /// The places of the rows to cancel.
    private let targets: [Int]

    private init(_ rows: [Row], faults: [PaymentList.Fault]) {
        self.rows = rows
        self.faults = faults
        targets = rows.indices.filter { rows[$0].standing == .unsigned }
    }

    init(_ plan: PayoutPlan) {
        let rows = plan.items.map { item in
            Row(
                number: item.row.number, id: item.row.id, amount: item.entry.amount,
                chain: item.entry.chain.description, wasRejected: item.entry.wasRejected, payment: item.entry.payment)
        }
        self.init(rows, faults: plan.faults)
    }

    /// For the rows of a list that its file lacks.
    init(of payments: [ReportedPayment]) { self.init(payments.map { Self.row(nil, of: $0) }, faults: []) }

    /// Compares each row with the journal's own words, so it needs neither the rules nor a gateway.
    init(lookingUp list: PaymentList, from sender: String?, through client: SignerClient) async throws {
        var (rows, faults) = ([Row](), list.faults)
        for row in list.rows {
            guard let payment = try await client.find(row.id) else {
                rows.append(Row(number: row.number, id: row.id, amount: row.amount, chain: nil))
                continue
            }
            if payment.matches(row, from: sender) {
                rows.append(Self.row(row.number, of: payment))
            } else {
                faults.append(PaymentList.Fault(row: row.number, "Its ID belongs to another payment."))
            }
        }
        self.init(rows, faults: faults)
    }

    private static func row(_ number: Int?, of payment: ReportedPayment) -> Row {
        Row(
            number: number, id: payment.handle ?? "", amount: payment.amount ?? "", chain: payment.chain?.description,
            payment: payment)
    }

    /// Of the lists that its open and cancelled rows are in.
    var listNames: Set<String> {
        Set(rows.filter { [.unsigned, .cancelled, .cancelling].contains($0.standing) }.compactMap(\.payment?.list))
    }

    var hasFaults: Bool { !faults.isEmpty }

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
            let row = rows[place]
            // It may have been signed since the summary, and cancelling it then would cost a fee.
            rows[place].payment = try await client.show(row.id)
            guard rows[place].standing == .unsigned else { continue }
            do {
                rows[place].payment = try await client.cancel(row.id)
            } catch let refusal as SignerRefusal {
                rows[place].payment = try await client.show(row.id)
                guard rows[place].standing == .unsigned else { continue }
                guard !refusal.needsConfirmation else { throw refusal }
                guard let number = row.number else { throw refusal }
                faults.append(PaymentList.Fault(row: number, refusal.sentence))
            }
        }
        try await awaitWithdrawals(through: client)
    }

    /// A signer inside this command stops with it. It withdraws the oldest rows first.
    private mutating func awaitWithdrawals(through client: SignerClient) async throws {
        let waiting = targets.filter { rows[$0].payment?.isWithdrawing == true }
        let order = waiting.sorted { rows[$0].payment?.number ?? 0 < rows[$1].payment?.number ?? 0 }
        for place in order {
            let end = ContinuousClock.now + Self.timeToWithdraw
            while true {
                rows[place].payment = try await client.show(rows[place].id)
                guard rows[place].payment?.isWithdrawing == true else { break }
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
        let problems = faults.sorted { $0.row < $1.row }.map {
            RowSummary.Line(row: $0.row, text: "Row \($0.row) is NOT cancelled: \($0.sentence)", kind: $0.sentence)
        }
        return page.lines + RowSummary.folding(problems)
    }

    /// Says what approvers still see.
    var inboxHints: [String] {
        let stopped = targets.map { rows[$0] }.filter { [.cancelled, .cancelling].contains($0.standing) }
        guard stopped.contains(where: { $0.payment?.isWithdrawing == true }) else { return [] }
        return [
            "The gateway hasn't responded, so approvers may still see the cancelled payments. They won't be paid, and "
                + "they leave the inbox once a running signer reaches the gateway."
        ]
    }

    var json: JSONValue {
        .fields([
            "payments": .array(rows.map { $0.payment?.json ?? .fields(["id": .string($0.id)]) }),
            "errors": .array(faults.map(\.json)),
        ])
    }

    private static func names(of rows: [Row]) -> String {
        let numbers = rows.compactMap(\.number)
        guard numbers.isEmpty else { return RowSummary.ranges(numbers) }
        let more = rows.count > RowSummary.mostAlike ? " and \(rows.count - RowSummary.mostAlike) more" : ""
        return rows.prefix(RowSummary.mostAlike).map(\.id.quoted).joined(separator: ", ") + more
    }

    private static func totals(of rows: [Row]) -> String {
        var sums: [String: WholeUnits] = [:]
        for row in rows {
            let number = row.amount.prefix { $0 != " " }
            let asset = row.amount[number.endIndex...] + (row.chain.map { " on \($0)" } ?? "")
            sums[String(asset)] = sums[String(asset), default: .zero] + (WholeUnits(String(number)) ?? .zero)
        }
        return sums.sorted { $0.key < $1.key }.map { "\($0.value)\($0.key)".asMoney }.joined(separator: ", ")
    }
}

extension PaymentList.Fault {
    var json: JSONValue { .fields(["row": .number(row), "error": .string(sentence)]) }
}

extension ReportedPayment {
    fileprivate func matches(_ row: PaymentList.Row, from sender: String?) -> Bool {
        // Only the addresses of EVM chains are the same in any case.
        func isSame(_ one: String, _ other: String?) -> Bool {
            one == other || chain?.network == .ethereum && one.lowercased() == other?.lowercased()
        }
        let words = row.amount.split(separator: " ").map(String.init)
        guard words.count == 2, words[1] == symbol, let written = WholeUnits(words[0]) else { return false }
        return written == quantity.flatMap { WholeUnits($0) } && (row.to == recipientName || isSame(row.to, to))
            && row.network.map { ChainName($0) == chain } ?? true
            && [sender, row.sender].compactMap(\.self).allSatisfy { isSame($0, from) }
    }
}

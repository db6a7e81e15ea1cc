// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import PaymentLists
import QuotedText
import Session
import SignerAPI
import SignerClient
import TextFormats

// What `send` prints at its end.

extension Payout {
    var isComplete: Bool { progress.allSatisfy { $0.payment?.state == .mined } }

    /// One sentence for each person who has rejected rows.
    private var rejections: [String] {
        var names: [String?] = []
        for (item, each) in zip(plan.items, progress) {
            switch each {
            case .rejectedEarlier: names.append(item.entry.rejectedBy)
            case .recorded(let payment) where payment.isRejectedByPerson && payment.state == .rejected:
                names.append(payment.rejectedBy)
            case .refused(let refusal) where refusal.reason == Reason.rejected.rawValue:
                names.append(refusal.fields.rejectedBy)
            case .notAsked, .cancelledEarlier, .recorded, .refused: continue
            }
        }
        return Dictionary(grouping: names) { $0?.quoted ?? "an approver" }.sorted { $0.key < $1.key }.map {
            name, rows in
            "\(rows.count) \(rows.count == 1 ? "was" : "were") rejected by \(name), and won't be paid."
        }
    }

    private var listLines: [String] {
        let isSummarized = waitingForApproval.count > RowSummary.mostSingleRequests
        let rows = zip(plan.items, progress).compactMap { item, each -> RowSummary.Line? in
            let row = item.row.number
            switch each {
            case .notAsked: return nil
            case .cancelledEarlier:
                return RowSummary.Line(row: row, text: "\(subject(item)) was cancelled.", kind: "cancelled ")
            case .rejectedEarlier:
                return RowSummary.Line(row: row, text: rejection(of: item), kind: item.entry.explanation)
            case .refused(let refusal):
                let text = line(for: refusal, of: item) + (refusal.hint(at: .now).map { " Hint: \($0)" } ?? "")
                return RowSummary.Line(row: row, text: text, kind: refusal.reason)
            case .recorded(let payment):
                let arrivedShort = payment.state == .mined && payment.explanation != nil
                let isCounted = payment.isQueued || payment.needsRoomInInbox || payment.needsApproval && isSummarized
                guard ![.mined, .sent].contains(payment.state) || arrivedShort, !isCounted else { return nil }
                return RowSummary.Line(row: row, text: line(for: payment, of: item), kind: payment.kind)
            }
        }
        var lines = RowSummary.folding(rows)
        if isSummarized { lines += RowSummary.approvals(of: waitingForApproval).map(\.line) }
        let outside = progress.count { $0.payment?.needsRoomInInbox == true }
        if outside > 0 { lines.append(RowSummary.fullInbox(for: RowSummary.count(outside))) }
        if isListRejected || plan.items.contains(where: \.isRejectedWithList) {
            lines.append("The whole list was rejected. To ask approvers again, repeat this command with --again.")
        }
        return lines + [([counts] + rejections).joined(separator: " ")]
    }

    private var singleLines: [String] {
        let item = plan.items[0]
        switch progress[0] {
        case .notAsked: return []
        case .cancelledEarlier: return ["\(subject(item)) was cancelled."]
        case .rejectedEarlier: return [rejection(of: item)]
        case .refused(let refusal):
            return [line(for: refusal, of: item)] + (refusal.hint(at: .now).map { ["  hint: \($0)"] } ?? [])
        case .recorded(let payment):
            let advice = payment.advice(options: access.repeated)
            return ["\(subject(item)) \(payment.words)"] + (advice.map { ["  \($0)"] } ?? [])
        }
    }

    private func rejection(of item: PayoutPlan.Item) -> String {
        "\(subject(item)) was rejected. \(item.entry.explanation ?? "")"
    }

    private func line(for refusal: SignerRefusal, of item: PayoutPlan.Item) -> String {
        "\(subject(item)) was refused (\(refusal.reason)). \(refusal.sentence)"
    }

    var lines: [String] {
        let lines = plan.isList ? listLines : singleLines
        let wasOver = plan.items.allSatisfy { !$0.isDue && $0.entry.payment?.isOpen == false }
        guard wasOver else { return lines }
        return lines + [isComplete ? "Already paid. Nothing was paid this time." : "Nothing was paid this time."]
    }

    var json: JSONValue {
        let payments = zip(plan.items, progress).map { item, each -> JSONValue in
            switch each {
            case .notAsked: .fields(["id": .string(item.row.id)])
            case .cancelledEarlier:
                .fields(["id": .string(item.row.id), "state": .string(StateName.cancelled.rawValue)])
            case .rejectedEarlier:
                .fields([
                    "id": .string(item.row.id), "state": .string(StateName.rejected.rawValue),
                    "rejected_by": item.entry.rejectedBy.map(JSONValue.string),
                ])
            case .refused(let refusal): .fields(["id": .string(item.row.id), "error": refusal.json])
            case .recorded(let payment): payment.json
            }
        }
        return plan.isList ? .fields(["payments": .array(payments)]) : payments[0]
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import Session
import Signer
import TextFormats

/// Asks a signer for the payments of a plan, and follows them to their end. It keeps nothing: after a crash, the
/// signer's journal tells what is left to pay.
struct Payout {
    private enum Progress {
        case notAsked
        case refused(SignerRefusal)
        case recorded(ReportedPayment)

        var payment: ReportedPayment? {
            if case .recorded(let payment) = self { payment } else { nil }
        }
    }

    /// The pauses before a call is repeated, which its id makes safe.
    private static let retryPauses: [Duration] = [.milliseconds(250), .seconds(1), .seconds(4)]
    private static let longestPause = Duration.seconds(2)
    private static let timeBetweenCounts = Duration.seconds(5)

    private let plan: PayoutPlan
    private let client: SignerClient
    private let access: SignerAccessOptions
    private let output: CommandOutput
    /// For each item of the plan.
    private var progress: [Progress]
    private var lastCount = (text: "", time: ContinuousClock.now)

    init(_ plan: PayoutPlan, client: SignerClient, access: SignerAccessOptions, output: CommandOutput) {
        self.plan = plan
        self.client = client
        self.access = access
        self.output = output
        progress = plan.items.map { item in
            guard !item.isDue, let payment = item.entry.payment else { return .notAsked }
            return .recorded(payment)
        }
    }

    /// The signer answers once a payment is sent or waits, so one that waits holds up no other.
    mutating func pay() async throws {
        for (place, item) in plan.items.enumerated() {
            guard item.isDue else {
                if let payment = progress[place].payment { tell(payment, of: item) }
                continue
            }
            do {
                let sender = plan.checked.from
                record(try await patiently { try await client.pay(item.request, from: sender) }, at: place)
            } catch let refusal as SignerRefusal where refusal.isOfOnePayment {
                progress[place] = .refused(refusal)
            }
            remarkNowAndThen("Payment \(place + 1) of \(plan.items.count) is asked for.")
        }
    }

    /// Waits until no payment is open, or the time is over.
    mutating func follow(for limit: Duration) async throws {
        let deadline = ContinuousClock.now + limit
        var pause = Duration.milliseconds(100)
        while progress.contains(where: { $0.payment?.isOpen == true }) {
            guard .now < deadline else {
                return output.remark("The time of --timeout is over. To wait on, run the same command again.")
            }
            try await Task.sleep(until: min(.now + pause, deadline))
            pause = min(pause * 2, Self.longestPause)
            try await refresh()
            remarkNowAndThen(counts)
        }
    }

    /// Reads the journal in pages that each begin at an open payment, so 10,000 of them take ten calls.
    private mutating func refresh() async throws {
        var open: [Int64: Int] = [:]
        for (place, each) in progress.enumerated() {
            if let payment = each.payment, payment.isOpen { open[payment.number] = place }
        }
        while let newest = open.keys.max(), let oldest = open.keys.min() {
            let limit = Int(min(newest - oldest, Int64(SignerClient.longestPage - 1))) + 1
            let before = newest < .max ? newest + 1 : nil
            for payment in try await patiently({ try await client.list(before: before, limit: limit) }) {
                guard let place = open[payment.number], payment.json.text("id") == plan.items[place].row.id else {
                    continue
                }
                open[payment.number] = nil
                record(payment, at: place)
            }
            guard open[newest] == nil else {
                throw CommandFailure.failed(
                    "The signer's journal has lost a payment that it had.", hint: "Does it still use the same --state?")
            }
        }
    }

    private func patiently<Value>(_ call: () async throws -> Value) async throws -> Value {
        for pause in Self.retryPauses {
            do {
                return try await call()
            } catch  where error is CommandFailure || (error as? SignerRefusal)?.isTemporary == true {
                try await Task.sleep(for: pause)
            }
        }
        return try await call()
    }

    // MARK: Progress

    private mutating func record(_ payment: ReportedPayment, at place: Int) {
        let before = progress[place].payment
        progress[place] = .recorded(payment)
        let isNews = before?.state != payment.state || before?.inboxRequest != payment.inboxRequest
        // The explanation counts the approvals.
        let hasProgress =
            payment.state == .waiting && before?.json.text("explanation") != payment.json.text("explanation")
        if isNews || hasProgress { return tell(payment, of: plan.items[place]) }
        if !plan.isList, let bump = payment.transaction, bump != before?.transaction {
            output.remark("Its price is raised. The transaction \(bump) takes the place of the one before.")
        }
    }

    /// Of a list, only the rows that need a person are told.
    private func tell(_ payment: ReportedPayment, of item: PayoutPlan.Item) {
        guard payment.isOpen, !plan.isList || payment.state != .sent else { return }
        output.remark("\(subject(item)) \(payment.words)")
        if let advice = payment.advice(access) { output.remark("  \(advice)") }
    }

    private mutating func remarkNowAndThen(_ text: String) {
        guard plan.isList, .now > lastCount.time + Self.timeBetweenCounts else { return }
        if text != lastCount.text { output.remark(text) }
        lastCount = (text, .now)
    }

    private var counts: String {
        let states = Dictionary(grouping: progress) { each -> String in
            switch each {
            case .notAsked: "not yet sent"
            case .refused: "refused"
            case .recorded(let payment): payment.state.rawValue
            }
        }
        let others = states.filter { $0.key != PaymentState.mined.rawValue }.map { "; \($0.value.count) \($0.key)" }
        return
            "\(states[PaymentState.mined.rawValue]?.count ?? 0) of \(progress.count) mined\(others.sorted().joined())."
    }

    private func subject(_ item: PayoutPlan.Item) -> String {
        plan.isList ? "Row \(item.row.number): \(item.row.id.quoted)" : item.row.id.quoted
    }

    // MARK: The result

    var isComplete: Bool { progress.allSatisfy { $0.payment?.state == .mined } }

    var lines: [String] {
        var lines: [String] = []
        for (item, each) in zip(plan.items, progress) {
            switch each {
            case .notAsked: continue
            case .refused(let refusal):
                lines.append("\(subject(item)) is refused (\(refusal.reason)). \(refusal.sentence)")
                if let hint = refusal.hint { lines.append("  hint: \(hint)") }
            case .recorded(let payment):
                guard !plan.isList || ![.mined, .sent].contains(payment.state) else { continue }
                lines.append("\(subject(item)) \(payment.words)")
                if let advice = payment.advice(access) { lines.append("  \(advice)") }
            }
        }
        if plan.isList { lines.append(counts) }
        let wasOver = plan.items.allSatisfy { !$0.isDue && $0.entry.payment?.isOpen == false }
        guard wasOver else { return lines }
        return lines + [isComplete ? "This was paid before. Nothing was paid now." : "Nothing was paid now."]
    }

    var json: JSONValue {
        let payments = zip(plan.items, progress).map { item, each -> JSONValue in
            switch each {
            case .notAsked: .fields(["id": .string(item.row.id)])
            case .refused(let refusal): .fields(["id": .string(item.row.id), "error": refusal.json])
            case .recorded(let payment): payment.json
            }
        }
        return plan.isList ? .fields(["payments": .array(payments)]) : payments[0]
    }
}

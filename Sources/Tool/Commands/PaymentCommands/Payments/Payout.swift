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
        /// A recovery has imported its rejection, and the journal has no payment that shows it.
        case rejectedEarlier
        case recorded(ReportedPayment)

        var payment: ReportedPayment? {
            if case .recorded(let payment) = self { payment } else { nil }
        }
    }

    /// The pauses before a call is repeated, which its id makes safe.
    private static let retryPauses: [Duration] = [.milliseconds(250), .seconds(1), .seconds(4)]
    private static let longestPause = Duration.seconds(2)
    /// The most payments of others that one page reads between two of ours.
    private static let longestGap: Int64 = 20
    private static let timeBetweenCounts = Duration.seconds(5)
    /// How many rows may wait for their turn at the signer. It pays these even after Ctrl-C.
    private static let mostQueued = 32

    private let plan: PayoutPlan
    private let client: SignerClient
    private let access: SignerAccessOptions
    private let output: CommandOutput
    /// For each item of the plan.
    private var progress: [Progress]
    private var lastCount = (text: "", time: ContinuousClock.now)
    /// The places of the open payments, and of those among them that only wait for their turn.
    private var open: Set<Int> = []
    private var queued: Set<Int> = []
    /// The causes that hold up many rows alike, and were told once for all.
    private var toldCauses: Set<String> = []
    private var estimate = TimeEstimate()

    init(_ plan: PayoutPlan, client: SignerClient, access: SignerAccessOptions, output: CommandOutput) {
        self.plan = plan
        self.client = client
        self.access = access
        self.output = output
        progress = plan.items.map { item in
            if item.staysRejected, item.entry.payment?.isRejectedByPerson != true { return .rejectedEarlier }
            guard !item.isDue, let payment = item.entry.payment else { return .notAsked }
            return .recorded(payment)
        }
    }

    /// Requests each payment, and waits until none is open or the time is over. The signer responds once a payment is
    /// sent or waits, so a row that waits for approvals holds up no other.
    ///
    /// All waits count against the client's patience. The time in which rows are paid doesn't.
    mutating func run() async throws {
        estimate.begin(done: minedCount)
        for (place, item) in plan.items.enumerated() {
            guard item.isDue else {
                guard let payment = progress[place].payment else { continue }
                track(payment, at: place)
                tell(payment, of: item)
                continue
            }
            guard try await wait(while: { $0.queued.count >= Self.mostQueued }) else { return }
            do {
                record(try await patiently { try await client.pay(item.request, from: item.entry.from) }, at: place)
            } catch let refusal as SignerRefusal where refusal.isOfOnePayment {
                progress[place] = .refused(refusal)
            }
            guard isTimeForProgress else { continue }
            try await refresh()
            showProgress()
        }
        _ = try await wait { !$0.open.isEmpty }
    }

    /// - Returns: false if the time is over.
    private mutating func wait(while isWaiting: (Payout) -> Bool) async throws -> Bool {
        var pause = Duration.milliseconds(100)
        while isWaiting(self) {
            let timeLeft = client.patience.timeLeft
            guard timeLeft > .zero else {
                output.remark("Timed out. To keep waiting, run the same command again.")
                return false
            }
            let (start, before) = (ContinuousClock.now, queued.count)
            try await Task.sleep(for: min(pause, timeLeft))
            pause = min(pause * 2, Self.longestPause)
            try await refresh()
            if queued.count >= before { client.patience.recordWait(since: start) }
            if isTimeForProgress { showProgress() }
        }
        return true
    }

    /// Reads the journal in pages that each begin at an open payment, until it has seen them all.
    private mutating func refresh() async throws {
        var open: [Int64: Int] = [:]
        for place in self.open {
            if let payment = progress[place].payment { open[payment.number] = place }
        }
        while let newest = open.keys.max(), let oldest = open.keys.min() {
            // Rows that wait for people can lie far behind the others, with only paid ones between.
            var first = newest
            while first > oldest, (1...Self.longestGap).contains(where: { open[first - $0] != nil }) { first -= 1 }
            let limit = Int(min(newest - first, Int64(SignerClient.longestPage - 1))) + 1
            let before = newest < .max ? newest + 1 : nil
            for payment in try await patiently({ try await client.list(before: before, limit: limit) }) {
                guard let place = open[payment.number],
                    payment.json.text("id").map({ PaymentID($0).text }) == PaymentID(plan.items[place].row.id).text
                else {
                    continue
                }
                open[payment.number] = nil
                record(payment, at: place)
            }
            guard open[newest] == nil else {
                throw CommandFailure.failed(
                    "A payment that was recorded earlier is now missing from the signer's journal.",
                    hint: "Check that the signer is still using the same --state.")
            }
        }
    }

    private func patiently<Value>(_ call: () async throws -> Value) async throws -> Value {
        for pause in Self.retryPauses {
            do {
                return try await call()
            } catch let refusal as SignerRefusal where refusal.nodePause != nil {
                // The client has already waited as long as the timeout allows.
                throw refusal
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
        track(payment, at: place)
        let isNews = before?.state != payment.state || before?.inboxRequest != payment.inboxRequest
        // The explanation counts the approvals, and tells of a freeze.
        let hasProgress =
            payment.state != .stuck && payment.explanation != nil && before?.explanation != payment.explanation
        if isNews || hasProgress { return tell(payment, of: plan.items[place]) }
        if !plan.isList, let new = payment.transaction, new != before?.transaction {
            let cause =
                payment.json.member("nonce") == nil
                ? "The payment's transaction expired" : "The payment's fee was raised"
            output.remark("\(cause). Transaction \(new) replaces the previous one.")
        }
    }

    private mutating func track(_ payment: ReportedPayment, at place: Int) {
        if payment.isOpen { open.insert(place) } else { open.remove(place) }
        if payment.isQueued { queued.insert(place) } else { queued.remove(place) }
    }

    /// A list gets one line for each row that needs a person, and one for each cause that holds up all rows.
    private mutating func tell(_ payment: ReportedPayment, of item: PayoutPlan.Item) {
        guard payment.isOpen else { return }
        guard plan.isList else {
            output.remark("\(subject(item)) \(payment.words)")
            if let advice = payment.advice(options: access.repeated) { output.remark("  \(advice)") }
            return
        }
        guard payment.isQueued || payment.state == .sent else { return output.remark(line(for: payment, of: item)) }
        guard let cause = payment.explanation, payment.json.text("reason") != "nonce_pending",
            toldCauses.insert(cause).inserted
        else { return }
        output.remark("\(subject(item)) \(payment.words) Other rows may be delayed for the same reason.")
    }

    private func line(for payment: ReportedPayment, of item: PayoutPlan.Item) -> String {
        ["\(subject(item)) \(payment.words)", payment.advice(options: access.repeated)].compactMap(\.self).joined(
            separator: " ")
    }

    private var isTimeForProgress: Bool { plan.isList && .now > lastCount.time + Self.timeBetweenCounts }

    private mutating func showProgress() {
        let moving = progress.count { each in
            guard let payment = each.payment else { return if case .notAsked = each { true } else { false } }
            return payment.isQueued || payment.state == .sent
        }
        let text = counts
        if text != lastCount.text {
            output.remark(text + (estimate.words(done: minedCount, left: moving).map { " \($0)" } ?? ""))
        }
        lastCount = (text, .now)
    }

    private var minedCount: Int { progress.count { $0.payment?.state == .mined } }

    private var counts: String {
        let states = Dictionary(grouping: progress) { each -> String in
            switch each {
            case .notAsked: "not yet sent"
            case .refused: "refused"
            case .rejectedEarlier: StateName.rejected.rawValue
            case .recorded(let payment): payment.state.rawValue
            }
        }
        let others = states.filter { $0.key != StateName.mined.rawValue }.sorted { $0.key < $1.key }
        let rest = others.map { "; \($0.value.count) \($0.key)" }.joined()
        return "\(minedCount) of \(progress.count) mined\(rest)."
    }

    private func subject(_ item: PayoutPlan.Item) -> String {
        plan.isList ? "Row \(item.row.number): \(item.row.id.quoted)" : item.row.id.quoted
    }

    // MARK: The result

    var isComplete: Bool { progress.allSatisfy { $0.payment?.state == .mined } }

    /// One sentence for each person who has rejected rows.
    private var rejections: [String] {
        var names: [String?] = []
        for (item, each) in zip(plan.items, progress) {
            switch each {
            case .rejectedEarlier: names.append(item.entry.rejectedBy)
            case .recorded(let payment) where payment.isRejectedByPerson && payment.state == .rejected:
                names.append(payment.json.text("rejected_by"))
            case .refused(let refusal) where refusal.reason == Reason.rejected.rawValue:
                names.append(refusal.json.text("rejected_by"))
            case .notAsked, .recorded, .refused: continue
            }
        }
        return Dictionary(grouping: names) { $0?.quoted ?? "an approver" }.sorted { $0.key < $1.key }.map {
            name, rows in
            "\(rows.count) \(rows.count == 1 ? "was" : "were") rejected by \(name), and won't be paid."
        }
    }

    var lines: [String] {
        var lines: [String] = []
        for (item, each) in zip(plan.items, progress) {
            switch each {
            case .notAsked: continue
            case .rejectedEarlier: lines.append("\(subject(item)) was rejected. \(item.entry.explanation ?? "")")
            case .refused(let refusal):
                let line = "\(subject(item)) was refused (\(refusal.reason)). \(refusal.sentence)"
                switch refusal.hint {
                case let hint? where plan.isList: lines.append("\(line) Hint: \(hint)")
                case let hint?: lines += [line, "  hint: \(hint)"]
                case nil: lines.append(line)
                }
            case .recorded(let payment) where plan.isList:
                let arrivedShort = payment.state == .mined && payment.explanation != nil
                if ![.mined, .sent].contains(payment.state) || arrivedShort, !payment.isQueued {
                    lines.append(line(for: payment, of: item))
                }
            case .recorded(let payment):
                lines.append("\(subject(item)) \(payment.words)")
                if let advice = payment.advice(options: access.repeated) { lines.append("  \(advice)") }
            }
        }
        if plan.isList { lines.append(([counts] + rejections).joined(separator: " ")) }
        let wasOver = plan.items.allSatisfy { !$0.isDue && $0.entry.payment?.isOpen == false }
        guard wasOver else { return lines }
        return lines + [isComplete ? "Already paid. Nothing was paid this time." : "Nothing was paid this time."]
    }

    var json: JSONValue {
        let payments = zip(plan.items, progress).map { item, each -> JSONValue in
            switch each {
            case .notAsked: .fields(["id": .string(item.row.id)])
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

/// Estimates the time that a list still takes, from the pace of this run.
private struct TimeEstimate {
    private var start = (time: ContinuousClock.now, done: 0)

    mutating func begin(done: Int) { start = (.now, done) }

    /// nil until a row is mined, and when only rows are left that wait for people.
    func words(done: Int, left: Int) -> String? {
        guard done > start.done, left > 0 else { return nil }
        let seconds = max(1, Int(((.now - start.time) * left / (done - start.done)).components.seconds))
        let (count, unit) =
            seconds < 90
            ? (seconds, "second") : seconds < 5400 ? ((seconds + 30) / 60, "minute") : ((seconds + 1800) / 3600, "hour")
        return "About \(count) \(unit)\(count == 1 ? "" : "s") left."
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import CommandKit
import Contract
import NodeAccess
import PaymentLists
import QuotedText
import Session
import Signer
import SignerAPI
import SignerClient
import TextFormats

/// Asks a signer for the payments of a plan, and follows them to their end. It keeps nothing: after a crash, the
/// signer's journal tells what is left to pay.
struct Payout {
    enum Progress {
        case notAsked
        case refused(SignerRefusal)
        /// A recovery has imported its rejection, and the journal has no payment that shows it.
        case rejectedEarlier
        /// It was cancelled before the journal received it.
        case cancelledEarlier
        case recorded(ReportedPayment)

        var wasAsked: Bool { if case .notAsked = self { false } else { true } }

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
    /// How many of the rows that wait for people one poll reads.
    private static let sampleSize = 50

    let plan: PayoutPlan
    private let client: SignerClient
    let access: SignerAccessOptions
    private let output: CommandOutput
    /// For each item of the plan.
    private(set) var progress: [Progress]
    private var lastCount = (text: "", time: ContinuousClock.now)
    /// The places of the open payments, and of those among them that only wait for their turn.
    private var open: Set<Int> = []
    private var queued: Set<Int> = []
    private var nextSample = 0
    /// Set if a person rejects the whole list during this run. Its other rows are then not sent.
    private(set) var isListRejected = false
    private var news: ListNews
    private var estimate = TimeEstimate()

    init(_ plan: PayoutPlan, client: SignerClient, access: SignerAccessOptions, output: CommandOutput) {
        self.plan = plan
        self.client = client
        self.access = access
        self.output = output
        news = ListNews(expectedRequests: plan.requestCount)
        progress = plan.items.map { item in
            if item.wasCancelledUnseen { return .cancelledEarlier }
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
        if plan.hasWork {
            try await announce(plan.items.filter(\.isDue))
        } else if plan.isList, let name = plan.terms.name {
            // An earlier run may have announced rows that are deleted. A signer that can't write still reports.
            try? await client.announce([], ofList: name)
        }
        for (place, item) in plan.items.enumerated() {
            guard item.isDue else {
                guard let payment = progress[place].payment else { continue }
                track(payment, at: place)
                tell(payment, of: item)
                continue
            }
            guard try await waitForRoom() else { return }
            guard !isListRejected else { continue }
            do {
                let start = ContinuousClock.now
                let payment = try await patiently {
                    try await client.pay(item.request, from: item.entry.from, under: plan.terms(of: item))
                }
                record(payment, at: place)
                // A screening program that hangs costs seconds for each row.
                if payment.awaitsScreening {
                    client.patience.recordWait(since: start)
                    guard client.patience.timeLeft > .zero else { break }
                }
            } catch let refusal as SignerRefusal where refusal.isOfOnePayment {
                progress[place] = .refused(refusal)
                noteRejectionOfList(at: refusal.fields.listRejected)
            }
            guard isTimeForProgress else { continue }
            try await refresh()
            showProgress()
        }
        if progress.allSatisfy(\.wasAsked) { try await announce([]) }
        guard !isListRejected else { return try await read(Array(open)) }
        // Only now, so that approvers get the whole list.
        tellApprovers()
        _ = try await wait { !$0.open.isEmpty }
    }

    private func announce(_ items: [PayoutPlan.Item]) async throws {
        guard plan.isList, plan.hasWork, let name = plan.terms.name else { return }
        let rows = items.map { item in
            AnnouncedRow {
                $0.id = item.row.id
                $0.amount = item.entry.amount
                $0.chain = item.entry.chain.word
                $0.to = item.entry.to
                $0.from = item.entry.from
            }
        }
        try await patiently { try await client.announce(rows, ofList: name) }
    }

    private mutating func noteRejectionOfList(at time: Int64?) {
        if plan.isList, let time, time > plan.listRejected ?? 0 { isListRejected = true }
    }

    /// A row that has to queue costs the signer another commit. So a full queue runs empty first, as long as it moves.
    ///
    /// - Returns: false if the time is over.
    private mutating func waitForRoom() async throws -> Bool {
        guard queued.count >= Self.mostQueued else { return true }
        guard try await wait(while: { $0.queued.count >= Self.mostQueued }) else { return false }
        var before = Self.mostQueued
        while !queued.isEmpty, queued.count < before {
            before = queued.count
            try await Task.sleep(for: .milliseconds(250))
            try await read(Array(queued))
        }
        return true
    }

    /// - Returns: false if the time is over.
    private mutating func wait(while isWaiting: (Payout) -> Bool) async throws -> Bool {
        defer { output.record(.working) }
        var pause = Duration.milliseconds(100)
        while isWaiting(self) {
            let timeLeft = client.patience.timeLeft
            guard timeLeft > .zero else {
                if open.count > Self.sampleSize { try await read(Array(open)) }
                output.remark("Timed out. To keep waiting, run the same command again.")
                return false
            }
            let (start, before) = (ContinuousClock.now, queued.count)
            let isMoving = open.contains { queued.contains($0) || progress[$0].payment?.state == .sent }
            output.record(isMoving ? .waiting("for transactions to be mined") : .waitingForPeople(nil))
            try await Task.sleep(for: min(pause, timeLeft))
            pause = min(pause * 2, Self.longestPause)
            try await refresh()
            if queued.count >= before { client.patience.recordWait(since: start) }
            if isTimeForProgress { showProgress() }
        }
        return true
    }

    /// Rows can wait for people for hours. So they take turns, and all are read only if one of a turn has moved on.
    /// The first is in every turn, because an approved list is paid in order.
    private mutating func refresh() async throws {
        let parked = open.subtracting(queued).filter { progress[$0].payment?.state == .waiting }.sorted()
        if nextSample >= parked.count { nextSample = 0 }
        let sample = Set(parked.dropFirst(nextSample).prefix(Self.sampleSize)).union(parked.prefix(1))
        nextSample += Self.sampleSize
        let others = Set(parked).subtracting(sample)
        try await read(Array(open.subtracting(others)))
        if sample.contains(where: { progress[$0].payment?.state != .waiting }) { try await read(Array(others)) }
    }

    /// Reads the journal in pages that each begin at one of these payments, until it has seen them all.
    private mutating func read(_ places: [Int]) async throws {
        var open: [Int64: Int] = [:]
        for place in places {
            if let payment = progress[place].payment { open[payment.number] = place }
        }
        while let newest = open.keys.max(), let oldest = open.keys.min() {
            // Rows that wait for people can lie far behind the others, with only paid ones between.
            var first = newest
            while first > oldest, (1...Self.longestGap).contains(where: { open[first - $0] != nil }) { first -= 1 }
            let page = PaymentSelection(
                before: newest < .max ? newest + 1 : nil,
                limit: min(newest - first, PaymentSelection.limits.upperBound - 1) + 1)
            for payment in try await patiently({ try await client.list(page) }) {
                guard let place = open[payment.number],
                    payment.id.map({ PaymentID($0).text }) == PaymentID(plan.items[place].row.id).text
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
        noteRejectionOfList(at: payment.listRejected)
        let isNews = before?.state != payment.state || before?.inboxRequest != payment.inboxRequest
        // The explanation counts the approvals, and tells of a freeze.
        let hasProgress =
            payment.state != .stuck && payment.explanation != nil && before?.explanation != payment.explanation
        if isNews || hasProgress { return tell(payment, of: plan.items[place]) }
        if !plan.isList, let new = payment.transaction, new != before?.transaction {
            let cause =
                payment.nonce == nil
                ? "The payment's transaction expired" : "The payment's fee was raised"
            output.remark("\(cause). Transaction \(new) replaces the previous one.")
        }
    }

    private mutating func track(_ payment: ReportedPayment, at place: Int) {
        if payment.isOpen { open.insert(place) } else { open.remove(place) }
        if payment.isQueued { queued.insert(place) } else { queued.remove(place) }
    }

    private mutating func tell(_ payment: ReportedPayment, of item: PayoutPlan.Item) {
        guard payment.isOpen else { return }
        guard plan.isList else {
            output.remark("\(subject(item)) \(payment.words)")
            if let advice = payment.advice(options: access.repeated) { output.remark("  \(advice)") }
            return
        }
        switch news.notice(of: payment, inRow: item.row.number) {
        case .row: output.remark(line(for: payment, of: item))
        case .cause: output.remark("\(subject(item)) \(payment.words) Other rows may be delayed for the same reason.")
        case .fullInbox: output.remark(RowSummary.fullInbox(for: "some rows"))
        case nil: break
        }
    }

    var waitingForApproval: [ReportedPayment] { progress.compactMap(\.payment).filter(\.needsApproval) }

    private mutating func tellApprovers() {
        let waiting = waitingForApproval
        for line in news.commands(for: waiting) { output.remark(line) }
    }

    func line(for payment: ReportedPayment, of item: PayoutPlan.Item) -> String {
        // A cancellation's explanation can end with a command for that one row.
        let words = payment.state == .cancelled ? "was cancelled." : payment.words
        return [subject(item), words, payment.advice(options: access.repeated)].compactMap(\.self)
            .joined(separator: " ")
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
        } else {
            tellApprovers()
        }
        lastCount = (text, .now)
    }

    private var minedCount: Int { progress.count { $0.payment?.state == .mined } }

    var counts: String {
        let states = Dictionary(grouping: progress) { each -> String in
            switch each {
            case .notAsked: "not yet sent"
            case .refused: "refused"
            case .rejectedEarlier: StateName.rejected.rawValue
            case .cancelledEarlier: StateName.cancelled.rawValue
            case .recorded(let payment): payment.state.rawValue
            }
        }
        let others = states.filter { $0.key != StateName.mined.rawValue }.sorted { $0.key < $1.key }
        let rest = others.map { "; \($0.value.count) \($0.key)" }.joined()
        return "\(minedCount) of \(progress.count) mined\(rest)."
    }

    func subject(_ item: PayoutPlan.Item) -> String {
        plan.isList ? "Row \(item.row.number): \(item.row.id.quoted)" : item.row.id.quoted
    }
}

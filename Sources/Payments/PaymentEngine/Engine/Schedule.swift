// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeCache
import SignerAPI
import TextFormats

/// Decides which job the engine starts next by itself.
struct Schedule: Sendable {
    /// What a payment waits for. Retries in a lane are spaced out, because each counts against the caller's rate. Each
    /// lane has its own pace, so a thousand payments in one don't delay a payment in another.
    private enum Lane {
        case approvals
        case roomInInbox
        case screening
        case fees
        case other
    }

    private struct Retry {
        var due: Moment
        /// nil if it waits only for the end of an outage, and then joins the backlog.
        let lane: Lane?
        let request: String?
        let isBoundToSlot: Bool
        let list: String?
    }

    /// All else that is known about a waiting payment.
    private struct History {
        var pause: Duration?
        var costlySince: Moment?
        /// The lane of the try that is under way.
        var activeLane: Lane?
        /// Why its next try comes early.
        var hint: InboxHint?
        var allowance = HintAllowance()
    }

    private static let firstPause = Duration.milliseconds(500)
    private static let longestPause = Duration.seconds(5)
    /// For retries that cost calls to a node. It's reached after a quarter of an hour.
    private static let longestCostlyPause = Duration.seconds(120)
    /// During an outage, a payment that keeps failing pauses longer than this, so that the next one gets a try.
    private static let longestCommonPause = Duration.seconds(2)
    /// For payments that wait for fees to drop. The first that is paid lets the others follow at once.
    private static let paceOfQuotes = Duration.seconds(2)
    /// While hints report people's decisions, polls only find a ceiling that has room again.
    private static let paceWithHints = Duration.seconds(2)
    private static let scanInterval = Duration.milliseconds(250)

    private var inbox = InboxWatch()
    private var backlog = Backlog()
    /// Those with a hint that need no room. They go before the backlog.
    private var urgent: [PaymentKey] = []
    /// Those whose request is gone. They go after the backlog, and new payments don't queue behind them.
    private var reopenings: [PaymentKey] = []
    private var retries: [PaymentKey: Retry] = [:]
    private var histories: [PaymentKey: History] = [:]
    private var nextTurns: [Lane: Moment] = [:]
    private var inboxFullSince: Moment?
    private var bumps: [Slot] = []
    private var outageEnd = Moment(milliseconds: 0)
    private var nextScan = Moment(milliseconds: 0)
    private var nextExpiry = Moment(milliseconds: 0)

    var hasBacklog: Bool { !backlog.isEmpty }

    /// - Parameter list: nil for the single payments.
    func hasBacklog(ofList list: String?) -> Bool { backlog.hasPayments(ofList: list) }

    // MARK: Waiting

    /// For a payment that has no retry, because the engine has just started or the chain has changed its state.
    mutating func resume(_ payment: Payment<some ChainTypes>, at now: Moment) {
        let request = payment.refusal?.request
        var lane: Lane? = payment.isBoundToSlot ? .other : nil
        if payment.refusal?.reason == Reason.approvalRequired.rawValue { lane = .roomInInbox }
        if request != nil { lane = .approvals }
        retries[payment.key] = Retry(
            due: now, lane: lane, request: request, isBoundToSlot: payment.isBoundToSlot, list: payment.summary.list)
    }

    mutating func enqueue(_ key: PaymentKey, inList list: String?) {
        retries[key] = nil
        backlog.insert(key, inList: list)
    }

    /// - Parameter isCostly: whether the try has asked a node.
    mutating func retry(
        _ payment: Payment<some ChainTypes>, after setback: Setback, isCostly: Bool = false, at now: Moment
    ) {
        let lane: Lane? =
            switch setback {
            case .needsApprovals: .approvals
            case .inboxFull: .roomInInbox
            case .unscreened: .screening
            case .outage: payment.isBoundToSlot ? .other : nil
            case .delay where payment.refusal?.reason == SignerError.Cause.feeTooHigh.rawValue: .fees
            case .delay, .obstacle, .declined, .rejected: .other
            }
        var history = histories[payment.key] ?? History()
        let pause = history.pause.map { min($0 * 3 / 2, Self.longestPause) } ?? Self.firstPause
        history.pause = pause
        // For a full inbox, the whole lane backs off instead.
        history.costlySince = isCostly && lane != .roomInInbox ? history.costlySince ?? now : nil
        if lane == .roomInInbox, inboxFullSince == nil { inboxFullSince = now }
        if let active = history.activeLane.take() { beginPause(in: active, at: now) }
        histories[payment.key] = history
        let backoff = Self.backoff(since: history.costlySince, at: now)
        retries[payment.key] = Retry(
            due: now.adding(max(pause, backoff)), lane: lane, request: payment.refusal?.request,
            isBoundToSlot: payment.isBoundToSlot, list: payment.summary.list)
        if setback == .outage { outageEnd = now.adding(max(min(pause, Self.longestCommonPause), backoff / 4)) }
    }

    private static func backoff(since start: Moment?, at now: Moment) -> Duration {
        min(now.time(since: start ?? now) / 8, longestCostlyPause)
    }

    mutating func endBackoff(of key: PaymentKey, at now: Moment) {
        if histories[key]?.costlySince.take() != nil { retries[key]?.due = now }
    }

    /// For a payment that is bound to the slot after one that has just been signed. Otherwise, each payment in a row of
    /// recovered ones would wait for its own backoff.
    mutating func wake(_ key: PaymentKey) {
        guard let retry = retries[key], retry.lane == .other, retry.isBoundToSlot else { return }
        retries[key] = nil
        urgent.append(key)
    }

    /// For a payment that has entered the inbox. The next one in its lane can probably follow.
    mutating func recordNewRequest(of key: PaymentKey, at now: Moment) {
        guard histories[key]?.activeLane != nil, histories[key]?.allowance.take(for: .gone, at: now) == true,
            let lane = histories[key]?.activeLane.take()
        else { return }
        endPause(in: lane)
    }

    /// The same for one that the screening program has allowed.
    mutating func recordConsent(for key: PaymentKey) {
        guard histories[key]?.activeLane == .screening else { return }
        histories[key]?.activeLane = nil
        endPause(in: .screening)
    }

    /// For a payment that has stopped waiting.
    mutating func forget(_ key: PaymentKey) {
        retries[key] = nil
        guard let history = histories.removeValue(forKey: key) else { return }
        if let lane = history.activeLane { endPause(in: lane) }
        // It may have made room in the inbox.
        nextTurns[.roomInInbox] = nil
        inboxFullSince = nil
    }

    // MARK: Hints

    /// The requests to ask the gateway about now; nil if it is too early, or there are none.
    mutating func beginInboxCheck(at now: Moment) -> [String]? {
        guard inbox.isDue(at: now) else { return nil }
        let requests = retries.values.compactMap { $0.lane == .approvals ? $0.request : nil }
        guard !requests.isEmpty else { return nil }
        inbox.begin()
        return requests
    }

    /// - Parameter hints: nil if the gateway could not tell.
    mutating func endInboxCheck(with hints: [String: InboxHint]?, at now: Moment) {
        inbox.end(hasFailed: hints == nil, at: now)
        guard let hints, !hints.isEmpty else { return }
        for key in retries.keys.sorted() {
            guard let retry = retries[key], retry.lane == .approvals, let request = retry.request,
                let hint = hints[request], histories[key, default: History()].allowance.take(for: hint, at: now)
            else { continue }
            retries[key] = nil
            histories[key]?.hint = hint
            switch hint {
            case .approved where !retry.isBoundToSlot: enqueue(key, inList: retry.list)
            case .gone where !retry.isBoundToSlot: reopenings.append(key)
            case .approved, .gone, .rejected: urgent.append(key)
            }
        }
    }

    /// The hint that has woken a payment, for one try.
    mutating func takeHint(for key: PaymentKey) -> InboxHint? { histories[key]?.hint.take() }

    // MARK: Turns

    mutating func next(for room: Room, at now: Moment) -> PaymentKey? {
        guard now.hasReached(outageEnd) else { return nil }
        if !urgent.isEmpty { return urgent.removeFirst() }
        if !retries.isEmpty, now.hasReached(nextScan), let key = scan(hasRoom: room != .full, at: now) { return key }
        if let key = backlog.next(for: room) { return key }
        return room != .forAll || reopenings.isEmpty ? nil : reopenings.removeFirst()
    }

    /// Those that will probably go next.
    func upcoming(_ count: Int) -> [PaymentKey] {
        let keys = backlog.upcoming(count)
        return keys + reopenings.prefix(count - keys.count)
    }

    /// - Returns: the payment that has been due the longest, among the lanes whose turn it is.
    private mutating func scan(hasRoom: Bool, at now: Moment) -> PaymentKey? {
        let due = retries.filter { now.hasReached($0.value.due) }
        for key in due.filter({ $0.value.lane == nil }).keys.sorted() { enqueue(key, inList: due[key]?.list) }
        let isIdle = hasRoom && !hasBacklog
        let first = due.lazy.filter { [self] in hasTurn($0.value, isIdle: isIdle, at: now) }.min {
            ($0.value.due.milliseconds, $0.key) < ($1.value.due.milliseconds, $1.key)
        }
        guard let first, let lane = first.value.lane else {
            nextScan = now.adding(Self.scanInterval)
            return nil
        }
        retries[first.key] = nil
        histories[first.key, default: History()].activeLane = lane
        beginPause(in: lane, at: now)
        return first.key
    }

    private func hasTurn(_ retry: Retry, isIdle: Bool, at now: Moment) -> Bool {
        guard let lane = retry.lane, now.hasReached(nextTurns[lane] ?? now) else { return false }
        let yieldsToBacklog = lane == .roomInInbox || lane == .approvals && inbox.givesHints
        return isIdle || retry.isBoundToSlot || !yieldsToBacklog
    }

    private mutating func beginPause(in lane: Lane, at now: Moment) {
        let pause =
            switch lane {
            case .approvals: inbox.givesHints ? Self.paceWithHints : Self.firstPause
            case .roomInInbox: max(Self.firstPause, Self.backoff(since: inboxFullSince, at: now))
            case .fees: Self.paceOfQuotes
            case .screening, .other: Self.firstPause
            }
        nextTurns[lane] = now.adding(pause)
        // Otherwise, slow tries in two lanes would leave the backlog no turn.
        nextScan = now.adding(Self.scanInterval)
    }

    private mutating func endPause(in lane: Lane) {
        nextTurns[lane] = nil
        nextScan = Moment(milliseconds: 0)
    }

    mutating func bump(_ slots: [Slot]) { bumps += slots.filter { !bumps.contains($0) } }

    mutating func nextBump() -> Slot? { bumps.isEmpty ? nil : bumps.removeFirst() }

    /// True once a minute.
    mutating func isTimeToExpire(at now: Moment) -> Bool {
        guard now.hasReached(nextExpiry) else { return false }
        nextExpiry = now.adding(.seconds(60))
        return true
    }
}

extension Payment {
    /// Such a payment must not wait for room, because the unmined ones can be waiting for its slot.
    fileprivate var isBoundToSlot: Bool { permittedSlots != .any }
}

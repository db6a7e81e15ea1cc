// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
import TextFormats

/// What people are told about a request or a list, in the order of the notices.
enum ApprovalStep: Comparable, Hashable, Sendable {
    case waiting, rejected, approved, signed
}

/// One caller's list.
struct ListName: Hashable, Sendable {
    let caller: String
    let name: String
}

/// The steps that rows of lists have taken, and that people haven't been told of yet.
struct PendingLists: Sendable {
    /// No caller says how long its list is, so it counts as complete after this long without a new row.
    static let quiet = Duration.seconds(10)
    /// A list that never pauses is announced this often.
    static let longestDelay = Duration.seconds(900)

    enum Verdict {
        case send(WebhookEvent)
        case postpone
        case drop
    }

    /// One step of one list.
    struct News: Sendable {
        let list: ListName
        let step: ApprovalStep
        /// The rows that have taken it at this gateway.
        fileprivate var rows: Set<Payment>
        /// Milliseconds since 1970.
        fileprivate let since: Int64
        fileprivate let deadline: ContinuousClock.Instant
        fileprivate var quietAt: ContinuousClock.Instant

        /// - Parameter entries: all of the list.
        func decision(among entries: [InboxEntry], at now: Time) -> Verdict {
            let reached = entries.compactMap { entry in entry.time(of: step).map { (entry: entry, time: $0) } }
            let isUnfinished =
                switch step {
                case .waiting: reached.isEmpty && entries.contains { $0.state == .stale }
                case .signed: entries.contains { $0.state == .approved }
                case .approved, .rejected: false
                }
            if isUnfinished, now.instant < deadline { return .postpone }
            let last = reached.max { $0.time == $1.time ? $0.entry.precedes($1.entry) : $0.time < $1.time }
            guard let last else { return .drop }
            // A load balancer spreads the rows over a fleet. The gateway that got the last one speaks for all.
            let isLeftToPeer = last.time >= since && !rows.contains(last.entry.payment) && now.instant < deadline
            return isLeftToPeer ? .drop : .send(.list(list, step, rows: reached.map(\.entry), among: entries))
        }
    }

    /// Delays follow the monotonic clock, but entries have the wall clock's times.
    struct Time: Sendable {
        static var now: Time { Time(instant: .now, milliseconds: Moment.now.milliseconds) }

        let instant: ContinuousClock.Instant
        let milliseconds: Int64
    }

    private struct Key: Hashable {
        let list: ListName
        let step: ApprovalStep
    }

    private var pending: [Key: News] = [:]

    mutating func add(_ step: ApprovalStep, _ entry: InboxEntry, at now: Time) {
        guard let list = entry.listName else { return }
        let key = Key(list: list, step: step)
        var news =
            pending.removeValue(forKey: key)
            ?? News(
                list: list, step: step, rows: [], since: now.milliseconds, deadline: now.instant + Self.longestDelay,
                quietAt: now.instant)
        news.rows.insert(entry.payment)
        news.quietAt = now.instant + Self.quiet
        pending[key] = news
    }

    mutating func takeDue(at now: Time) -> [News] {
        let due = pending.filter { min($0.value.quietAt, $0.value.deadline) <= now.instant }
        for key in due.keys { pending[key] = nil }
        return due.values.sorted { $0.step < $1.step }
    }

    mutating func postpone(_ news: News, at now: Time) {
        let key = Key(list: news.list, step: news.step)
        var later = news
        later.rows.formUnion(pending[key]?.rows ?? [])
        later.quietAt = now.instant + Self.quiet
        pending[key] = later
    }
}

extension InboxEntry {
    var listName: ListName? { list.map { ListName(caller: text.caller, name: $0) } }

    /// When it took a step; nil if a notice of that step doesn't count it.
    fileprivate func time(of step: ApprovalStep) -> Int64? {
        switch (step, state) {
        case (.waiting, .waiting): askedAt
        case (.rejected, .rejected): rejection?.time
        case (.signed, .signed): signedAt
        case (.approved, .approved), (.approved, .signed):
            approvals.filter { !$0.isVoid }.map(\.time).sorted().dropFirst(text.needed - 1).first
        default: nil
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Decides when each call to one URL may start. It does no I/O, and its times count from any fixed moment.
///
/// Until the node refuses a call or someone states a limit, every call starts at once.
struct NodeQueue: Sendable {
    /// Whose call it is, in the order in which they go.
    enum Purpose: Comparable, Sendable {
        /// It's never repeated: a node can accept a transaction and still report a limit.
        case broadcast
        /// It's repeated if the node refuses it.
        case read
        /// The client gets the node's own response. Its refusal sets no limit, so a costly method can't stall payments.
        case client
        /// A read that no payment waits for.
        case background

        var isRead: Bool { self == .read || self == .background }
    }

    /// A call, from its first wait until its response.
    struct Ticket: Equatable, Sendable {
        fileprivate let number: Int
        fileprivate let method: String
        fileprivate let purpose: Purpose
    }

    /// What a call does next.
    enum Turn: Equatable {
        case start
        /// Other calls are ahead. Ask again at this time.
        case spaced(until: Duration)
        /// The node is refusing calls.
        case paused(until: Duration)
    }

    private var pace: Pace
    /// For the methods that have a limit of their own.
    private var methods: [String: Pace] = [:]
    /// By purpose, and then the oldest first.
    private var waiting: [Ticket] = []
    private var lastNumber = 0
    /// The calls of the last seconds that the node hasn't refused.
    private var recent: [(ticket: Ticket, start: Duration)] = []

    /// - Parameter rate: the calls in a second, if the operator has stated them.
    init(rate: Double? = nil) { pace = Pace(statedRate: rate) }

    /// The limit that the operator or the node has stated.
    var statedRate: Double? { pace.statedRate }

    mutating func ticket(for method: String, as purpose: Purpose) -> Ticket {
        lastNumber += 1
        return Ticket(number: lastNumber, method: method, purpose: purpose)
    }

    /// A call that doesn't start keeps its place, until it asks again or leaves. A repeated call gets its place back.
    mutating func turn(of ticket: Ticket, at now: Duration) -> Turn {
        if !waiting.contains(ticket) {
            let place = waiting.firstIndex {
                ($0.purpose, $0.number) > (ticket.purpose, ticket.number)
            }
            waiting.insert(ticket, at: place ?? waiting.count)
        }
        let own = methods[ticket.method] ?? pace
        let pauseEnd = max(pace.pauseEnd, own.pauseEnd)
        guard now >= pauseEnd else { return .paused(until: pauseEnd) }
        // A call that waits for its own method holds up no other.
        let ahead = waiting.prefix { $0 != ticket }.count { methods[$0.method]?.permitsCall(at: now) ?? true }
        let start = max(max(pace.nextStart, now) + pace.interval(at: now) * ahead, own.nextStart)
        guard now >= start else { return .spaced(until: start) }
        leave(ticket)
        pace.recordStart(at: now)
        methods[ticket.method]?.recordStart(at: now)
        if let oldest = recent.first, now - oldest.start > Pace.longestWindow * 2 {
            recent.removeAll { now - $0.start > Pace.longestWindow }
        }
        recent.append((ticket, now))
        return .start
    }

    mutating func leave(_ ticket: Ticket) { waiting.removeAll { $0 == ticket } }

    /// Records the response to a call that began at `start`.
    mutating func record(_ limit: RateLimit?, for ticket: Ticket, startedAt start: Duration, at now: Duration) {
        guard let limit else {
            pace.recordAcceptance(ofCallAt: start)
            methods[ticket.method]?.recordAcceptance(ofCallAt: start)
            return
        }
        recent.removeAll { $0.ticket == ticket }
        let counted = recent.filter { $0.start <= start && (!limit.isForMethod || $0.ticket.method == ticket.method) }
        let ages = counted.map { start - $0.start }
        if limit.isForMethod {
            methods[ticket.method, default: Pace()].record(limit, ofCallAt: start, after: ages, at: now)
        } else {
            pace.record(limit, ofCallAt: start, after: ages, at: now)
        }
    }
}

/// The spacing of calls under one limit.
private struct Pace {
    /// Solana's public nodes count calls over ten seconds.
    static let longestWindow = Duration.seconds(10)
    /// Calls don't arrive as evenly as they leave.
    private static let margin = 0.9
    private static let pauses = Duration.milliseconds(250)...Duration.seconds(60)
    /// A single refusal can be another client's fault. A second one so soon shows a limit.
    private static let timeToConfirm = Duration.seconds(2)

    private(set) var statedRate: Double?
    private(set) var nextStart = Duration.zero
    private(set) var pauseEnd = Duration.zero
    /// The rate doubles after `recovery`, and then grows quickly, so a limit that has gone is forgotten.
    private var learned: (rate: Double, since: Duration, recovery: Duration)?
    /// With the rate of the calls before it.
    private var lastRefusal: (time: Duration, rate: Double)?
    private var refusingSince: Duration?

    init(statedRate: Double? = nil) { self.statedRate = statedRate }

    func permitsCall(at now: Duration) -> Bool { now >= max(pauseEnd, nextStart) }

    func interval(at now: Duration) -> Duration {
        var rate = statedRate ?? .infinity
        if let learned {
            let progress = max(0, (now - learned.since) / learned.recovery)
            rate = min(rate, learned.rate * (1 + progress * progress * progress))
        }
        return rate > 1000 ? .zero : .seconds(1 / (rate * Self.margin))
    }

    mutating func recordStart(at now: Duration) { nextStart = now + interval(at: now) }

    mutating func recordAcceptance(ofCallAt start: Duration) {
        if let lastRefusal, start >= lastRefusal.time { refusingSince = nil }
    }

    /// - Parameter ages: how long before this call the accepted ones began.
    mutating func record(_ limit: RateLimit, ofCallAt start: Duration, after ages: [Duration], at now: Duration) {
        let backoff = min(max((now - (refusingSince ?? now)) / 2, Self.pauses.lowerBound), Self.pauses.upperBound)
        let pause = limit.pause ?? backoff
        pauseEnd = max(pauseEnd, now + pause)
        // A call that was already under way tells nothing new.
        if let lastRefusal, start < lastRefusal.time { return }
        let window = min(max(pause, .seconds(1)), Self.longestWindow)
        var rate = Double(max(2, ages.count { $0 < window })) / (window / .seconds(1))
        let earlier = lastRefusal.flatMap { now - $0.time < Self.timeToConfirm || refusingSince != nil ? $0 : nil }
        if let earlier { rate = max(rate, refusingSince == nil ? earlier.rate * Self.margin : earlier.rate) }
        // A pause that hits an idle signer says little about the limit.
        let isKnownToBeLow =
            interval(at: start) > .milliseconds(300) && lastRefusal.map { now - $0.time < .seconds(60) } == true
        if !limit.isForMethod, !isKnownToBeLow { rate = max(rate, 3) }
        if let stated = limit.rate.map(Double.init), stated < statedRate ?? .infinity {
            statedRate = stated
        } else if limit.pause != nil || earlier != nil {
            // The longer a refusal stops all calls, the later a higher rate is worth trying.
            learned = (rate, pauseEnd, max(.seconds(20), min(pause, Self.longestWindow) * 10))
        }
        lastRefusal = (now, rate)
        refusingSince = refusingSince ?? now
    }
}

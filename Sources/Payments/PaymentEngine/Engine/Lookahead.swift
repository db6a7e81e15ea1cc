// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import SignerAPI
import TextFormats

// Fetches the quotes of the payments that come next, while the active one is signed. Such a quote only saves time. It
// counts once a job takes it, and a job that it would refuse fetches its own.

/// The quotes that no job has taken yet, by the IDs of their payments.
struct Lookahead<Family: ChainFamily>: Sendable {
    /// What a quote is for. The shell checks these terms against the chain and the rules while it fetches one.
    struct Subject: Equatable, Sendable {
        private let effect: [UInt8]
        private let amount: String?
        private let wasAccepted: Bool

        init(_ order: Order<Family>, wasAccepted: Bool) {
            effect = order.effect
            amount = order.summary.amount
            self.wasAccepted = wasAccepted
        }
    }

    struct EarlyQuote: Sendable {
        /// No job has it.
        let number: Int
        let subject: Subject
        var received: (quote: Family.Quote, time: Moment)?
    }

    private static var lifetime: Duration { .seconds(5) }

    /// For how many payments to fetch them. It grows while payments move on, so that an outage costs no calls.
    private(set) var depth = 0
    private var lastProgress = Moment(milliseconds: 0)
    private var quotes: [String: EarlyQuote] = [:]

    func hasQuote(for id: String) -> Bool { quotes[id] != nil }

    mutating func add(_ quote: EarlyQuote, for id: String) { quotes[id] = quote }

    /// A failure is left for the payment's job to meet.
    mutating func receive(_ result: Result<Family.Quote, SignerError>, number: Int, at now: Moment) {
        guard let id = quotes.first(where: { $0.value.number == number })?.key else { return }
        switch result {
        case .success(let quote): quotes[id]?.received = (quote, now)
        case .failure:
            quotes[id] = nil
            depth = 0
        }
    }

    /// nil unless it has a recent one for this subject, or has requested one. Afterwards, it has none for the ID.
    mutating func take(for id: String, _ subject: Subject, at now: Moment) -> EarlyQuote? {
        guard let quote = quotes.removeValue(forKey: id), quote.subject == subject else { return nil }
        return Self.isOld(quote, at: now) ? nil : quote
    }

    mutating func forgetQuote(for id: String) { quotes[id] = nil }

    mutating func forgetOldQuotes(at now: Moment) { quotes = quotes.filter { !Self.isOld($0.value, at: now) } }

    /// For a payment that has been signed or refused, or has gone to approvers.
    mutating func recordProgress(at now: Moment) {
        let interval = max(now.time(since: lastProgress), .milliseconds(1))
        lastProgress = now
        // At this pace, any more would be too old when their turn comes.
        let usable = max(Int(Self.lifetime / interval) - 1, 0)
        depth = min(depth + 1, usable, EngineSettings.mostOverlapping)
    }

    /// For any other end of a job. Whatever has stopped it, such as a freeze, may outdate the quotes.
    mutating func recordSetback() {
        depth = 0
        quotes = [:]
    }

    private static func isOld(_ quote: EarlyQuote, at now: Moment) -> Bool {
        guard let received = quote.received else { return false }
        return now.hasReached(received.time.adding(lifetime))
    }
}

extension Engine {
    /// Call it once the active job has its own quote, so that the others can share what that has read.
    ///
    /// - Parameter following: the rows that its client sends next.
    mutating func fetchQuotesAhead(of active: ClassifiedOrder<Family>, following: [Order<Family>]) {
        let count = min(lookahead.depth, settings.mostUnminedForLists - book.unmined.count - 1)
        guard count > 0 else { return }
        lookahead.forgetOldQuotes(at: now)
        for order in upcomingOrders(count, following: following) {
            guard let id = order.terms.id, id != active.terms.id, !lookahead.hasQuote(for: id),
                order.variant.signerContinues
            else { continue }
            let earlier = book.payment(withID: id)
            guard earlier?.permittedSlots ?? .any == .any else { continue }
            let wasAccepted = order.variant.isOwnRetry && earlier?.isOnlyAccepted == true
            let request = family.quoteRequest(for: .pay(order.terms, earlier: earlier, age: .zero), in: book, at: now)
            let (number, subject) = (newJobNumber(), Lookahead<Family>.Subject(order.terms, wasAccepted: wasAccepted))
            lookahead.add(Lookahead<Family>.EarlyQuote(number: number, subject: subject), for: id)
            perform(.quote(job: number, request, order: order.terms, wasAccepted: wasAccepted))
        }
    }

    private func upcomingOrders(_ count: Int, following: [Order<Family>]) -> [ClassifiedOrder<Family>] {
        var orders: [ClassifiedOrder<Family>] = []
        let queued = jobs.dropFirst().prefix(count)
        for job in queued where !job.hasAskedNode {
            if let order = job.order { orders.append(order) }
        }
        let announced = following.prefix(count - queued.count)
        for order in announced { orders.append(ClassifiedOrder(fromClient: order, settings)) }
        for key in schedule.upcoming(count - queued.count - announced.count) {
            if let order = ownRetry(of: key) { orders.append(order) }
        }
        return orders
    }
}

extension Payment {
    /// Whether nothing but its acceptance has fixed its terms, under rules that may have changed since.
    var isOnlyAccepted: Bool { attempts.isEmpty && !isKnownToApprovers }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import NodeAccess
@testable import NodeCache

@Suite("the queue and the view of a node")
struct NodeQueueTests {
    private static let now = Moment(milliseconds: 1_800_000_000_000)

    private static func limit(_ status: Int, _ body: String, retryAfter: String? = nil) -> RateLimit? {
        RateLimit(status: status, retryAfter: retryAfter, body: Array(body.utf8), at: now)
    }

    @Test("a limit is recognized by its status or its words, with its pause")
    func limits() {
        #expect(Self.limit(429, "", retryAfter: "7")?.pause == .seconds(7))
        #expect(Self.limit(503, "", retryAfter: "Fri, 15 Jan 2027 08:00:09 GMT")?.pause == .seconds(9))
        #expect(Self.limit(429, "", retryAfter: "99999999999")?.pause == .seconds(3600))
        #expect(
            Self.limit(200, #"{"Error":"class java.lang.IllegalAccessException : lack of computing resources"}"#) != nil
        )
    }

    @Test(
        "a missing block, a revert, a bad key and a result are no limit",
        arguments: [
            (200, #"{"error":{"code":-32007,"message":"Slot 5 was skipped"}}"#),
            (200, #"{"error":{"code":3,"message":"execution reverted: rate limit"}}"#),
            (403, #"{"Error":"ApiKey not exists"}"#), (200, #"{"result":"too many requests"}"#),
        ])
    func otherResponses(status: Int, body: String) { #expect(Self.limit(status, body) == nil) }

    @Test("without a limit, every call starts at once, also after a single refusal")
    func unlimited() {
        var queue = NodeQueue()
        queue.record(RateLimit(), for: queue.ticket(for: "read", as: .read), startedAt: .zero, at: .zero)
        let turns = (0..<1000).map { _ in queue.turn(of: queue.ticket(for: "read", as: .read), at: .seconds(1))
        }
        #expect(turns.allSatisfy { $0 == .start })
    }

    @Test("after a pause, a broadcast goes before the reads that came first")
    func order() {
        var queue = NodeQueue(rate: 10)
        let (read, broadcast) = (
            queue.ticket(for: "read", as: .read), queue.ticket(for: "send", as: .broadcast)
        )
        queue.record(RateLimit(pause: .seconds(5)), for: read, startedAt: .zero, at: .zero)
        let during = [read, broadcast].map { queue.turn(of: $0, at: .seconds(1)) }
        #expect(during.allSatisfy { $0 == .paused(until: .seconds(5)) })
        let after = [read, broadcast].map { queue.turn(of: $0, at: .seconds(5)) == .start }
        #expect(after == [false, true])
    }

    @Test("a payment's read goes before the background reads that came first")
    func background() {
        var queue = NodeQueue(rate: 10)
        let tickets = [queue.ticket(for: "scan", as: .background), queue.ticket(for: "quote", as: .read)]
        queue.record(RateLimit(pause: .seconds(5)), for: tickets[0], startedAt: .zero, at: .zero)
        for ticket in tickets { _ = queue.turn(of: ticket, at: .seconds(1)) }
        #expect(tickets.map { queue.turn(of: $0, at: .seconds(5)) == .start } == [false, true])
    }

    @Test("the limit of one method holds up no other")
    func method() {
        var queue = NodeQueue(rate: 10)
        let (block, status) = (
            queue.ticket(for: "block", as: .read), queue.ticket(for: "status", as: .read)
        )
        queue.record(RateLimit(pause: .seconds(10), isForMethod: true), for: block, startedAt: .zero, at: .zero)
        let turns = [block, status].map { queue.turn(of: $0, at: .seconds(1)) }
        #expect(turns == [.paused(until: .seconds(10)), .start])
    }

    @Test("it learns each plan's limit, and uses two thirds of it with few refusals", arguments: SimulatedPlan.all)
    func learning(plan: SimulatedPlan) {
        var (gate, served, now) = (SimulatedGate(plan), 0, Int64(0))
        while now < 600_000 {
            if gate.call(plan.method ?? "read", at: now) { served += 1 } else { now += 500 }
            now = max(now, gate.time)
        }
        #expect(3 * served >= 2 * plan.calls * Int(600_000 / plan.window))
        #expect((1...served / 20).contains(gate.plan.refusedCount))
    }

    @Test("a view gives no entry that is too old, or from before the clock was set back")
    func ages() {
        var view = NodeView()
        view.record(7, as: .head, at: Self.now)
        let found: [Int?] = [-1, 4, 5].map {
            view.value(of: .head, youngerThan: .seconds(5), at: Self.now.adding(.seconds($0)))
        }
        #expect(found == [nil, 7, nil])
    }
}

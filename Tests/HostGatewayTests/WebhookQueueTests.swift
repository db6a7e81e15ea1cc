// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import HostGateway

@Suite("the queue of a webhook")
struct WebhookQueueTests {
    private let now = ContinuousClock.now

    private func event(_ type: String, named name: String, isRow: Bool = false) -> WebhookEvent {
        var event = WebhookEvent(type, lines: [], data: [:])
        event.identifier = name
        event.isAboutRowOfList = isRow
        return event
    }

    private func deliverAll(in queue: inout WebhookQueue) -> [String] {
        var names: [String] = []
        while let next = queue.next(at: now) {
            names.append(next.identifier)
            queue.recordAttempt(of: next.identifier, isDelivered: true, at: now)
        }
        return names
    }

    @Test("the rows of a long list push out no other event, and go last")
    func longList() {
        var queue = WebhookQueue()
        queue.add(event("approval.waiting", named: "refund"), at: now)
        for row in 1...700 { queue.add(event("approval.waiting", named: "row \(row)", isRow: true), at: now) }
        queue.add(event("list.waiting", named: "list"), at: now)
        #expect(deliverAll(in: &queue) == ["list", "refund"] + (447...700).map { "row \($0)" })
        #expect(queue.lostCount == 446)
    }

    @Test("a flood of requests delays no freeze and no warning")
    func flood() {
        var queue = WebhookQueue()
        for number in 1...300 { queue.add(event("approval.waiting", named: "\(number)"), at: now) }
        for type in ["signer.problem", "enclave.frozen", "disk.low"] { queue.add(event(type, named: type), at: now) }
        #expect(deliverAll(in: &queue).prefix(4) == ["enclave.frozen", "disk.low", "signer.problem", "48"])
    }

    @Test("an event that fails holds up no other, and is given up after its last attempt")
    func failure() {
        var queue = WebhookQueue()
        queue.add(event("enclave.frozen", named: "freeze"), at: now)
        queue.add(event("approval.waiting", named: "request"), at: now)
        queue.recordAttempt(of: "freeze", isDelivered: false, at: now)
        #expect(deliverAll(in: &queue) == ["request"])
        #expect(queue.next(at: now + .seconds(1))?.identifier == "freeze")
        for _ in 1..<WebhookQueue.mostAttempts { queue.recordAttempt(of: "freeze", isDelivered: false, at: now) }
        #expect(!queue.contains("freeze") && queue.lostCount == 1)
    }
}

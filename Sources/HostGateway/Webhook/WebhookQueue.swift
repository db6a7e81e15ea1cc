// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The events that wait for delivery. It decides which one goes next, and which one is dropped when it's full.
struct WebhookQueue: Sendable {
    /// A caller can cause any number of the lower ones, so they must not delay or push out the higher ones.
    enum Priority: Comparable, Sendable {
        case rowOfList, request, list, signer, instance

        init(of event: WebhookEvent) {
            self =
                switch event.type.prefix(while: { $0 != "." }) {
                case "approval": event.isAboutRowOfList ? .rowOfList : .request
                case "list": .list
                case "signer": .signer
                default: .instance
                }
        }
    }

    private struct Entry {
        let event: WebhookEvent
        let priority: Priority
        var attempts = 0
        var due: ContinuousClock.Instant
    }

    static let capacity = 256
    /// The pauses double from a second to an hour, so the attempts span about three days.
    static let mostAttempts = 85
    static let longestPause = 3600

    /// The oldest first.
    private var entries: [Entry] = []
    /// How many events were dropped without being delivered.
    private(set) var lostCount = 0

    var count: Int { entries.count }

    func contains(_ identifier: String) -> Bool { entries.contains { $0.event.identifier == identifier } }

    /// If the queue is full, the oldest event of the lowest priority is dropped.
    mutating func add(_ event: WebhookEvent, at now: ContinuousClock.Instant) {
        entries.append(Entry(event: event, priority: Priority(of: event), due: now))
        guard entries.count > Self.capacity, let lowest = entries.map(\.priority).min(),
            let place = entries.firstIndex(where: { $0.priority == lowest })
        else { return }
        entries.remove(at: place)
        lostCount += 1
    }

    /// The oldest event of the highest priority that is due.
    func next(at now: ContinuousClock.Instant) -> WebhookEvent? {
        let due = entries.filter { $0.due <= now }
        let highest = due.map(\.priority).max()
        return due.first { $0.priority == highest }?.event
    }

    mutating func recordAttempt(of identifier: String, isDelivered: Bool, at now: ContinuousClock.Instant) {
        guard let place = entries.firstIndex(where: { $0.event.identifier == identifier }) else { return }
        let attempts = entries[place].attempts + 1
        guard !isDelivered, attempts < Self.mostAttempts else {
            if !isDelivered { lostCount += 1 }
            entries.remove(at: place)
            return
        }
        entries[place].attempts = attempts
        entries[place].due = now + .seconds(min(1 << min(attempts - 1, 12), Self.longestPause))
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI

/// The lists that people were told are signed, until their signers report that they are paid.
struct SignedLists: Sendable {
    /// In milliseconds, like all times here. The inbox keeps a request for as long.
    private static let lifetime: Int64 = 3 * 86_400_000
    private static let pauses: ClosedRange<Int64> = 1000...600_000

    private struct Wait: Sendable {
        let signedAt: Int64
        var nextLook: Int64
    }

    private var waits: [ListName: Wait] = [:]

    /// - Parameter time: of its last signature.
    mutating func add(_ list: ListName, signedAt time: Int64) { waits[list] = Wait(signedAt: time, nextLook: time) }

    func isDue(at now: Int64) -> Bool { waits.values.contains { $0.nextLook <= now } }

    /// The events of those that are paid. The others are looked at less and less often, because that asks the peers.
    ///
    /// - Parameter reports: newest first.
    mutating func takePaid(in reports: [KeptReport], at now: Int64) -> [WebhookEvent] {
        var events: [WebhookEvent] = []
        for (list, wait) in waits {
            // An older report may be about the list before it gained these rows.
            let current = reports.filter { $0.caller == list.caller && $0.time >= wait.signedAt }
            let age = now - wait.signedAt
            if let reported = current.lazy.compactMap({ $0.list(named: list.name) }).first, reported.isPaid {
                events.append(.paid(list, as: reported))
                waits[list] = nil
            } else if age > Self.lifetime {
                waits[list] = nil
            } else {
                waits[list]?.nextLook = now + min(max(age / 10, Self.pauses.lowerBound), Self.pauses.upperBound)
            }
        }
        return events
    }
}

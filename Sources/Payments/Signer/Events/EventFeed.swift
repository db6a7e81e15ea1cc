// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import LocalServer
import PaymentJournal
import SignerAPI

/// The query of `GET events`.
struct EventSelection: Sendable {
    static let limits: ClosedRange<Int64> = 1...1000
    static let waits: ClosedRange<Int64> = 0...60

    /// nil to begin with the first event.
    let cursor: String?
    let limit: Int64
    let wait: Duration

    init(query: Substring) throws(RequestError) {
        let given = try Query(query, names: ["after", "limit", "wait"])
        cursor = given["after"].flatMap { $0.isEmpty ? nil : $0 }
        limit = try given.number("limit", in: Self.limits) ?? 100
        wait = .seconds(try given.number("wait", in: Self.waits) ?? 0)
    }
}

/// Answers `GET events`.
struct EventFeed: Sendable {
    /// Other signers can write the same journal, so only reading it shows their events.
    static let pollInterval = Duration.milliseconds(200)

    let journal: Journal
    let waiter: ApprovalWaiter

    func answer(_ selection: EventSelection, for client: SignerRequest.Client) async throws -> WrittenJSON {
        let end = ContinuousClock.now + selection.wait
        let last = try await journal.read { records in try selection.cursor.map(records.number(ofEvent:)) ?? 0 }
        var events: [PaymentEvent]
        repeat {
            events = try await journal.read { try $0.events(after: last, limit: selection.limit) }
            guard events.isEmpty, .now < end else { break }
        } while await waiter.pause(until: min(end, .now + Self.pollInterval), for: client)
        return .object([
            ("events", .list(events.map(\.json))),
            ("cursor", (events.last?.id ?? selection.cursor).map(WrittenJSON.text)),
        ])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import LocalServer
import PaymentJournal
import SignerAPI
import Timing

/// Answers `GET events`.
struct EventFeed: Sendable {
    /// A standby, or a signer that shares a file, sees new events only by reading the journal.
    private static let pollInterval = Duration.milliseconds(200)

    let journal: Journal
    let waiter: ApprovalWaiter

    func answer(_ selection: EventSelection, for client: SignerRequest.Client) async throws -> ListedEvents {
        let clock = waiter.clock
        let end = clock.instant + selection.wait
        let last = try await journal.read { records in try selection.cursor.map(records.number(ofEvent:)) ?? 0 }
        var (events, mark) = ([PaymentEvent](), JournalMark?.none)
        repeat {
            if journal.mayHaveChanged(since: mark) {
                mark = journal.mark
                events = try await journal.read { try $0.events(after: last, limit: selection.limit) }
            }
            guard events.isEmpty, clock.instant < end else { break }
        } while await waiter.pause(until: min(end, clock.instant + Self.pollInterval), for: client)
        return ListedEvents {
            $0.events = events.map(\.reported)
            $0.cursor = events.last?.id ?? selection.cursor
        }
    }
}

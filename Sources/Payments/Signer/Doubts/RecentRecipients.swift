// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import PaymentJournal
import Synchronization
import Timing

/// Keeps the journal's last recipients in memory, so that an ordinary payment needs no query for them.
final class RecentRecipients: Sendable {
    private struct Reading {
        let term: Term?
        let importCount: Int
        let time: Instant
        /// The number of the last payment that it has found.
        let number: Int64
    }

    private struct State {
        var window = RecipientWindow()
        var importCount = 0
        var last: Reading?
        /// Only those that have matched another address.
        var mined: Set<String> = []
    }

    /// For a journal that other processes can write too.
    private static let longestReuse = Duration.seconds(1)

    private let journal: Journal
    private let clock: any SignerClock
    private let state = Mutex(State())

    init(in journal: Journal, clock: any SignerClock) {
        self.journal = journal
        self.clock = clock
    }

    /// For each payment that this signer accepts.
    func add(_ address: String) { state.withLock { $0.window.add(address) } }

    /// For payments that have reached the journal in another way.
    func recordImport() { state.withLock { $0.importCount += 1 } }

    /// Call ``catchUp()`` first.
    func addresses(with ends: AddressEnds) -> [String] { state.withLock { $0.window.addresses(with: ends) } }

    /// Reads what others may have added to the journal.
    func catchUp() async throws {
        let (term, time) = (journal.term, clock.instant)
        let (known, importCount) = state.withLock { ($0.last, $0.importCount) }
        // In another term, the journal may have gone back, and given its numbers to other payments.
        let last = known?.term == term ? known : nil
        if let last, last.importCount == importCount, journal.mark != nil || time < last.time + Self.longestReuse {
            return
        }
        let start = last?.number ?? 0
        let found = try await journal.read { try $0.recipients(after: start, limit: RecipientWindow.size) }
        state.withLock { state in
            for recipient in found.reversed() { state.window.add(recipient.address) }
            state.last = Reading(term: term, importCount: importCount, time: time, number: found.first?.number ?? start)
        }
    }

    /// Whether it's known without a query that the address was paid.
    func isMined(_ address: String) -> Bool { state.withLock { $0.mined.contains(address) } }

    func standings(of addresses: Set<String>) async throws -> [String: RecipientStanding] {
        guard !addresses.isEmpty else { return [:] }
        let found = try await journal.read { try $0.standings(ofRecipients: Array(addresses)) }
        state.withLock { $0.mined.formUnion(found.filter(\.value.isMined).keys) }
        return found
    }
}

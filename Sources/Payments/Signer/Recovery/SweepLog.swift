// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import GatewayAccess
import Intent
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats
import Timing

/// The one reading of the audit log that all deposit addresses share, from one ``Bookmark``.
///
/// A journal that has watched stores each sweep that it lacks, until ``PayingChain/settledRecord(of:from:)`` imports
/// it, and what may become an `OtherTransaction`. Any other journal only learns which seed types someone
/// watches. It doesn't use the ``LogFollower``, because payments would have to wait for its first reading.
actor SweepLog {
    private struct Reading {
        let term: Term
        let isWatching: Bool
        let began: Instant
        let result: Result<Bookmark, SignerError>
    }

    /// Of the knowledge that no one else watches, so that the signatures of a job share their readings.
    private static let lifetimeOfReading = Duration.seconds(5)

    private let journal: Journal
    private let readings: LogReadings
    /// nil if nothing is verified, or the journal takes no IDs.
    private let log: PaymentLog?
    private var last: Reading?
    /// Of the last reading for watched addresses that has succeeded.
    private var readTerm: Term?
    /// The wallets that a job of this process has been told to sweep, even if a signer watches them.
    private var overridden: Set<WalletOrigin> = []
    private var isReading = false
    private var waiters: [CheckedContinuation<Void, Never>] = []

    init(journal: Journal, readings: LogReadings, client: WalletClient, options: SendingOptions) {
        self.journal = journal
        self.readings = readings
        log = PaymentLog(for: journal, client: client, options: options, clock: readings.clock)
    }

    private var now: Instant { readings.clock.instant }

    // MARK: Other watchers

    /// Whether the log shows a sweep of credited deposits. It throws only if this journal has never read the log.
    func showsWatcher(ofType type: String) async throws -> Bool {
        try await read(after: now, isWatching: false).watchedWords.contains(SweepNote.word(ofType: type))
    }

    /// For a job with `uncredited`.
    func overrideWatchers(of wallets: [WalletOrigin]) { overridden.formUnion(wallets) }

    /// Whether a move that this journal has accepted must stay unsigned, because another has watched since.
    func forbidsMove(from wallet: WalletOrigin) async throws -> Bool {
        guard !overridden.contains(wallet) else { return false }
        let bookmark = try await read(after: now - Self.lifetimeOfReading, isWatching: false)
        return bookmark.watchedWords.contains(SweepNote.word(ofType: wallet.type))
    }

    // MARK: Readings for watched addresses

    /// Afterwards, the journal has each sweep that was signed before that time.
    func read(after time: Instant) async throws { _ = try await read(after: time, isWatching: true) }

    /// Reads only if the last reading of this term has failed, or there was none. The gateway's fence covers the rest.
    func requireReading() async throws {
        if let last, last.term == journal.term, last.isWatching, case .success = last.result { return }
        try await read(after: now)
    }

    /// Whether a reading has succeeded since the signer's start or takeover.
    var hasRead: Bool { readTerm != nil && readTerm == journal.term }

    /// For the engine of a watched address.
    func report(_ demand: LogDemand) async -> LogReport {
        do {
            if demand == .fresh { try await read(after: now) } else { try await requireReading() }
            return LogReport()
        } catch {
            return LogReport(failure: SignerError(error).sentence)
        }
    }

    private func read(after time: Instant, isWatching: Bool) async throws -> Bookmark {
        while isReading { await withCheckedContinuation { waiters.append($0) } }
        let term = try journal.requireTerm()
        if let last, last.term == term, last.isWatching == isWatching, last.began > time {
            return try last.result.get()
        }
        isReading = true
        let began = now
        let result: Result<Bookmark, SignerError>
        do {
            result = .success(try await readOn(isWatching: isWatching, in: term))
            if isWatching { readTerm = term }
        } catch {
            result = .failure(SignerError(error))
        }
        last = Reading(term: term, isWatching: isWatching, began: began, result: result)
        isReading = false
        for waiter in exchange(&waiters, with: []) { waiter.resume() }
        return try result.get()
    }

    private func readOn(isWatching: Bool, in term: Term) async throws -> Bookmark {
        // A journal that begins to watch must read the earlier sweeps too.
        let key = Bookmark.key(caller: isWatching ? "\nsweeps" : "\nwatchers", accounts: [])
        let stored = try await journal.read { try $0.bookmark(numbered: key) } ?? Bookmark()
        guard let log else { return stored }
        let reading = try await log.read(after: stored.position, of: [], caller: nil, addingSweeps: isWatching) {
            [journal] page in
            guard !page.signatures.isEmpty || !page.otherSignatures.isEmpty else { return }
            try await journal.write(in: term) { records in
                let sweeps = try records.unknown(in: LogExtract(signatures: page.signatures)).signatures
                try records.add(loggedSweeps: sweeps)
                let foreign = Set(sweeps.map(\.transaction))
                let others = page.otherSignatures.filter {
                    $0.kind != .sweep || foreign.contains($0.signature.transaction)
                }
                try records.add(otherTransactions: others)
            }
        }
        if let failure = reading.failure, isWatching || stored.position == nil {
            throw SignerError.unreadableLog(failure)
        }
        // People are asked about a missing part only once, for the signer's own addresses.
        if isWatching, !reading.isComplete || reading.archived != nil,
            let obstacle = await readings.firstReport(in: term).obstacle(isRestored: false)
        {
            throw obstacle
        }
        var next = stored
        next.watchedWords.formUnion(reading.watchedWords)
        if reading.isWhole { next.position = reading.position }
        if next != stored { try await journal.write(in: term) { [next] in try $0.save(next, numbered: key) } }
        return next
    }
}

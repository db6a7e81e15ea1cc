// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Logging
import PaymentJournal
import Session
import SignerAPI
import TextFormats

/// Compares the journal with the audit log as both grow, and moves the ``Bookmark``. It also releases the journal for
/// each new term, after whatever comparison that term requires.
actor LogFollower {
    /// Beyond this, the bookmark stays until a recovery has imported the entries.
    private static let mostUnmatched = 1000
    private static let tick = Duration.milliseconds(100)
    private static let busyPause = Duration.seconds(5)
    private static let idlePause = Duration.seconds(120)
    private static let pauseWhenOverfull = Duration.seconds(86_400)

    /// nil inside a command, which leaves recoveries to a person.
    private let catchUp: CatchUp?
    /// Why a failover would need a person; nil if the log is complete and readable.
    private(set) var trouble: String?
    private let payments: Payments
    private let log: PaymentLog
    private var releasedTerm: Term?
    /// In which it has compared a journal that was sending. That journal has lost nothing since.
    private var comparedTerm: Term?
    private var isOverfull = false

    init(_ payments: Payments, log: PaymentLog, options: SendingOptions) {
        self.payments = payments
        self.log = log
        catchUp = options.followsLog ? CatchUp(payments, log: log, isFenced: options.isDatabaseFenced) : nil
    }

    /// Tries to release the journal for its present term.
    func prepare() async {
        let journal = payments.journal
        guard let term = journal.term, term != releasedTerm else { return }
        do {
            if journal.continuity == .unverified { try await compare(in: term, mustMatch: true) }
            try await catchUp?.begin()
            journal.release(term)
            releasedTerm = term
        } catch {
            let obstacle = SignerError(error).sentence
            journal.record(obstacleToRelease: obstacle)
            record(obstacle)
        }
    }

    /// Runs until its task is cancelled.
    func run() async throws {
        while true {
            await prepare()
            guard let term = payments.journal.term, term == releasedTerm else {
                try await Task.sleep(for: payments.journal.term == nil ? Self.tick : .seconds(2))
                continue
            }
            try await withThrowingDiscardingTaskGroup { group in
                if let catchUp {
                    group.addTask { await catchUp.run(in: term) }
                    group.addTask { try? await self.follow(in: term) }
                }
                defer { group.cancelAll() }
                while payments.journal.term == term { try await Task.sleep(for: Self.tick) }
            }
        }
    }

    /// Answers an operator's confirmation after a failover, which never skips the audit log.
    ///
    /// - Returns: the addresses that have resumed.
    func confirm(lacking: LackingTransactions?, accepting accepted: String?, in term: Term) async throws -> [Address] {
        let resumed = try await catchUp?.confirm(lacking: lacking, accepting: accepted) ?? []
        for chain in payments.chains where try await !chain.payersStoppedByFailover().isEmpty {
            throw SignerError(
                .needsConfirmation,
                "The database was restored or has failed over, and the audit log must be read first.",
                hint: "run renclave payments recover")
        }
        // This moves the bookmark beyond the gaps that the operator has seen.
        if !resumed.isEmpty { try? await compare(in: term, mustMatch: false) }
        return resumed
    }

    private func follow(in term: Term) async throws {
        var (due, seen) = (ContinuousClock.now, Int64?.none)
        while true {
            try await Task.sleep(for: Self.busyPause)
            let newest = try? await payments.journal.read { try $0.lastEvent() }
            guard .now >= due || !isOverfull && (newest != seen || trouble != nil) else { continue }
            seen = newest
            let start = ContinuousClock.now
            do {
                try await compare(in: term, mustMatch: false)
            } catch {
                try Task.checkCancellation()
                record(SignerError(error).sentence)
            }
            due = .now + (isOverfull ? Self.pauseWhenOverfull : Self.idlePause)
            // During an outage, each reading starts at the same place, and takes longer than the last.
            if trouble != nil { try await Task.sleep(for: start.duration(to: .now) * 10) }
        }
    }

    /// - Parameter mustMatch: whether an unknown ID counts as a failover, and a missing log as an error. No engine may
    ///   have been loaded yet.
    private func compare(in term: Term, mustMatch: Bool) async throws {
        let (journal, key) = (payments.journal, try await payments.bookmarkKey())
        let (old, rows) = try await journal.read { (try $0.bookmarks(key), try $0.accounts()) }
        let (bookmark, reading, isWhole) = try await read(after: old.beyondGap ?? old.complete, in: term, mustMatch)
        let outage = reading.outages.joined(separator: " ")
        guard reading.position != nil, reading.outages.isEmpty || !mustMatch else {
            throw CommandFailure.failed(outage)
        }
        isOverfull = !isWhole
        guard reading.outages.isEmpty else { return record(outage) }
        let isSending = !rows.contains { row in row.isRestored && payments.chains.contains { $0.owns(row) } }
        // A bookmark that stays behind a gap would meet it again in a failover.
        let isHarmless = reading.gaps.isEmpty || comparedTerm == term && isSending && isWhole
        let isBeyondGap = old.beyondGap != nil || !isHarmless
        let gap = "The audit log has a gap that no one has acknowledged. Run renclave payments recover to see it."
        record(isBeyondGap ? gap : nil)
        guard isWhole else { return }
        var isSaved = bookmark == old.beyondGap ?? old.complete
        if !isSaved {
            isSaved = try await journal.write(in: term) { records in
                guard try records.bookmarks(key) == old else { return false }
                try records.updateBookmarks(key) { $0.advance(to: bookmark, isBeyondGap: isBeyondGap) }
                return true
            }
        }
        comparedTerm = isSaved && isSending ? term : nil
    }

    /// - Returns: also whether the bookmark has all unmatched entries.
    private nonisolated func read(
        after start: Bookmark, in term: Term, _ mustMatch: Bool
    ) async throws -> (Bookmark, LogReading, isWhole: Bool) {
        var bookmark = start
        bookmark.unmatched = try await unmatched(in: start.unmatched, in: term, mustMatch: false)
        let reading = try await log.read(after: start.position, of: Payments.named(payments.accounts)) { page in
            bookmark.signatureCount += Int64(page.signatures.count)
            let rest = try await unmatched(in: page, in: term, mustMatch: mustMatch)
            if bookmark.unmatched.count <= Self.mostUnmatched { bookmark.unmatched.append(rest) }
        }
        bookmark.position = reading.position
        return (bookmark, reading, bookmark.unmatched.count <= Self.mostUnmatched)
    }

    /// Rejections are imported at once, because they can only prevent a payment.
    private nonisolated func unmatched(in page: LogExtract, in term: Term, mustMatch: Bool) async throws -> LogExtract {
        guard page.count > 0 else { return page }
        let known = try await payments.journal.read { try KnownPayments(of: page, in: $0) }
        let rejections = try page.rejections.map(ImportedRequest.init)
        let unknown = mustMatch ? known.unknownIDs(in: page) : []
        if !rejections.isEmpty || !unknown.isEmpty {
            try await payments.journal.write(in: term) { records in
                for each in rejections { try records.addRecovered(each.review, of: each.id, caller: each.caller) }
                if try !unknown.allSatisfy({ try records.hasSigned(PaymentID($0)) }) { try records.markAsFailedOver() }
            }
        }
        return known.unmatched(in: page, caller: payments.caller, at: .now)
    }

    /// Only a database fails over, so a signer with a file doesn't warn.
    private func record(_ found: String?) {
        guard exchange(&trouble, with: found) != found, let found else { return }
        payments.monitor.logger.log(
            level: payments.journal.isDatabase ? .warning : .debug, "cannot compare the journal with the audit log",
            metadata: ["cause": "\(found)"])
    }
}

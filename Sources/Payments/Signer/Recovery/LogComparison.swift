// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import LogGaps
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// What a person vouches for.
enum LogAcceptance: Equatable, Sendable {
    case nothing
    /// These missing parts. That the gateway keeps no log needs no ID, and neither does an unexplained nonce.
    case named(Set<GapID>)
    /// The tool has read complete logs by itself, such as from an archive.
    case everything

    fileprivate func covers(_ report: LogReport) -> Bool {
        switch self {
        case .nothing: false
        case .named(let ids): report.failure == nil && (report.hasNoLog || ids.isSuperset(of: report.missingIDs))
        case .everything: true
        }
    }

    fileprivate func includes(_ gap: LogGap) -> Bool {
        switch self {
        case .nothing: false
        case .named(let ids): ids.contains(gap.id)
        case .everything: true
        }
    }
}

/// One address in a reading of the audit log, from what the journal shows at its start to its ``LogVerdict``. It does
/// no I/O.
struct LogComparison: Sendable {
    /// Of ``Bookmark/unmatched``, which is written with each new position. A pool queues as many for one sender.
    static let mostRivals = 64

    let account: AccountName
    private let stored: StoredBookmark
    private let isNew: Bool
    private let hasGoneBack: Bool
    /// Whether its engine hasn't resumed since the journal went back.
    private let isRestored: Bool
    /// No payment can take a lower nonce.
    private let finalCount: Int64
    private var signatureCount: Int64 = 0
    /// The signatures with a nonce that belong to no payment, the oldest first.
    private var rivals: [RecoveredSignature]

    /// - Parameter rows: those of this signer. Others can share the journal.
    static func all(
        of accounts: [AccountName], rows: [AccountRow], caller: String, in records: Records
    ) throws -> [LogComparison] {
        let hasGoneBack = try records.hasGoneBack(rows: rows)
        let byName = Dictionary(rows.map { (AccountName($0), $0) }) { first, _ in first }
        return try zip(accounts, records.bookmarks(of: accounts, caller: caller)).map { account, stored in
            var isNew = stored.bookmark.doubt.isNew
            if case .none = stored { isNew = try byName[account].map(records.hasPayments) != true }
            // Other chains have no nonces, and a damaged ledger must stop only its own address.
            let state: AccountState<NonceLedger>? = try? byName[account]?.state()
            return LogComparison(
                account: account, stored: stored, isNew: isNew,
                hasGoneBack: hasGoneBack || stored.bookmark.doubt.hasGoneBack,
                isRestored: byName[account]?.isRestored == true, finalCount: state?.family.finalCount ?? 0)
        }
    }

    private init(
        account: AccountName, stored: StoredBookmark, isNew: Bool, hasGoneBack: Bool, isRestored: Bool,
        finalCount: Int64
    ) {
        self.account = account
        self.stored = stored
        self.isNew = isNew
        self.hasGoneBack = hasGoneBack
        self.isRestored = isRestored
        self.finalCount = finalCount
        rivals = stored.bookmark.unmatched.signatures
    }

    /// As the journal has it.
    var bookmark: Bookmark { stored.bookmark }

    /// Whether it depends on the audit log, and has no nonces of its own to show that the log is incomplete.
    func needsNonces(afterLoss hasFoundLoss: Bool) -> Bool {
        account.chain.evmID == nil && (isNew || hasGoneBack || isRestored || hasFoundLoss)
    }

    /// - Parameter page: new entries, also of other addresses.
    mutating func count(_ page: LogExtract) {
        signatureCount += Int64(page.signatures.count(where: account.hasSigned))
    }

    /// An engine has such signatures only in memory, until a payment takes their nonce. So the bookmark keeps them.
    ///
    /// - Parameter unknown: what the journal lacks of the page. The `sign` call's signatures have no ID there.
    mutating func keepRivals(in page: LogExtract, unknown: LogExtract) {
        let withoutID = Set(unknown.signatures.filter { $0.id == nil }.map(\.transaction))
        let new = page.signatures.filter { account.hasSigned($0) && withoutID.contains($0.transaction) }
        rivals = Array((rivals + new).suffix(Self.mostRivals))
    }

    /// - Parameters:
    ///   - reading: nil if there was no log to read.
    ///   - outcome: of importing what the journal lacked.
    func verdict(
        on reading: LogReading?, after outcome: ImportOutcome, nonces: NonceEvidence,
        accepting acceptance: LogAcceptance
    ) -> LogVerdict {
        let found = reading ?? LogReading(hasNoLog: true)
        var report = LogReport(found)
        report.archives = [unreadArchive(in: found)].compactMap(\.self)
        var nonce: UnexplainedNonce?
        if needsNonces(afterLoss: outcome.hasFoundLoss) {
            nonce = nonces.unexplained(after: bookmark.doubt.nonce)
            report.unexplainedNonce = nonce?.sentence
            report.failure = report.failure ?? nonces.failure
        }
        report.hasGoneBack = hasGoneBack || outcome.hasFoundLoss
        report.isNew = isNew
        let needsPerson = acceptance != .everything && report.obstacle(isRestored: isRestored) != nil
        report.isAccepted = acceptance.covers(report)
        report.isVouchedFor = report.isAccepted && needsPerson

        let obstacle = report.obstacle(isRestored: isRestored)
        let isSettled = obstacle == nil
        let next = isSettled ? bookmark(after: found, accepting: report.isAccepted ? acceptance : .nothing) : bookmark
        let isSkipped = outcome.skipped.contains(account)
        // Only the process that has imported an address's entries can end its doubt.
        let isCaughtUp = isSettled && !isSkipped
        var kept = isCaughtUp && found.isWhole ? next : bookmark
        let doubt = Bookmark.Doubt(
            isNew: isNew, hasGoneBack: report.hasGoneBack, archive: report.archives.first, nonce: nonce)
        kept.doubt = isCaughtUp ? Bookmark.Doubt() : doubt
        if isSettled, kept.position == bookmark.position, let accepted = report.archives.first {
            kept.acceptedArchive = accepted
        }
        return LogVerdict(
            account: account, report: report, isSkipped: isSkipped, isRestored: isRestored, isSettled: isSettled,
            bookmark: kept, isStored: isStored(as: kept),
            trouble: obstacle?.sentence ?? (reading == nil ? nil : report.trouble(besides: next.gaps)))
    }

    private func unreadArchive(in reading: LogReading) -> ArchivedPeriod? {
        guard let archived = reading.archived, reading.usedInArchive.contains(account) else {
            return reading.isComplete ? nil : bookmark.doubt.archive
        }
        return archived == bookmark.acceptedArchive ? nil : archived
    }

    private func bookmark(after reading: LogReading, accepting acceptance: LogAcceptance) -> Bookmark {
        var next = bookmark
        let open = rivals.filter { rival in rival.slot.map { $0 >= finalCount } ?? false }
        next.unmatched = LogExtract(signatures: open)
        next.acceptedArchive = nil
        next.signatureCount += signatureCount
        next.advance(over: reading)
        next.gaps = (bookmark.gaps + reading.gaps).filter { !acceptance.includes($0) }
        return next
    }

    private func isStored(as bookmark: Bookmark) -> Bool {
        if case .own(let own) = stored { own == bookmark } else { false }
    }
}

extension Records {
    /// Earlier releases kept the journal's own mark for good, so it counts only beside those of the accounts.
    func hasGoneBack(rows: [AccountRow]) throws -> Bool {
        try stopsNewAccounts() && (rows.isEmpty || rows.contains(where: \.isRestored))
    }
}

extension LogReport {
    init(_ reading: LogReading) {
        self.init()
        hasNoLog = reading.hasNoLog
        failure = reading.failure
        outages = hasNoLog ? [.noLog] : reading.outages
        gaps = hasNoLog ? [] : reading.gaps
    }

    /// - Parameter passed: the gaps before the bookmark.
    fileprivate func trouble(besides passed: [LogGap]) -> String? {
        let parts = missing + passed.filter { !gaps.contains($0) }
        let causes = [failure].compactMap(\.self) + parts.map(\.sentence)
        return causes.isEmpty ? nil : causes.joined(separator: " ")
    }
}

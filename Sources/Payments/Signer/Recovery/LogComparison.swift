// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import LogGaps
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// What a person vouches for.
enum LogAcceptance: Equatable, Sendable {
    case nothing
    /// These missing parts. That the gateway keeps no log needs no ID.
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
}

/// One reading of the audit log, from what the journal shows at its start to its ``LogVerdict``. It does no I/O.
struct LogComparison: Sendable {
    /// As the journal has it.
    let bookmark: Bookmark
    /// The signer's addresses that it reads for.
    let accounts: [AccountName]
    /// What the journal lacks, so far.
    private(set) var unknown = LogExtract()
    private let isNew: Bool
    private let hasMark: Bool
    /// Those of this signer.
    private let rows: [AccountRow]
    private var signatureCount: Int64 = 0

    /// - Parameter rows: those of this signer. Others can share the journal.
    init(of accounts: [AccountName], rows: [AccountRow], key: Int64, in records: Records) throws {
        let stored = try records.bookmark(key)
        self.accounts = accounts
        self.rows = rows
        bookmark = stored ?? Bookmark()
        isNew = try stored == nil && !records.hasPayments(of: rows)
        hasMark = try records.stopsNewAccounts()
    }

    private var isRestored: Bool { rows.contains(where: \.isRestored) }

    /// Earlier releases kept the journal's own mark for good, so it counts only beside those of the accounts.
    private var hasGoneBack: Bool { hasMark && (rows.isEmpty || isRestored) }

    /// - Parameter page: the new entries that they are among. Those that the bookmark itself has aren't new.
    mutating func add(unknown entries: LogExtract, of page: LogExtract = LogExtract()) {
        unknown.append(entries)
        signatureCount += Int64(page.signatures.count)
    }

    /// - Parameters:
    ///   - reading: nil if there was no log to read, or no address to read it for.
    ///   - outcome: of importing ``unknown``.
    func verdict(
        on reading: LogReading?, after outcome: ImportOutcome, accepting acceptance: LogAcceptance
    )
        -> LogVerdict
    {
        let found = reading ?? LogReading(hasNoLog: true)
        var report = LogReport(found)
        report.hasGoneBack = hasGoneBack || outcome.hasFoundLoss
        report.isNew = isNew
        report.isAccepted = acceptance.covers(report)

        let obstacle = report.obstacle(isRestored: isRestored)
        let isSettled = obstacle == nil && !accounts.isEmpty
        let next = isSettled ? bookmark(after: found, isAccepted: report.isAccepted) : bookmark
        let hasImportedAll = found.isWhole && outcome.skipped.isEmpty
        return LogVerdict(
            report: report, covered: accounts.filter { !outcome.skipped.contains($0) }, obstacle: obstacle,
            isSettled: isSettled,
            settlement: isSettled ? settlement(at: hasImportedAll ? next : bookmark, report) : nil,
            trouble: obstacle?.sentence ?? (reading == nil ? nil : report.trouble(besides: next.gaps)),
            hasCompared: report.failure == nil && !accounts.isEmpty)
    }

    private func bookmark(after reading: LogReading, isAccepted: Bool) -> Bookmark {
        var next = bookmark
        next.unmatched = LogExtract()
        next.signatureCount += signatureCount
        next.advance(over: reading)
        next.gaps = isAccepted ? [] : bookmark.gaps + reading.gaps
        return next
    }

    private func settlement(at next: Bookmark, _ report: LogReport) -> LogSettlement? {
        guard report.hasGoneBack || hasMark || isNew || next != bookmark else { return nil }
        return accounts.first.map { LogSettlement(bookmark: next, account: $0) }
    }
}

/// What a reading means. First the engines get its ``report``, then the journal its ``settlement``, and only then do
/// others get its ``result``.
struct LogVerdict {
    let report: LogReport
    /// The accounts whose entries are imported.
    let covered: [AccountName]
    /// Why nothing may be signed.
    let obstacle: SignerError?
    /// Whether it ends all doubt about the journal.
    fileprivate let isSettled: Bool
    /// nil if the journal stays as it is.
    let settlement: LogSettlement?
    /// Why only the journal protects at the moment.
    let trouble: String?
    /// Whether the journal now has what the log could show.
    let hasCompared: Bool

    /// Whether a journal that went back is whole again.
    var endsRecovery: Bool { isSettled && report.hasGoneBack }

    var result: LogReport {
        guard isSettled else { return report }
        var settled = report
        settled.hasGoneBack = false
        settled.isNew = false
        return settled
    }
}

/// What the journal stores after a reading that has met no obstacle.
struct LogSettlement: Equatable, Sendable {
    let bookmark: Bookmark
    /// The event `journal.restored` must name an address.
    let account: AccountName
}

extension Records {
    /// The engines have stopped their waiting payments by now, so clients can repeat them after the event.
    func store(_ settlement: LogSettlement, as key: Int64, at now: Moment) throws {
        try save(settlement.bookmark, as: key)
        guard try stopsNewAccounts() else { return }
        try admitNewAccounts()
        // A signer can have stopped after its engines resumed, so every mark ends with the event.
        try addEventOfRestore(for: settlement.account.address, on: settlement.account.chain, at: now)
    }
}

extension LogReport {
    fileprivate init(_ reading: LogReading) {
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

    /// Only the engines of restored accounts need a report that they haven't asked for.
    func recipients(among accounts: [AccountName], withRows rows: [AccountRow]) -> [AccountName] {
        let names = Set(rows.filter { hasGoneBack || $0.isRestored }.map(AccountName.init))
        return accounts.filter(names.contains)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import LogGaps
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// What a reading means for one address. First the journal gets a doubt, then the engine the ``report``, then the
/// journal a settled ``bookmark``, and only then do others get the ``result``.
struct LogVerdict: Sendable {
    let account: AccountName
    let report: LogReport
    /// Whether another process sends for it, so that its entries aren't imported.
    let isSkipped: Bool
    /// Whether its engine had not resumed when the reading began.
    let isRestored: Bool
    /// Whether it ends all doubt about the address.
    let isSettled: Bool
    let bookmark: Bookmark
    /// Whether the journal already has that.
    let isStored: Bool
    /// Why only the journal protects at the moment.
    let trouble: String?

    /// Whether an address whose journal went back is whole again.
    var endsRecovery: Bool { isSettled && report.hasGoneBack }

    var result: LogReport {
        var result = report
        result.hasGoneBack = !isSettled && (report.hasGoneBack || isRestored)
        result.isNew = !isSettled && report.isNew
        return result
    }

    /// Most engines need no report that they haven't asked for.
    ///
    /// - Parameters:
    ///   - row: as the journal has it now; nil if it has none.
    ///   - wasStopped: whether the last reading has stopped the address.
    func isNews(for row: AccountRow?, wasStopped: Bool) -> Bool {
        guard let row, !isSkipped else { return false }
        return report.hasGoneBack || row.isRestored || wasStopped == isSettled
    }
}

extension [LogVerdict] {
    /// Whether the journal now has what the log could show.
    var hasCompared: Bool { !isEmpty && allSatisfy { $0.report.failure == nil } }

    var trouble: String? { first { !$0.isSettled }?.trouble ?? lazy.compactMap(\.trouble).first }

    var hasNewDoubts: Bool { contains { !$0.isSettled && !$0.isStored } }

    /// - Parameter hasMark: whether the journal had its own mark when the reading began.
    func needsWrite(hasMark: Bool) -> Bool { contains { $0.isSettled && (hasMark || $0.endsRecovery || !$0.isStored) } }
}

extension Records {
    /// An address keeps its doubt when the others resume, and the journal's mark ends.
    func storeDoubts(_ verdicts: [LogVerdict]) throws {
        for verdict in verdicts where !verdict.isSettled && !verdict.isStored {
            try save(verdict.bookmark, of: verdict.account)
        }
    }

    /// The engines of the settled addresses have resumed by now, so clients can repeat their payments after the event.
    func store(_ verdicts: [LogVerdict], at now: Moment) throws {
        guard let settled = verdicts.first(where: \.endsRecovery) ?? verdicts.first(where: \.isSettled) else { return }
        for verdict in verdicts where verdict.isSettled && !verdict.isStored {
            try save(verdict.bookmark, of: verdict.account)
        }
        // A signer can have stopped after its engines resumed, so every mark ends with the event.
        guard try stopsNewAccounts() || settled.endsRecovery else { return }
        try admitNewAccounts()
        try doubtHolds()
        try addEventOfRestore(for: settled.account.address, on: settled.account.chain, at: now)
    }
}

/// The results of one reading.
struct LogReports: Sendable {
    /// For the signer as a whole. Its obstacle names all that its stopped addresses lack.
    let overall: LogReport
    private var byAccount: [AccountName: LogReport] = [:]
    private var skipped: Set<AccountName> = []

    /// For a reading that has covered no address.
    init(_ report: LogReport) { overall = report }

    init(_ verdicts: [LogVerdict]) {
        let stopped = verdicts.filter { !$0.isSettled }
        let reports = (stopped.isEmpty ? verdicts : stopped).map(\.result)
        var all = LogReport()
        all.outages = reports.flatMap(\.outages).withoutRepeats
        all.gaps = reports.flatMap(\.gaps).withoutRepeats
        all.archives = reports.flatMap(\.archives).withoutRepeats
        all.unexplainedNonce = reports.lazy.compactMap(\.unexplainedNonce).first
        all.failure = reports.lazy.compactMap(\.failure).first
        all.hasNoLog = reports.allSatisfy(\.hasNoLog)
        all.isAccepted = reports.allSatisfy(\.isAccepted)
        all.isNew = reports.contains(where: \.isNew)
        all.hasGoneBack = reports.contains(where: \.hasGoneBack)
        overall = all
        byAccount = Dictionary(verdicts.map { ($0.account, $0.result) }) { first, _ in first }
        skipped = Set(verdicts.filter(\.isSkipped).map(\.account))
    }

    /// Why each stopped address may sign nothing.
    var obstacles: [AccountName: SignerError] { byAccount.compactMapValues { $0.obstacle(isRestored: false) } }

    /// Whether no address may sign until the log can be read.
    var awaitsLog: Bool {
        (byAccount.isEmpty ? [overall] : Array(byAccount.values)).allSatisfy {
            $0.obstacle(isRestored: false)?.isOf(.journalUnavailable) == true
        }
    }

    func covers(_ account: AccountName) -> Bool { byAccount[account] != nil && !skipped.contains(account) }

    /// The reading has failed for an account that it hasn't covered.
    subscript(account: AccountName) -> LogReport {
        guard var report = byAccount[account] else {
            return LogReport(failure: overall.failure ?? "No node has told its chain yet.")
        }
        if skipped.contains(account) { report.failure = report.failure ?? "Another signer was sending for it." }
        return report
    }
}

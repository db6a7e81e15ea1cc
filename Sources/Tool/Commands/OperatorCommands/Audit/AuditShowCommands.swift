// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import AuditLog
import AuditReader
import AuditReports
import CommandKit
import Contract
import Intent
import Operations
import Protocol
import Session
import SignedOperations
package import TextFormats
import VerifiedLog

/// `renclave audit show`
struct AuditShowCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show an audit log in readable form, with totals.",
        discussion: """
            If a line fails verification, the command marks it, continues, and exits with status 1. Totals cover \
            everything that was signed, including transactions that were replaced or never sent. A transaction that \
            was signed more than once counts once. With --payments, a payment and its replacements also count once.
            """,
        examples: [
            "renclave audit show audit.jsonl --caller payouts",
            "renclave audit show audit.jsonl --payments --since 2027-01-01 --csv",
        ])

    @OptionGroup var log: AuditOptions
    @OptionGroup var filter: AuditFilter

    @Flag(help: "Print each entry as one line of JSON.")
    var json = false

    @Flag(help: "Print one CSV row for each signed action and fee.")
    var csv = false

    @OptionGroup var spreadsheet: SpreadsheetOptions

    @Flag(
        help: "Show each payment once, with its ID, approvers and transactions. With --csv, print one row per payment.")
    var payments = false

    @Flag(help: "Verify only the period set by --since and --until. This is faster, but proves nothing about the rest.")
    var periodOnly = false

    private static let periodNotice =
        "PERIOD ONLY: the rest of the log wasn't verified, and a transaction that was also signed outside this "
        + "period still counts here. To check the whole log, run renclave audit verify."

    func validate() throws {
        guard !json || !csv else { throw ValidationError("Use either --json or --csv.") }
        guard csv || spreadsheet.form == .plain else {
            throw ValidationError("--spreadsheet and --decimal-comma require --csv.")
        }
        guard !json || !payments else {
            throw ValidationError("--payments can't be used with --json. Use --csv for machine-readable output.")
        }
        guard !periodOnly || filter.since != nil || filter.until != nil else {
            throw ValidationError("--period-only requires --since or --until.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus { try await tell(follows: false, in: session) }

    fileprivate func tell(follows: Bool, in session: CommandSession) async throws -> CommandStatus {
        var first: CommandFailure?
        var totals = MovementTotals()
        var reader = SignatureReader()
        var transactions = SeenTransactions()
        let selection = filter.selection
        var listing = PaymentListing(selection)
        if csv { try session.output.page(spreadsheet.form.head(payments ? PaymentListing.head : AuditTable.head)) }
        if periodOnly {
            try json || csv ? session.output.remark(Self.periodNotice) : session.output.lines([Self.periodNotice])
        }
        let (_, gaps) = try await log.read(scope(follows: follows), in: session) { line in
            if let flaw = line.flaw {
                first = first ?? flaw
                let mark = "FLAW: \(flaw.sentence)"
                try json || csv ? session.output.remark(mark) : session.output.lines([mark])
                // The error at the end has the hint too, but follow never ends.
                if let hint = line.hint { session.output.remark("  hint: \(hint)") }
            }
            guard let verified = line.entry else { return }
            let entry = LoggedEntry(verified)
            guard !payments else { return listing.add(entry) }
            let isInPeriod = selection.isInPeriod(entry.time)
            var isRepeat = false
            if let signature = reader.add(entry), let selected = selection.entries(of: signature) {
                // Also outside the period, so that the reports of two periods never count one transaction twice.
                isRepeat = !transactions.insert(signature)
                if isInPeriod, !isRepeat { try count(selected, of: signature, in: &totals, on: session.output) }
            }
            guard isInPeriod, !csv, let movements = selection.movements(of: entry) else { return }
            try json
                ? session.output.json(String(decoding: verified.line, as: UTF8.self))
                : session.output.lines(Self.lines(of: verified, entry, movements, isRepeat: isRepeat))
        }
        if payments { try show(listing, on: session.output) }
        if !json { try Self.show(totals, headed: "Totals", on: session.output) }
        for mark in gaps.marks { try json || csv ? session.output.remark(mark) : session.output.lines([mark]) }
        if let first { throw first }
        if filter.since == nil, filter.until != nil, let shortfall = gaps.start.shortfall(since: 0) { throw shortfall }
        if let shortfall = gaps.start.shortfall(now: session.clock().milliseconds) { throw shortfall }
        try gaps.requireAllInstances()
        return .done
    }

    private func scope(follows: Bool) -> AuditOptions.Scope {
        let since = filter.since?.milliseconds
        var scope = AuditOptions.Scope(since: since, follows: follows)
        if periodOnly, let since { scope.fetchesSince = since }
        if periodOnly { scope.period = PeriodSelection(since: since, until: filter.until?.milliseconds) }
        return scope
    }

    /// A transaction's first signature adds rows to the CSV, and otherwise counts toward the totals.
    private func count(
        _ entries: [ReportFilter.Selected], of signature: SignedOperation, in totals: inout MovementTotals,
        on output: CommandOutput
    ) throws {
        guard !csv else {
            return try output.lines(AuditTable.rows(of: entries, in: signature).map(spreadsheet.form.line))
        }
        for movement in entries.flatMap({ $0.movements }) { totals.add(movement) }
    }

    private func show(_ listing: PaymentListing, on output: CommandOutput) throws {
        let warnings: Int
        if csv {
            warnings = try listing.writeCSV(as: spreadsheet.form) { try output.page($0) }
        } else {
            let summary = try listing.writeLines { try output.lines($0) }
            try Self.show(summary.once, headed: "Totals, counting each payment once", on: output)
            if let atMost = summary.atMost {
                try Self.show(atMost, headed: "Totals, if every nonce was paid", on: output)
            }
            warnings = summary.warnings
        }
        guard warnings > 0 else { return }
        let count = warnings == 1 ? "1 payment has" : "\(warnings) payments have"
        output.remark("Warning: \(count) a warning. Check on-chain which transactions were mined.")
    }

    private static func show(_ totals: MovementTotals, headed heading: String, on output: CommandOutput) throws {
        if !totals.rows.isEmpty { try output.lines(["", heading] + LabelledLines(totals.rows).lines) }
    }

    private static func lines(
        of verified: AuditEntry, _ entry: LoggedEntry, _ movements: [Movement], isRepeat: Bool
    ) -> [String] {
        let payer = entry.stops.isEmpty ? movements.first?.payer : entry.payer
        let note = entry.note.map { "note: \($0.readableQuote)" }
        let identifier = entry.paymentID.map { "payment ID: \(ForeignText.quoted($0))" }
        var details = [entry.walletWords, payer?.words].compactMap(\.self) + movements.map(\.words)
        details += [identifier, note].compactMap(\.self)
        details += entry.stops.map { "\($0.kind.rawValue): payment ID \(ForeignText.quoted($0.paymentID))" }
        details += approvalLines(of: verified.event.facts)
        if entry.omitsContent {
            details.append("CUT: the log omits this entry's text and data; see the caller's request")
        }
        if isRepeat { details.append("already signed earlier, so not counted again in the totals") }
        return [verified.headline(payer: payer)] + details.map { "    \($0)" }
    }

    /// The start of the key is enough to find the entries of one request.
    private static func approvalLines(of facts: AuditFacts) -> [String] {
        var lines: [String] = []
        if case .string(let cause) = facts.because?.member("text") { lines.append("because: \(cause)") }
        if let reason = facts.rejectionReason { lines.append("reason: \(reason.readableQuote)") }
        if let names = facts.approvedBy { lines.append("approved by \(names.joined(separator: ", "))") }
        if let key = facts.requestKey { lines.append("request key: \(Hex.encode(key).prefix(16))") }
        return lines
    }
}

/// `renclave audit follow`
struct AuditFollowCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "follow", abstract: "Show an audit log, and keep following it as it grows or is rotated.",
        usage: "renclave audit follow [<options>] <file> ...")

    @OptionGroup var showing: AuditShowCommand

    func validate() throws {
        guard !showing.payments else {
            throw ValidationError("--payments can't be used while following a log. Use renclave audit show instead.")
        }
        guard !showing.log.files.isEmpty else { throw ValidationError("Specify the audit log file to follow.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try await showing.tell(follows: true, in: session)
    }
}

/// Which entries of an audit log are shown.
struct AuditFilter: ParsableArguments {
    @Option(help: ArgumentHelp("Show only entries on or after this date or time, in UTC.", valueName: "time"))
    var since: Moment?

    @Option(help: ArgumentHelp("Show only entries before this date or time, in UTC.", valueName: "time"))
    var until: Moment?

    @Option(help: ArgumentHelp("Show only this caller's entries.", valueName: "name"))
    var caller: String?

    @Option(
        help: ArgumentHelp(
            "Show only one wallet, by name, ID prefix or sending address.", valueName: "wallet"))
    var wallet: String?

    @Option(help: ArgumentHelp(#"Show only one asset: a symbol, a contract address, or "coin"."#, valueName: "asset"))
    var asset: String?

    var selection: ReportFilter {
        ReportFilter(
            since: since?.milliseconds, until: until?.milliseconds, caller: caller, wallet: wallet, asset: asset)
    }
}

extension Moment: ExpressibleByArgument {
    /// A day such as `2027-06-30`, which means its start, or a time such as `2027-06-30T12:00:00Z`.
    package init?(argument: String) {
        guard let moment = Moment(dayOrTime: argument) else { return nil }
        self = moment
    }
}

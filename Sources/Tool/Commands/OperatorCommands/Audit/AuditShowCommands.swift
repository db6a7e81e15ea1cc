// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import AuditLog
import AuditReader
import CommandKit
import Intent
import Operations
import Protocol
import Session
package import TextFormats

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
        var signatures = FirstSignatures()
        var book = PaymentBook()
        if csv { try session.output.page(spreadsheet.form.head(payments ? PaymentReport.head : AuditTable.head)) }
        if periodOnly {
            try json || csv ? session.output.remark(Self.periodNotice) : session.output.lines([Self.periodNotice])
        }
        let period = PeriodSelection(since: filter.since?.milliseconds, until: filter.until?.milliseconds)
        let (_, gaps) = try await log.read(follows: follows, period: periodOnly ? period : nil, in: session) { line in
            if let flaw = line.flaw {
                first = first ?? flaw
                let mark = "FLAW: \(flaw.sentence)"
                try json || csv ? session.output.remark(mark) : session.output.lines([mark])
                // The error at the end has the hint too, but follow never ends.
                if let hint = line.hint { session.output.remark("  hint: \(hint)") }
            }
            guard let entry = line.entry else { return }
            guard !payments else { return book.add(entry, isWanted: filter.isOfCallerAndWallet(entry)) }
            let movements = filter.movements(of: entry)
            // Also outside the period, so that the reports of two periods never count one transaction twice.
            let outcome = signatures.add(entry, movements)
            guard filter.isInPeriod(entry.event.time) else { return }
            if case .first(let parts) = outcome {
                guard !csv else {
                    let rows = AuditTable.rows(of: parts, signature: entry.event.facts)
                    return try session.output.lines(rows.map(spreadsheet.form.line))
                }
                for movement in parts.flatMap({ $0.movements }) { totals.add(movement) }
            }
            guard !csv, let movements else { return }
            try json
                ? session.output.json(String(decoding: entry.line, as: UTF8.self))
                : session.output.lines(Self.lines(of: entry, movements, outcome))
        }
        if payments { try book.show(filter, asCSV: csv ? spreadsheet.form : nil, on: session.output) }
        if !json, !totals.rows.isEmpty { try session.output.lines(["", "Totals"] + LabelledLines(totals.rows).lines) }
        for mark in gaps.marks { try json || csv ? session.output.remark(mark) : session.output.lines([mark]) }
        if let first { throw first }
        try gaps.requireAllInstances()
        return .done
    }

    private static func lines(
        of entry: AuditEntry, _ movements: [Movement], _ outcome: FirstSignatures.Outcome
    ) -> [String] {
        let source = movements.first?.source
        let note = entry.event.facts.note.map { "note: \(ForeignText.quoted($0))" }
        let identifier = entry.event.facts.paymentID.map { "payment ID: \(ForeignText.quoted($0))" }
        var details = [entry.event.facts.walletWords, source].compactMap(\.self) + movements.map(\.words)
        details += [identifier, note].compactMap(\.self)
        details += approvalLines(of: entry.event.facts)
        if entry.omitsContent {
            details.append("CUT: the log omits this entry's text and data; see the caller's request")
        }
        if case .repeated = outcome { details.append("already signed earlier, so not counted again in the totals") }
        return [entry.headline] + details.map { "    \($0)" }
    }

    /// The start of the key is enough to find the entries of one request.
    private static func approvalLines(of facts: AuditFacts) -> [String] {
        var lines: [String] = []
        if case .string(let cause) = facts.because?.member("text") { lines.append("because: \(cause)") }
        if let reason = facts.rejectionReason { lines.append("reason: \(ForeignText.quoted(reason))") }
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

    func isInPeriod(_ time: Int64) -> Bool {
        time >= since?.milliseconds ?? .min && time < until?.milliseconds ?? .max
    }

    func isOfCallerAndWallet(_ entry: AuditEntry) -> Bool {
        guard caller == nil || caller == entry.event.decision.caller else { return false }
        return wallet.map(entry.isOf(wallet:)) ?? true
    }

    /// The movements to show, whatever their time; nil if the entry is left out.
    func movements(of entry: AuditEntry) -> [Movement]? {
        isOfCallerAndWallet(entry) ? ofAsset(entry.movements) : nil
    }

    /// nil if an asset is asked for, and no movement is of it.
    func ofAsset(_ all: [Movement]) -> [Movement]? {
        guard let asset else { return all }
        let movements = all.filter { $0.isOf(asset: asset) }
        return movements.isEmpty ? nil : movements
    }
}

extension Moment: ExpressibleByArgument {
    /// A day such as `2027-06-30`, which means its start, or a time such as `2027-06-30T12:00:00Z`.
    package init?(argument: String) {
        guard let moment = Moment(dayOrTime: argument) else { return nil }
        self = moment
    }
}

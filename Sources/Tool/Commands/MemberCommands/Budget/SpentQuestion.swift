// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Quorum
import Rules
import Session
import TextFormats
import VerifiedLog

/// Where a new grant's figures come from, without a question.
struct SpentOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Read past spending against the budgets from an audit log's file or folder. Can be repeated. "
                + "(default: ask; without a terminal, count the budgets as fully spent)",
            valueName: "file"),
        completion: .file())
    var spent: [String] = []

    @Flag(help: "Read past spending against the budgets from the audit logs of the gateway and its peers.")
    var spentFromGateway = false

    @Flag(
        help: ArgumentHelp(
            """
            Do the same as --spent-from-gateway, but accept a peer's or a signer's copy of a lost log. This can allow \
            one extra budget to be spent.
            """))
    var spentFromCopies = false

    var usesGateway: Bool { spentFromGateway || spentFromCopies }
    var areGiven: Bool { usesGateway || !spent.isEmpty }

    /// Says that figures come too late for a run that holds the grant.
    func remarkIfUnused(to output: CommandOutput) {
        guard areGiven else { return }
        output.remark(
            """
            Note: The spending figures you provided have no effect, because an enclave already holds the grant and has \
            its own totals.
            """)
        output.remark(SpentQuestion.repair)
    }
}

/// Finds out what earlier grants have spent.
struct SpentQuestion {
    fileprivate static let repair =
        "To correct a grant's spending totals, kill the enclave that holds it (a clean shutdown would pass the "
        + "totals on). \(GrantOnServer.erasing). Then have the members run renclave unlock and use the figures "
        + "from the audit logs."

    private static let priceOfCopy =
        "Payments that aren't in any usable copy aren't counted, so up to one extra budget could be spent."
    private static let tornEnd =
        "If a crash damaged the end of a file, make a copy and truncate it after the last signed line."

    let options: SpentOptions
    /// Of the budgets, in milliseconds.
    let windows: [Int64]
    let lastGrant: LastGrant
    let exchange: GrantExchange
    let session: CommandSession
    let accepted: AttestationOptions

    private var output: CommandOutput { session.output }
    private var window: Int64 { windows.max() ?? Budget.Identity.windows.upperBound }

    /// - Parameter assumed: what counts without an audit log.
    /// - Returns: nil if the member accepts no figures.
    func loss(assuming assumed: GrantTerms.Loss) async throws -> GrantTerms.Loss? {
        if options.areGiven { return try await named() }
        // The member repeats the command, perhaps to correct these figures.
        if case .logged = assumed, session.input.isTerminal { return try await ask(assuming: .everything) }
        guard blocksPayments(assumed) else { return assumed }
        guard !session.input.isTerminal else { return try await ask(assuming: assumed) }
        output.remark(
            """
            Note: To count only what was actually signed, every member must add --spent-from-gateway or run the \
            command in a terminal.
            """)
        output.remark(Self.repair)
        return assumed
    }

    private func blocksPayments(_ loss: GrantTerms.Loss) -> Bool {
        switch loss {
        case .everything: true
        case .endedAt(let end): session.clock().milliseconds < end + 2 * window
        case .none, .logged: false
        }
    }

    private func figures(from files: [String], fetches: Bool) async throws -> LoggedFigures {
        let own = (try? QuorumOptions.ownPath(in: session)).flatMap { try? QuorumFile.read($0, in: session) }
        let manifests = await LogManifests(
            own: exchange.manifests, file: own, beside: LogCompanions(ofFiles: files), at: exchange.address, in: session
        )
        let attestation = try RunAttestation(
            under: manifests, accepted, isQuiet: !files.isEmpty && !options.areGiven, in: session)
        var reader = WindowReader(window: window, after: lastGrant, attestation, in: session)
        for file in files { try await reader.read(file: file) }
        if fetches { await reader.fetch(from: exchange.address, in: session) }
        return reader.figures
    }

    private func named() async throws -> GrantTerms.Loss {
        let figures = try await figures(from: options.spent, fetches: options.usesGateway)
        switch figures.verdict(hasOwnFiles: !options.spent.isEmpty, acceptsCopies: options.spentFromCopies) {
        case .usable:
            show(figures)
            return .logged(figures.charges)
        case .needsConsent(let cause):
            throw CommandFailure.failed(
                "\(cause) \(Self.priceOfCopy)",
                hint:
                    "To accept this risk, add --spent-from-copies. If you have the original log, pass it with --spent.")
        case .unusable(let cause):
            throw CommandFailure.failed(
                ([cause] + figures.unusableCopies.prefix(1)).joined(separator: " "),
                hint: "Pass every log file that has entries since \(Moment(milliseconds: figures.since).text) with "
                    + "--spent, or run the command in a terminal. \(Self.tornEnd) Without any logs, the budgets "
                    + "count as fully spent.")
        }
    }

    private func ask(assuming assumed: GrantTerms.Loss) async throws -> GrantTerms.Loss? {
        output.remark("Fetching the audit logs through the gateway.")
        var figures = try await figures(from: [], fetches: true)
        while true {
            show(figures)
            let words = answer(to: figures)
            let word = words.joined(separator: " ").lowercased()
            if word == Self.consent(to: figures), figures.obstacle == nil { return .logged(figures.charges) }
            // The question is asked again, because a copy needs its own word.
            if word == "yes", figures.obstacle == nil { continue }
            if ["", "no", "yes"].contains(word) { break }
            do {
                figures = try await self.figures(from: words, fetches: true)
            } catch let failure as CommandFailure {
                output.remark("Warning: \(failure.sentence)")
            }
        }
        output.remark(
            """
            Without figures from the logs, the following counts as spent, no matter what the other members answer: \
            \(assumed.words).
            """)
        output.remark(
            "Approvals don't get past a ceiling, which counts as spent too. To pay sooner, members can raise a limit "
                + "afterward, and renclave status shows how.")
        let question = "Block all payments that use a budget for up to one budget window?"
        guard (try? Confirmation.ask(question, isGiven: false, in: session)) != nil else { return nil }
        output.remark(Self.repair)
        return assumed
    }

    private static func consent(to figures: LoggedFigures) -> String { figures.doubtOfCopies == nil ? "yes" : "copy" }

    private func answer(to figures: LoggedFigures) -> [String] {
        if figures.obstacle == nil, figures.doubtOfCopies != nil {
            if figures.cutCopies.isEmpty || !figures.gapsBesideCopies.isEmpty {
                output.remark(
                    """
                    Warning: An enclave's audit log may be missing, with no usable copy. If so, NONE of that \
                    enclave's payments are counted. If you have such a log, enter its file name below.
                    """)
            }
            output.remark(
                "Do you accept these incomplete figures, even though one extra budget could be spent as a result?")
            output.prompt(
                #"Type "copy" to rely on the copied logs, "no" to decline, or the names of all additional files: "#)
        } else if figures.obstacle == nil {
            let since = Moment(milliseconds: figures.since).text
            output.remark("Do these logs contain everything that any instance has signed since \(since)?")
            output.prompt("Type yes, no, or the names of all additional files: ")
        } else {
            output.remark("To use only your own copies, run the command with --spent FILE. \(Self.tornEnd)")
            output.prompt("Type the names of the missing files, or press Enter to skip: ")
        }
        guard let line = try? session.input.line(limit: SecretOrigin.limit) else {
            output.endPrompt()
            return []
        }
        return line.split(whereSeparator: SavedText.isWhiteSpace).map { String(decoding: $0, as: UTF8.self) }
    }

    private func show(_ figures: LoggedFigures) {
        for line in figures.sourceLines { output.remark(line) }
        for sentence in figures.missing { output.remark("MISSING: \(sentence)") }
        for sentence in figures.doubts + figures.unusableCopies { output.remark("Warning: \(sentence)") }
        for sentence in figures.cutCopies { output.remark("CUT: \(sentence) \(Self.priceOfCopy)") }
        if let obstacle = figures.obstacle {
            return output.remark("Can't calculate spending from these logs. \(obstacle)")
        }
        output.remark("Spent, \(GrantTerms.Loss.logged(figures.charges).words).")
        output.remark(
            "A compromised gateway can truncate a log, so compare the last entries with the time of your last "
                + "payment. If a log is truncated or missing, one extra budget could be spent.")
    }
}

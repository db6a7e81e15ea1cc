// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Quorum
import Rules
import Session
import TextFormats

/// Where a new grant's figures come from, without a question.
struct SpentOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Take what the budgets have spent from an audit log. Repeat it for each file. "
                + "(default: ask; without a terminal, all is spent)",
            valueName: "file"),
        completion: .file())
    var spent: [String] = []

    @Flag(help: "Take what the budgets have spent from the audit logs of the gateway and its peers.")
    var spentFromGateway = false

    @Flag(
        help: ArgumentHelp(
            "Like --spent-from-gateway, but accept a peer's copy of a lost log. That can cost one more budget."))
    var spentFromCopies = false

    var usesGateway: Bool { spentFromGateway || spentFromCopies }
    var areGiven: Bool { usesGateway || !spent.isEmpty }

    /// Says that figures come too late for a run that holds the grant.
    func remarkIfUnused(to output: CommandOutput) {
        guard areGiven else { return }
        output.remark("Note: Your figures change nothing, because a run holds the grant with its counts.")
        output.remark(SpentQuestion.repair)
    }
}

/// Finds out what earlier grants have spent.
struct SpentQuestion {
    fileprivate static let repair =
        "To correct the counts of a grant, kill the enclave that holds it; a planned stop hands them over. "
        + "\(GrantOnServer.erasing). Then members run renclave unlock, and take the figures of the audit logs."

    private static let priceOfCopy =
        "Payments that no usable copy has are not counted, so this can cost one more budget."
    private static let tornEnd = "If a crash has torn the end of a file, cut a copy after its last signed line."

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
            "Note: To count only what was signed, every member adds --spent-from-gateway, or answers at a terminal.")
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

    private func reader() throws -> WindowReader {
        let attestation = try RunAttestation(under: exchange.manifests, accepted, in: session)
        return WindowReader(window: window, after: lastGrant, attestation, in: session)
    }

    private func named() async throws -> GrantTerms.Loss {
        var reader = try reader()
        for file in options.spent { try await reader.read(file: file) }
        if options.usesGateway { await reader.fetch(from: exchange.address, in: session) }
        let figures = reader.figures
        switch figures.verdict(hasOwnFiles: !options.spent.isEmpty, acceptsCopies: options.spentFromCopies) {
        case .usable:
            show(figures)
            return .logged(figures.charges)
        case .needsConsent(let cause):
            throw CommandFailure.failed(
                "\(cause) \(Self.priceOfCopy)",
                hint: "To accept that, add --spent-from-copies. If the log itself is at hand, name it in --spent.")
        case .unusable(let cause):
            throw CommandFailure.failed(
                ([cause] + figures.unusableCopies.prefix(1)).joined(separator: " "),
                hint: "Name each file with entries since \(Moment(milliseconds: figures.since).text) in --spent, "
                    + "or answer at a terminal. \(Self.tornEnd) "
                    + "Without any log, the budgets count as spent in full.")
        }
    }

    private func ask(assuming assumed: GrantTerms.Loss) async throws -> GrantTerms.Loss? {
        output.remark("Fetching the audit logs through the gateway.")
        var fetched = try reader()
        await fetched.fetch(from: exchange.address, in: session)
        var figures = fetched.figures
        while true {
            show(figures)
            let words = answer(to: figures)
            let word = words.joined(separator: " ").lowercased()
            if word == Self.consent(to: figures), figures.obstacle == nil { return .logged(figures.charges) }
            // The question is asked again, because a copy needs its own word.
            if word == "yes", figures.obstacle == nil { continue }
            if ["", "no", "yes"].contains(word) { break }
            do {
                var reader = fetched
                for file in words { try await reader.read(file: file) }
                figures = reader.figures
            } catch let failure as CommandFailure {
                output.remark("Warning: \(failure.sentence)")
            }
        }
        output.remark("Without figures, this counts as spent: \(assumed.words), whatever other members answer.")
        let question = "Stop all payments under budgets for up to one window?"
        guard (try? Confirmation.ask(question, isGiven: false, in: session)) != nil else { return nil }
        output.remark(Self.repair)
        return assumed
    }

    private static func consent(to figures: LoggedFigures) -> String { figures.doubtOfCopies == nil ? "yes" : "copy" }

    private func answer(to figures: LoggedFigures) -> [String] {
        if figures.obstacle == nil, figures.doubtOfCopies != nil {
            if figures.cutCopies.isEmpty || !figures.gapsBesideCopies.isEmpty {
                output.remark("Warning: A log may be missing that has no usable copy. NONE of its payments is counted.")
            }
            output.remark("Do you accept these incomplete figures, although that can cost one more budget?")
            output.prompt("Type copy, no, or the names of all further files: ")
        } else if figures.obstacle == nil {
            let since = Moment(milliseconds: figures.since).text
            output.remark("Do these logs have all that any instance has signed since \(since)?")
            output.prompt("Type yes, no, or the names of all further files: ")
        } else {
            output.remark("To use only your own copies, run the command with --spent FILE. \(Self.tornEnd)")
            output.prompt("Type the names of the files that are missing, or nothing: ")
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
        if let obstacle = figures.obstacle { return output.remark("These logs give no figures. \(obstacle)") }
        output.remark("Spent, \(GrantTerms.Loss.logged(figures.charges).words).")
        output.remark(
            "A hostile gateway can cut a log, so compare the last entries with the time of your last payment. "
                + "A log that was cut, or a missing one, costs one more budget.")
    }
}

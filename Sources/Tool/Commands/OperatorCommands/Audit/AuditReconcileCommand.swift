// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import AuditLog
import Books
import CommandKit
import Contract
import GatewayAccess
import Members
import NodeAccess
import Operations
import PaymentCommands
import PaymentLists
import Quorum
import QuotedText
import Session
import Signer
import TextFormats
import VerifiedLog

/// `renclave audit reconcile`
struct AuditReconcileCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "reconcile", abstract: "Compare the audit log with on-chain activity, and write a statement.",
        discussion: """
            Reports what was paid, and anything that left your wallets without a matching signature in the log. Run it \
            on a machine other than the server, with nodes that you trust. If you don't specify files, it fetches the \
            logs, the rules and the named wallets.

            The exit status is 1 if anything is unexplained, and 3 if some checks couldn't be completed.
            """,
        examples: [
            "renclave audit reconcile --node base=URL --month 2027-01 --statement january",
            "renclave audit reconcile --node base=URL --state reconcile.json --notify URL",
        ])

    /// The terminal and a notice name only so many findings. The statement and --json have all.
    private static let mostFindings = (terminal: 50, notice: 3)

    @OptionGroup var log: AuditOptions
    @OptionGroup var node: NodeOptions
    @OptionGroup var scope: ReconcileScopeOptions
    @OptionGroup var outputs: ReconcileOutputOptions

    @OptionGroup var notice: ReconcileNoticeOptions

    @Flag(help: "With --state, acknowledge this run's findings so that later runs don't report them again.")
    var acknowledge = false

    @Flag(help: "Print one JSON object: result, findings, scope, and chains with their balances.")
    var json = false

    func validate() throws {
        guard !acknowledge || scope.state != nil else { throw ValidationError("--acknowledge requires --state.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let (nodes, manifests) = (try node.readers(in: session), try await log.manifests(in: session))
        guard let manifest = manifests.own.last else { throw QuorumOptions.missing }
        guard !nodes.isEmpty else { throw CommandFailure.misuse("Add --node CHAIN=URL for each chain.") }
        let chat = try notice.chat(in: session)
        var terms = try scope.terms(quorumKey: manifest.quorumKey.fingerprint, in: session)
        let output = session.output
        terms.slices = SliceStore(
            prefix: progressPrefix(of: terms, manifest, in: session), say: { output.remark($0) },
            progress: { step, done, total in output.record(.step("reading \(step)", done: done, total: total)) })
        terms.repeatsFindings = outputs.evidence != nil
        let files = try outputs.prepare(manifests: manifests.all)
        if let evidence = outputs.evidence, manifests.all.count > manifests.own.count {
            try LogCompanions.save(manifests.uploads, in: evidence)
        }
        var result = await Reconciliation(terms, nodes: nodes)
        let sources = ReconcileSources(
            log: log, scope: scope, manifests: manifests,
            attestation: try RunAttestation(under: manifests, log.accepted, in: session), evidence: files.evidence,
            session: session)
        let deposits = try scope.wallets.addDeposits(to: &result, in: session)
        let reach = try await sources.add(to: &result)
        await result.run(withLogsUntil: reach)
        var refusal: CommandFailure?
        if let deposits { refusal = await scope.wallets.check(deposits, in: &result, nodes: nodes, on: session.output) }
        try show(result, on: session.output)
        let isTold = await tell(result, of: manifest, to: chat, on: session.output)
        try files.write(result, ofQuorum: manifest.manifest.namespace.name)
        if isTold, let next = result.checkpoint(acknowledging: acknowledge) { try scope.save(next) }
        result.discardFinishedSlices()
        if let refusal {
            session.output.failure(refusal)
            return .failed
        }
        return switch result.verdict {
        case .clean: .done
        case .notChecked: .incomplete
        case .unexplained: .failed
        }
    }

    /// Saved slices are trusted like the node, so they never go into the evidence, which changes hands.
    private func progressPrefix(
        of terms: Reconciliation.Terms, _ manifest: CheckedManifest, in session: CommandSession
    ) -> String? {
        let period = terms.until.map { "-\($0)" } ?? ""
        if let state = scope.state { return state + period }
        let caches = [session.environment("XDG_CACHE_HOME"), session.environment("HOME").map { "\($0)/.cache" }]
        guard let cache = caches.compactMap(\.self).first(where: { $0.hasPrefix("/") }) else { return nil }
        return "\(cache)/renclave/\(Hex.encode(manifest.quorumKey.fingerprint).prefix(16))\(period)"
    }

    private func lines(of result: Reconciliation, most: Int) -> [String] {
        let findings = result.findings
        let rest = findings.count > most ? ["There are \(findings.count - most) more findings."] : []
        return findings.prefix(most).map(\.line) + rest
    }

    private func show(_ result: Reconciliation, on output: CommandOutput) throws {
        if json, let start = result.startSentence { output.remark(start) }
        guard !json else { return try output.json(result.json.line) }
        for (heading, rows) in result.tables { try output.lines([heading] + rows.inColumns.map { "  \($0)" } + [""]) }
        try output.lines(result.budgetLines + result.coverage)
        try output.lines(lines(of: result, most: Self.mostFindings.terminal) + [result.conclusion])
    }

    /// - Returns: false if a notice was due and wasn't delivered.
    private func tell(
        _ result: Reconciliation, of manifest: CheckedManifest, to chat: ReconcileNoticeOptions.Chat?,
        on output: CommandOutput
    ) async -> Bool {
        guard let chat, result.verdict != .clean else { return true }
        let head = "renclave audit reconcile, \(manifest.manifest.namespace.name): \(result.conclusion)"
        let lines = [head] + lines(of: result, most: Self.mostFindings.notice)
        guard let cause = await chat.failure(posting: lines, result: result.verdict.rawValue) else { return true }
        output.failure(.failed("The chat notice couldn't be delivered: \(cause). Check the notification URL."))
        return false
    }
}

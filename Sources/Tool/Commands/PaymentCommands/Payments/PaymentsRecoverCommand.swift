// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Quorum
import QuotedText
import Session
import Signer
import SignerAPI
import SignerClient
import TextFormats
import Timing
import VerifiedLog

/// `renclave payments recover`
struct PaymentsRecoverCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover", abstract: "Compare the journal with the audit log, including archived files.",
        discussion: """
            A signer imports what the gateways' logs have by itself. This command also reads files and archives, looks \
            up each imported transaction on the node, and lists the payments that it can't resolve. It doesn't send \
            any transactions.
            """,
        examples: ["renclave payments recover", "renclave payments recover audit.jsonl.1 audit.jsonl"])

    @Argument(
        help: ArgumentHelp("Copies of the gateways' AUDIT_FILE, oldest first.", valueName: "file"),
        completion: .file())
    var files: [String] = []

    @Option(
        help: ArgumentHelp("Also read this archive, or a signer's copy. Can be repeated.", valueName: "folder"),
        completion: .directory)
    var archive: [String] = []

    @Flag(help: "Read the logs from their beginning, including gaps that were confirmed before.")
    var wholeLog = false

    @Flag(help: "Print one JSON object: signatures, unsettled, conflicts, obstacles.")
    var json = false

    @OptionGroup var signer: SignerAccessOptions

    func validate() throws {
        guard files.isEmpty || archive.isEmpty else { throw ValidationError("Use either files or --archive.") }
        guard !files.contains(where: MemberFiles.isDirectory) else {
            throw ValidationError("To read an archive or a signer's copy, pass its folder with --archive.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let access = signer.access
        let manifests = try access.own.savedManifests(in: session)
        guard !manifests.isEmpty else { throw QuorumOptions.missing }
        _ = try RunAttestation(under: LogManifests(own: manifests), access.accepted, in: session)
        for path in files + archive where !MemberFiles.isStandardInput(path) && !MemberFiles.exists(path) {
            throw CommandFailure.failed("The audit log \(path.quoted) does not exist.")
        }
        return try await GatewayClient.withClients(of: [access.gateway.address(in: session)], in: session) { clients in
            // A token that may not read the log is an error, not a gap in the log.
            if files.isEmpty { _ = try await GatewayLogs(since: Moment.now.milliseconds, at: clients[0]) }
            let log = PaymentLog(
                at: clients[0], trust: CallerLogTrust(access: access, session: session), files: files, archives: archive
            )
            return try await signer.withClient(in: session) { try await recover($0, from: log, in: session) }
        }
    }

    private func recover(
        _ client: SignerClient, from log: PaymentLog, in session: CommandSession
    ) async throws -> CommandStatus {
        let run = RecoveryRun(call: client.recover, clock: SystemClock()) { session.output.remark($0) }
        let outcome = try await run.importEntries(of: log, fromBookmark: files.isEmpty && !wholeLog)
        let obstacles = try await run.finish(outcome)
        let unsettled = try await unsettled(at: client, among: outcome.addresses)
        try report(outcome, unsettled: unsettled, obstacles: obstacles, in: session)
        return obstacles.isEmpty && !unsettled.contains { $0.state == .outcomeUnknown } ? .done : .failed
    }

    // MARK: The result

    /// The payments with an id that are neither paid nor ended.
    private func unsettled(at client: SignerClient, among addresses: [String]) async throws -> [ReportedPayment] {
        var found: [ReportedPayment] = []
        for state in [StateName.outcomeUnknown, .stuck, .sent, .waiting] {
            var before: Int64?
            repeat {
                let page = try await client.list(
                    PaymentSelection(state: state, before: before, limit: PaymentSelection.limits.upperBound))
                found += page.filter { addresses.contains($0.from) && $0.id != nil }
                before = page.count == SignerClient.longestPage ? page.last?.number : nil
            } while before != nil
        }
        return found
    }

    private func report(
        _ outcome: RecoveryRun.Outcome, unsettled: [ReportedPayment], obstacles: [String],
        in session: CommandSession
    ) throws {
        let count = outcome.signatureCount
        guard !json else {
            let result = JSONValue.fields([
                "signatures": .number(count), "unsettled": .array(unsettled.map(\.json)),
                "conflicts": .array(outcome.conflicts.map(JSONValue.string)),
                "obstacles": .array(obstacles.map(JSONValue.string)),
            ])
            return try session.output.json(result.line)
        }
        let signed = "\(count) signed \(count == 1 ? "transaction" : "transactions")"
        let period = outcome.period.map { times in
            let start = times.lowerBound == 0 ? "" : " from \(Moment(milliseconds: times.lowerBound).text)"
            return "\(start) to \(Moment(milliseconds: times.upperBound).text)"
        }
        var lines = ["The audit log\(period ?? "") has \(signed) from this signer's addresses. Nothing was sent."]
        if !unsettled.isEmpty {
            lines.append("Not settled:")
            lines += unsettled.map { "  \(($0.handle ?? "").quoted) \($0.words)" }
        }
        if obstacles.isEmpty, unsettled.contains(where: { $0.state == .outcomeUnknown }) {
            lines.append(
                "The journal has every payment ID, but some outcomes are unknown. Those IDs won't be paid again.")
        } else if obstacles.isEmpty {
            lines.append(
                "The journal has every payment of that period. Send your lists again: those IDs won't be paid twice.")
        } else {
            lines += ["The journal may still be incomplete."] + obstacles.map { "  \($0)" }
            lines.append(
                "Run this again with complete logs, adding --archive FOLDER for archived files. If the signer has "
                    + "stopped, and no paid ID is missing from the journal, run: "
                    + "renclave payments confirm\(signer.repeated)")
        }
        try session.output.lines(lines)
    }
}

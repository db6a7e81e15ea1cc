// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import AuditLog
import AuditReader
import CommandKit
import Contract
import GatewayAccess
import Members
import Networks
import Operations
import Protocol
import Quorum
import Session
import Signer
import TextFormats

/// `renclave payments recover`
struct PaymentsRecoverCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover", abstract: "Rebuild a lost or outdated journal from the audit log.",
        discussion: """
            Verifies the audit log, looks up each signed transaction on the node, and lists the payments that it can't \
            resolve. It doesn't send any transactions. If you pass no files, it fetches the logs from the gateway, \
            which requires a member's token.
            """,
        examples: ["renclave payments recover", "renclave payments recover audit.jsonl.1 audit.jsonl"])

    /// On an EVM chain, a survey that still finds news after so many is only following new blocks.
    private static let mostSurveys = 1000
    /// Most recoveries take fewer surveys than this, so these get no pause and no remark.
    private static let quickSurveys = 10
    /// Over twice as long as it takes on Tron until every earlier transaction has expired.
    private static let longestExpiry = Duration.seconds(900)

    @Argument(
        help: ArgumentHelp("Copies of the gateways' AUDIT_FILE, oldest first.", valueName: "file"),
        completion: .file())
    var files: [String] = []

    @Flag(help: "Print one JSON object: signatures, unsettled, conflicts, obstacles.")
    var json = false

    @OptionGroup var signer: SignerAccessOptions

    private static let mostFlaws = 8

    func run(in session: CommandSession) async throws -> CommandStatus {
        // The first call stops the signer, so mistakes in the command line must show before it.
        guard try !signer.access.own.savedManifests(in: session).isEmpty else { throw QuorumOptions.missing }
        if let missing = files.first(where: { !MemberFiles.isStandardInput($0) && !MemberFiles.exists($0) }) {
            throw CommandFailure.failed("The audit log \(missing.quoted) does not exist.")
        }
        return try await signer.withClient(in: session) { client in
            var log = LoggedPayments(accounts: try await begin(at: client, in: session))
            var obstacles = try await readLogs(into: &log, in: session)
            if log.hasOtherPayers {
                session.output.remark(
                    "Warning: The audit log contains Solana or Tron payments from addresses that this signer "
                        + "doesn't serve. If those addresses use this journal, also run the recovery with their "
                        + "wallets and nodes.")
            }
            obstacles += try await importRequests(of: log, into: client)
            var conflicts: Set<String> = []
            for page in log.pages(of: SignerClient.recoveryPage) + [[]] {
                let answer = try await client.recover(page)
                conflicts.formUnion(answer.texts("conflicts"))
                try await awaitOutcomes(after: answer, of: log, at: client, in: session)
            }
            obstacles += conflicts.sorted().map {
                """
                The audit log and the journal have different payments with the ID \($0.shown). Either or both may have \
                been paid. Check both on-chain, and don't repeat one that was mined or can still be mined.
                """
            }
            if obstacles.isEmpty {
                obstacles = try await client.recover([], isComplete: true).list("obstacles").map { obstacle in
                    (obstacle.text("error") ?? "") + (obstacle.text("hint").map { " Hint: \($0)." } ?? "")
                }
            }
            let unsettled = try await unsettled(at: client, among: log.accounts.map(\.address))
            try report(log, unsettled: unsettled, conflicts: conflicts.sorted(), obstacles: obstacles, in: session)
            return obstacles.isEmpty && !unsettled.contains { $0.state == .outcomeUnknown } ? .done : .failed
        }
    }

    /// Stops the signer. A gateway can have a lost request signed late, so the log is read only after its expiry.
    private func begin(at client: SignerClient, in session: CommandSession) async throws -> [LoggedPayments.Account] {
        var answer = try await client.recover([])
        session.output.remark("The signer won't make any payments until this recovery is complete.")
        answer = try await awaitExpiry(after: answer, at: client, in: session)
        return answer.list("accounts").compactMap { account in
            guard let chain = account.text("chain_id").flatMap(ChainName.init), let address = account.text("address")
            else { return nil }
            return LoggedPayments.Account(network: chain.network, chainID: chain.id, address: address)
        }
    }

    /// - Returns: the first response that doesn't wait for earlier transactions to expire.
    private func awaitExpiry(
        after first: JSONValue, at client: SignerClient, in session: CommandSession
    ) async throws -> JSONValue {
        var answer = first
        if answer.member("awaits_expiry") == .bool(true) { session.output.remark(SignerClient.expiryRemark) }
        let deadline = ContinuousClock.now + Self.longestExpiry
        while answer.member("awaits_expiry") == .bool(true) {
            guard .now < deadline else {
                throw CommandFailure.failed(
                    "The node's finalized block is behind or isn't advancing, so the recovery can't continue.",
                    hint: "Check the node with renclave doctor --node CHAIN=URL, and then run this command again.")
            }
            try await Task.sleep(for: .seconds(1))
            answer = try await client.recover([])
        }
        return answer
    }

    /// On Solana and Tron, proving that a transaction was never mined takes any number of surveys.
    private func awaitOutcomes(
        after first: JSONValue, of log: LoggedPayments, at client: SignerClient, in session: CommandSession
    ) async throws {
        let provesAbsence = log.accounts.contains { $0.network != .ethereum }
        var answer = first
        for count in 0..<(provesAbsence ? Int.max : Self.mostSurveys) {
            if answer.member("up_to_date") == .bool(true) { return }
            if count == Self.quickSurveys {
                session.output.remark("Waiting for the node, while the signer finds out which transactions were mined.")
            }
            let next = ContinuousClock.now + .milliseconds(250)
            answer = try await awaitExpiry(after: client.recover([]), at: client, in: session)
            if provesAbsence, count >= Self.quickSurveys { try await Task.sleep(until: next) }
        }
    }

    /// - Returns: why the journal may lack rejections.
    private func importRequests(of log: LoggedPayments, into client: SignerClient) async throws -> [String] {
        do {
            for page in log.requestPages(of: SignerClient.recoveryPage, at: .now) {
                try await client.recover(requests: page)
            }
            return []
        } catch let refusal as SignerRefusal where refusal.reason == Reason.unknownField.rawValue {
            return ["The signer is too old to import rejections, so it could pay a rejected ID. Upgrade the signer."]
        }
    }

    // MARK: The log

    /// - Returns: why the logs may lack signatures.
    private func readLogs(into log: inout LoggedPayments, in session: CommandSession) async throws -> [String] {
        let access = signer.access
        let manifests = try access.own.savedManifests(in: session)
        guard let manifest = manifests.last else { throw QuorumOptions.missing }
        let attestation = try RunAttestation(under: manifests, access.accepted, in: session)
        return try await GatewayClient.withClients(of: [access.gateway.address(in: session)], in: session) { clients in
            let gateway = clients[0]
            // Whatever was signed before this moment is in a log that has the head.
            var heads: [Receipt] = []
            var gaps: [String] = []
            do {
                heads = [try await gateway.auditHead()]
                if !files.isEmpty, try await gateway.runs(of: manifest.quorumKey).count > 1 {
                    gaps.append(
                        "Copied files can't prove that a fleet's logs are complete. Run this command without files.")
                }
            } catch {
                gaps.append(
                    """
                    The enclave didn't report its latest audit log entry. \
                    \((error as? CommandFailure)?.sentence ?? "")
                    """)
            }
            var reader = AuditLogReader(attestation, expecting: heads)
            func take(_ line: AuditLine) throws {
                if let flaw = line.flaw {
                    // Another copy may be whole.
                    guard line.isOfCopy else { throw flaw }
                    if gaps.count < Self.mostFlaws { gaps.append(flaw.sentence) }
                }
                if let entry = line.entry { log.add(entry) }
            }
            if files.isEmpty {
                let found = try await reader.read(from: gateway, take)
                gaps += found.missing + found.losses
                for sentence in found.lateLogs { session.output.remark("Warning: \(sentence)") }
            } else {
                for path in files { try await reader.read(file: path, take) }
            }
            if !reader.check.missing.isEmpty {
                let end = log.lastTime.map { "end at \(Moment(milliseconds: $0).text)" } ?? "are empty"
                gaps.append("The logs \(end), but the enclave has later entries.")
            }
            return gaps
        }
    }

    // MARK: The result

    /// The payments with an id that are neither paid nor ended.
    private func unsettled(at client: SignerClient, among addresses: [String]) async throws -> [ReportedPayment] {
        var found: [ReportedPayment] = []
        for state in [StateName.outcomeUnknown, .stuck, .sent, .waiting] {
            var before: Int64?
            repeat {
                let page = try await client.list(state: state.rawValue, before: before, limit: SignerClient.longestPage)
                found += page.filter { addresses.contains($0.json.text("from") ?? "") && $0.json.text("id") != nil }
                before = page.count == SignerClient.longestPage ? page.last?.number : nil
            } while before != nil
        }
        return found
    }

    private func report(
        _ log: LoggedPayments, unsettled: [ReportedPayment], conflicts: [String], obstacles: [String],
        in session: CommandSession
    ) throws {
        guard !json else {
            let result = JSONValue.fields([
                "signatures": .number(log.count), "unsettled": .array(unsettled.map(\.json)),
                "conflicts": .array(conflicts.map(JSONValue.string)),
                "obstacles": .array(obstacles.map(JSONValue.string)),
            ])
            return try session.output.json(result.line)
        }
        let signed = "\(log.count) signed \(log.count == 1 ? "transaction" : "transactions")"
        var lines = ["The audit log contains \(signed) from this signer's addresses. Nothing was sent."]
        if !unsettled.isEmpty {
            lines.append("Not settled:")
            lines += unsettled.map { "  \(($0.handle ?? "").quoted) \($0.words)" }
        }
        if obstacles.isEmpty, unsettled.contains(where: { $0.state == .outcomeUnknown }) {
            lines.append(
                "The journal has every payment ID, but some outcomes are unknown. Those IDs won't be paid again.")
        } else if obstacles.isEmpty {
            lines.append("The journal is complete. Send your lists again: only unpaid IDs will be paid.")
        } else {
            lines += ["The journal may still be incomplete."] + obstacles.map { "  \($0)" }
            lines.append(
                "Run this again with complete logs. If you are sure that no paid ID is missing from the "
                    + "journal, run: renclave payments confirm\(signer.repeated)")
        }
        try session.output.lines(lines)
    }
}

extension JSONValue {
    fileprivate func texts(_ name: String) -> [String] {
        list(name).compactMap { if case .string(let text) = $0 { text } else { nil } }
    }
}

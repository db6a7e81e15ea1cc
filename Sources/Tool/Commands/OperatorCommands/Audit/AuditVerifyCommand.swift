// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Attestation
import AuditLog
import AuditReader
import CommandKit
import Contract
import GatewayAccess
import Operations
import Protocol
import Quorum
import Rules
import Session
import TextFormats
import VerifiedLog

/// `renclave audit verify`
struct AuditVerifyCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify", abstract: "Check that an audit log is intact and comes from your enclaves.",
        discussion: """
            Detects entries that were changed, removed, reordered, duplicated or truncated, and entries from other \
            enclaves. Entries missing from the end, or a whole run removed at a restart, can be detected only with \
            --receipt or --head. If you don't specify files, it fetches the logs from the gateway and its peers, and \
            also verifies their copies of each other's logs.
            """,
        examples: ["renclave audit verify audit.jsonl --head", "renclave audit verify"])

    @OptionGroup var log: AuditOptions

    @Option(
        help: ArgumentHelp(
            "Check that the log has the entry for this receipt, or for a response that contains a receipt.",
            valueName: "file"),
        completion: .file())
    var receipt: [String] = []

    @Flag(help: "Ask the enclave for its latest entry, and check that the log contains it.")
    var head = false

    @Option(
        help: ArgumentHelp(
            "Require all entries since this date or time, in UTC. Earlier files may be missing.", valueName: "time"))
    var since: Moment?

    func run(in session: CommandSession) async throws -> CommandStatus {
        var expected = try receipt.map {
            try Self.receipt(in: $0.hasPrefix("{") ? Array($0.utf8) : MemberFiles.read($0, "receipt", in: session))
        }
        if head {
            expected.append(
                try await GatewayClient.withClient(of: log.gateway.address(in: session), in: session) {
                    try await $0.auditHead()
                })
        }
        var counts: [AuditEvent.Kind: Int] = [:]
        let scope = AuditOptions.Scope(since: since?.milliseconds, receipts: expected, checksAllCopies: true)
        let (check, gaps) = try await log.read(scope, in: session) { line in
            if let flaw = line.flaw { throw flaw }
            if let kind = line.entry?.event.kind { counts[kind, default: 0] += 1 }
        }
        if let shortfall = gaps.start.shortfall(now: session.clock().milliseconds) { throw shortfall }
        if let missing = check.missing.first {
            throw CommandFailure.failed(
                "The audit log's entry \(missing.name) is missing or doesn't match the "
                    + "\(missing.nonce == nil ? "receipt" : "head").",
                hint: """
                    Specify the log files of all instances, and any archive with --archive. If you already did, \
                    entries were removed or the receipt is forged.
                    """)
        }
        let count = counts.values.reduce(0, +)
        guard count > 0 else { throw CommandFailure.failed("The audit log has no entries.") }
        let kinds: [(String, AuditEvent.Kind)] = [
            ("Runs", .start), ("Rules loaded", .rules), ("Signatures", .signature), ("Exports", .export),
            ("Waits", .wait), ("Approvals", .approval), ("Rejections", .rejection), ("Refusals", .refusal),
        ]
        try session.output.lines(
            ["All \(count) entries come from your enclaves and form an unbroken sequence."]
                + LabelledLines(kinds.map { ($0, "\(counts[$1] ?? 0)") } + [("Receipts found", "\(expected.count)")])
                .lines + gaps.marks)
        session.output.remark(
            head
                ? """
                This doesn't rule out that entries from before a restart were removed. To check that, add --receipt.
                """
                : "This doesn't rule out missing entries at the end of the log or before a restart. To check "
                    + "that, add --head, and --receipt with later receipts."
        )
        try gaps.requireAllInstances()
        return .done
    }

    private static func receipt(in bytes: [UInt8]) throws(CommandFailure) -> Receipt {
        guard let json = try? JSONValue(parsing: bytes), let receipt = Receipt(json.member("receipt") ?? json) else {
            throw .failed("This file isn't a receipt.", hint: #"Use a gateway response that contains "receipt"."#)
        }
        return receipt
    }
}

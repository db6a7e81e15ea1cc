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

/// `renclave audit verify`
struct AuditVerifyCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify", abstract: "Check that an audit log is whole, and from your enclaves.",
        discussion: """
            It finds entries that were changed, removed, moved, doubled or cut, and those of other enclaves. A missing \
            end, or a whole run that was removed at a restart, shows only against --receipt or --head. Without \
            files, it fetches the logs of the gateway and its peers, and verifies their copies of each other's too.
            """,
        examples: ["renclave audit verify audit.jsonl --head", "renclave audit verify"])

    @OptionGroup var log: AuditOptions

    @Option(
        help: ArgumentHelp("A receipt, or an answer with one, whose entry must be there.", valueName: "file"),
        completion: .file())
    var receipt: [String] = []

    @Flag(help: "Ask the enclave for its last entry, which must be there.")
    var head = false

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
        let (check, gaps) = try await log.read(expecting: expected, checksAllCopies: true, in: session) { line in
            if let flaw = line.flaw { throw flaw }
            if let kind = line.entry?.event.kind { counts[kind, default: 0] += 1 }
        }
        if let missing = check.missing.first {
            throw CommandFailure.failed(
                "The audit log does not have the entry \(missing.name) as its "
                    + "\(missing.nonce == nil ? "receipt" : "head") states it.",
                hint: "Name the files of all instances. If you did, entries were removed, or the receipt is false.")
        }
        let count = counts.values.reduce(0, +)
        guard count > 0 else { throw CommandFailure.failed("The audit log has no entries.") }
        let kinds: [(String, AuditEvent.Kind)] = [
            ("Runs", .start), ("Rules loaded", .rules), ("Signatures", .signature), ("Exports", .export),
            ("Waits", .wait), ("Approvals", .approval), ("Rejections", .rejection), ("Refusals", .refusal),
        ]
        try session.output.lines(
            ["All \(count) entries are from your enclaves, and in an unbroken order."]
                + LabelledLines(kinds.map { ($0, "\(counts[$1] ?? 0)") } + [("Receipts found", "\(expected.count)")])
                .lines + gaps.marks)
        session.output.remark(
            head
                ? "Not proven: that no earlier run was cut or removed at a restart. Only receipts show that."
                : "Not proven: that nothing is missing at the end, or before a restart. --head and later "
                    + "receipts show that."
        )
        try gaps.requireAllInstances()
        return .done
    }

    private static func receipt(in bytes: [UInt8]) throws(CommandFailure) -> Receipt {
        guard let json = try? JSONValue(parsing: bytes), let receipt = Receipt(json.member("receipt") ?? json) else {
            throw .failed("This is not a receipt.", hint: "Use an answer of the gateway that has \"receipt\".")
        }
        return receipt
    }
}

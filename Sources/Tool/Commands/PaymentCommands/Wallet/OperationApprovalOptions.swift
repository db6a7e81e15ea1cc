// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Protocol
import QuotedText
import Session
import TextFormats

/// How a command collects the approvals that a rule demands.
struct OperationApprovalOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Collect approvals as files: the directory for operation.json and the members' NAME.approval files.",
            valueName: "folder"
        ),
        completion: .directory)
    var approvals: String?

    @Flag(help: "If approval is required, wait until the request is approved or rejected in the inbox.")
    var wait = false

    @Option(help: ArgumentHelp("How long to wait with --wait. (default: \(usualSeconds))", valueName: "seconds"))
    var timeout: UInt32?

    private static let usualSeconds: UInt32 = 3600

    func validate() throws {
        guard wait || timeout == nil else { throw ValidationError("--timeout requires --wait.") }
        guard !wait || approvals == nil else { throw ValidationError("Use either --wait or --approvals.") }
    }

    /// Makes a call, and throws if it lacks approvals in the end.
    ///
    /// - Parameter advice: what the user should know if people must approve.
    func ask(
        _ call: WalletRequest.Call, _ source: WalletSource, _ client: WalletClient, advice: String?,
        in session: CommandSession, _ fields: (inout JSONObject) -> Void
    ) async throws -> WalletClient.Exchange {
        if let approvals { return try await ask(call, source, client, withFilesIn: approvals, in: session, fields) }
        let exchange = try await client.ask(call, source, fields)
        if wait { return try await decision(after: exchange, client, advice: advice, to: session.output) }
        guard let refusal = GatewayRefusal(exchange.answer), refusal.lacksApprovals else { return exchange }
        if let cause = refusal.cause { session.output.remark(cause) }
        guard let request = refusal.inboxRequest else {
            throw CommandFailure.failed(
                refusal.sentence,
                hint: """
                    The request isn't in the inbox. To collect approvals as files, run the command again with \
                    --approvals FOLDER.
                    """)
        }
        if let advice { session.output.remark(advice) }
        throw CommandFailure.waitingForApproval(
            refusal.error,
            next: [
                "Approvers run: renclave inbox approve \(request)",
                "Then run this command again, or add --wait. For approvers who are offline, add --approvals FOLDER.",
            ])
    }

    /// Sends the same body again until the answer is final.
    private func decision(
        after first: WalletClient.Exchange, _ client: WalletClient, advice: String?, to output: CommandOutput
    ) async throws -> WalletClient.Exchange {
        let seconds = timeout ?? Self.usualSeconds
        var (wait, exchange, told) = (ApprovalWait(limit: .seconds(seconds), at: .now), first, "")
        while let refusal = GatewayRefusal(exchange.answer), refusal.lacksApprovals || refusal.isTemporary {
            let isFirst = wait.request == nil
            do {
                if refusal.lacksApprovals { try wait.note(refusal) }
            } catch {
                throw CommandFailure.failed(error.sentence, hint: error.hint)
            }
            if refusal.lacksApprovals, refusal.error != told {
                output.remark("Waiting for approval: \(refusal.error)")
                if isFirst, let cause = refusal.cause { output.remark(cause) }
                told = refusal.error
            }
            if isFirst, let request = wait.request {
                if let advice { output.remark(advice) }
                output.remark("Waiting up to \(seconds) s. Approvers run: renclave inbox approve \(request)")
            }
            guard let next = wait.nextAsking(at: .now) else {
                guard let request = wait.request else { break }
                throw CommandFailure.waitingForApproval(
                    "No decision after \(seconds) s. The request stays in the inbox.",
                    next: [
                        "Approvers run: renclave inbox approve \(request)",
                        "Run this command again to keep waiting, or to get the result.",
                    ])
            }
            try await Task.sleep(until: next)
            // The inbox outlives a restart of the gateway, so the wait does too.
            exchange = (try? await client.send(first.call, first.request)) ?? exchange
        }
        return exchange
    }

    /// Makes a call with the approvals so far. If they are too few, it saves what members must approve.
    private func ask(
        _ call: WalletRequest.Call, _ source: WalletSource, _ client: WalletClient, withFilesIn approvals: String,
        in session: CommandSession, _ fields: (inout JSONObject) -> Void
    ) async throws -> WalletClient.Exchange {
        let path = Directory.path(of: "operation.json", in: approvals)
        let saved =
            MemberFiles.exists(path) ? try OfferedOperation(MemberFiles.read(path, "operation", in: session)) : nil
        let files = Directory.files(in: approvals).map { Directory.path(of: $0, in: approvals) }
        let given =
            saved == nil ? [] : try OperationApproval.all(in: files.filter { $0.hasSuffix(".approval") }, in: session)
        let exchange = try await client.ask(call, source) { object in
            fields(&object)
            object.write(WalletCalls.request.approvals, given.isEmpty ? nil : given) { $1.write(to: &$0) }
            object.write(WalletCalls.request.validUntil, saved?.end.milliseconds)
        }
        if let refusal = GatewayRefusal(exchange.answer), refusal.reason == "bad_approval" {
            throw CommandFailure.failed(
                "The approvals in the directory \(approvals.quoted) are for a different operation, or have expired.",
                hint: "Pass a new directory to --approvals.")
        }
        guard exchange.answer.status == 403, let wanted = try? OfferedOperation(exchange.answer.body) else {
            return exchange
        }
        let sentence =
            "This needs \(wanted.needed) member \(wanted.needed == 1 ? "approval" : "approvals") by \(wanted.end.text)"
        if saved == nil {
            try Directory.make(approvals)
            try FileBatch.write(wanted.json.span, to: path, mode: 0o644, force: false, remarkingOn: session.output)
        } else if saved?.message != wanted.message {
            throw CommandFailure.failed(
                "The directory \(approvals.quoted) is already in use for a different operation.",
                hint: "Use a new --approvals directory for each operation.")
        }
        throw CommandFailure.waitingForApproval(
            "\(sentence) (\(given.count) so far).",
            next: [
                "Each member runs: renclave approve-operation \(path.shellWord) --output \(approvals.shellWord)",
                "Then run this command again.",
            ])
    }
}

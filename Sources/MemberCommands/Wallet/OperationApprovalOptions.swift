// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import Protocol
import TextFormats

/// How a command collects the approvals that a rule demands.
struct OperationApprovalOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "If members must approve: the folder for operation.json and their NAME.approval files.", valueName: "folder"
        ),
        completion: .directory)
    var approvals: String?

    /// Makes a call with the approvals so far. If they are too few, it saves what members must approve.
    func ask(
        _ call: WalletRequest.Call, _ source: WalletSource, _ client: WalletClient, in session: CommandSession,
        _ fields: (inout JSONObject) -> Void
    ) async throws -> WalletClient.Exchange {
        let path = approvals.map { Directory.path(of: "operation.json", in: $0) }
        let saved = try path.flatMap {
            MemberFiles.exists($0) ? try OfferedOperation(MemberFiles.read($0, "operation", in: session)) : nil
        }
        let files =
            approvals.map { folder in Directory.files(in: folder).map { Directory.path(of: $0, in: folder) } } ?? []
        let given =
            saved == nil ? [] : try OperationApproval.all(in: files.filter { $0.hasSuffix(".approval") }, in: session)
        let exchange = try await client.ask(call, source) { object in
            fields(&object)
            object.write(WalletCalls.request.approvals, given.isEmpty ? nil : given) { $1.write(to: &$0) }
            object.write(WalletCalls.request.validUntil, saved?.end.milliseconds)
        }
        if let approvals, let refusal = GatewayRefusal(exchange.answer), refusal.reason == "bad_approval" {
            throw CommandFailure.failed(
                "The approvals in \(approvals) are for another operation, or their time is over.",
                hint: "Use a new folder.")
        }
        guard exchange.answer.status == 403, let wanted = try? OfferedOperation(exchange.answer.body) else {
            return exchange
        }
        let sentence = "\(wanted.needed) members must approve this first, by \(wanted.end.text)."
        guard let approvals, let path else {
            throw CommandFailure.failed(sentence, hint: "Run the command again with --approvals FOLDER.")
        }
        if saved == nil {
            try Directory.make(approvals)
            try FileBatch.write(wanted.json.span, to: path, mode: 0o644, force: false, remarkingOn: session.output)
        } else if saved?.message != wanted.message {
            throw CommandFailure.failed(
                "\(approvals) belongs to another operation.", hint: "Use a new folder for each one.")
        }
        throw CommandFailure.failed(
            "\(sentence) Approvals so far: \(given.count).",
            hint:
                "Each runs: renclave approve-operation \(path.shellWord) --output \(approvals.shellWord). Then "
                + "run this command again."
        )
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Chains
import CommandKit
import Contract
import GatewayAccess
import Intent
import Networks
import Protocol
import Quorum
import QuotedText
import Rules
import Session
import TextFormats
import Wallets

/// `renclave wallet sign`
struct WalletSignCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "sign", abstract: "Review a transaction or message, and sign it.",
        discussion: """
            For Ethereum, a transaction is JSON as for eth_signTransaction, or the unsigned bytes in hexadecimal. For \
            Bitcoin it is a PSBT, and for Solana a transaction or its message, in binary or as text. The command \
            prints the signed transaction or the signature. It doesn't send anything to a chain.
            """,
        examples: [
            "renclave wallet sign hot.wallet --chain ethereum --transaction payment.json",
            "renclave wallet sign hot.wallet --chain bitcoin --transaction pay.psbt --wait",
            "renclave wallet sign hot.wallet --chain solana --message hello --dry-run",
        ])

    @OptionGroup var wallet: WalletSourceOptions
    @OptionGroup var place: ChainOptions

    @Option(help: ArgumentHelp("The transaction, or - for standard input.", valueName: "file"), completion: .file())
    var transaction: String?

    @Option(help: ArgumentHelp("Sign this text as a message.", valueName: "text"))
    var message: String?

    @Option(help: ArgumentHelp("Sign these hex-encoded bytes as a message.", valueName: "hex"))
    var messageHex: String?

    @Option(
        help: ArgumentHelp("Sign the exact bytes of this file as a message.", valueName: "file"), completion: .file())
    var messageFile: String?

    @Option(help: ArgumentHelp("Sign EIP-712 typed data, in JSON.", valueName: "file"), completion: .file())
    var typedData: String?

    @Option(
        help: ArgumentHelp("Sign a 32-byte hash, for anything that can't be sent as a transaction.", valueName: "hex"))
    var digest: String?

    @Option(help: ArgumentHelp("Sign an EIP-7702 authorization, in JSON.", valueName: "file"), completion: .file())
    var authorization: String?

    @Option(help: ArgumentHelp("A note for approvers and the audit log.", valueName: "text"))
    var note: String?

    @Flag(help: "Show what the enclave would decide, without signing. The exit status is 1 unless it would sign.")
    var dryRun = false

    @Flag(help: "Sign without asking.")
    var yes = false

    @OptionGroup var screen: ScreenOptions
    @OptionGroup var approval: OperationApprovalOptions
    @OptionGroup var order: FlexibleOptions
    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var access: WalletClientOptions

    func validate() throws {
        guard
            [transaction, message, messageHex, messageFile, typedData, digest, authorization].count(where: { $0 != nil }
            ) == 1
        else {
            throw ValidationError(
                "Use exactly one of --transaction, --message, --message-hex, --message-file, --typed-data, "
                    + "--digest and --authorization.")
        }
        guard order.flexible == nil || approval.approvals == nil else {
            throw ValidationError(
                """
                --flexible requires the inbox, so it can't be combined with --approvals. Approval files cover the \
                exact bytes.
                """)
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([transaction, messageFile, typedData, authorization] + wallet.files)
        let source = try await wallet.read(through: access, in: session)
        let chain = try place.network(for: source)
        let (kind, text) = try content(in: session)
        let node = try JSONNode(file: text, kind.rawValue, name: kind.rawValue)
        let signable = try CommandFailure.explaining {
            var request = try SigningRequest(kind, node, on: chain, path: place.path())
            request.foreignInputs = .unmarked
            return try request.read()
        }
        try place.requireNamedChain(in: signable.intent)
        if let hint = signable.hint {
            let words =
                "The message will be signed as text. To sign the bytes that its hex digits encode, use --message-hex"
            session.output.remark("Warning: \(kind == .message ? words : hint).")
        }
        let advice = approval.wait ? try order.advice(forWaitingWith: signable.intent) : nil
        let rules = try access.knownRules(in: session)
        screen.show(signable.intent, of: source, note: note, under: rules, on: session.output)
        if !dryRun {
            try Confirmation.demandPossible(isGiven: yes, in: session)
            try Confirmation.ask("Sign this?", isGiven: yes, in: session)
        }
        let signed = try await access.withClient(needsProof: false, in: session) { client in
            try await approval.ask(.sign, source, client, advice: advice, in: session) { object in
                object.write(WalletCalls.request.chain, chain)
                object.write(WalletCalls.request.path, place.pathText)
                object.write(WalletCalls.request.content(kind), node)
                object.write(WalletCalls.request.note, note)
                order.terms?.write(to: &object)
                object.write(WalletCalls.request.dryRun, dryRun ? true : nil)
            }
        }
        return try dryRun
            ? tell(decisionIn: signed, to: session.output) : tell(signed, of: signable, to: session.output)
    }

    private func tell(decisionIn run: WalletClient.Exchange, to output: CommandOutput) throws -> CommandStatus {
        let keys = WalletCalls.answer
        let decision = try run[keys.decision.required()]
        let rule = try run[keys.rule].map { ", under the rule \($0.quoted)" } ?? ""
        let line =
            switch decision {
            case "sign": "The enclave would sign this\(rule)."
            case Reason.approvalRequired.rawValue: "This would wait for approvals\(rule): \(decision)."
            default: "The enclave would refuse this: \(decision)."
            }
        let reasons = try [run[keys.explanation], run[WaitingCause.field].map { try WaitingCause($0).text }]
        var lines: [String] = [line] + reasons.compactMap(\.self)
        if decision == Reason.noGrant.rawValue { lines.append("Ask the members to run: renclave budget grant") }
        try format.json ? output.json(run.answer.json ?? "") : output.lines(lines)
        return decision == "sign" ? .done : .failed
    }

    private func tell(
        _ signed: WalletClient.Exchange, of signable: any Signable, to output: CommandOutput
    ) throws -> CommandStatus {
        let texts = try signed.signedTexts
        guard signable.isAnswered(by: texts) else { throw CommandFailure.forged }
        guard let result = texts.transaction ?? texts.psbt ?? texts.signature else { throw CommandFailure.forged }
        if let stated = texts.identifier { output.remark("Signed. The transaction ID is \(stated).") }
        if result == texts.psbt { output.remark("Signed. Other wallets must still sign their inputs of this PSBT.") }
        try format.json ? output.json(signed.answer.json ?? "") : output.lines([result])
        return .done
    }

    /// What is signed, in JSON.
    private func content(in session: CommandSession) throws(CommandFailure) -> (SigningKind, [UInt8]) {
        if let message { return (.message, JSONValue.string(message).compact()) }
        if let messageHex { return (.message, JSONValue.fields(["hex": .string(messageHex)]).compact()) }
        if let digest { return (.digest, JSONValue.string(digest).compact()) }
        if let typedData { return (.typedData, try MemberFiles.read(typedData, "typed data", in: session)) }
        if let authorization {
            return (.authorization, try MemberFiles.read(authorization, "authorization", in: session))
        }
        if let messageFile {
            let bytes = try MemberFiles.read(messageFile, "message", in: session)
            return (.message, JSONValue.fields(["hex": .hex(bytes)]).compact())
        }
        let bytes = try MemberFiles.read(transaction ?? "-", "transaction", in: session)
        if bytes.beginsAsObject || bytes.withoutLayout.first == UInt8(ascii: "\"") { return (.transaction, bytes) }
        let text =
            bytes.starts(with: "psbt".utf8) || bytes.contains(0)
            ? Base64.encode(bytes) : String(decoding: bytes.withoutLayout, as: UTF8.self)
        return (.transaction, JSONValue.string(text).compact())
    }
}

/// Whether approvals leave the nonce and the fee open.
struct FlexibleOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Keep approvals valid if the nonce or blockhash changes. The ID is your own name for this payment.",
            valueName: "id"))
    var flexible: String?

    @Option(help: ArgumentHelp(#"With --flexible, the maximum fee, such as "0.02 ETH"."#, valueName: "amount"))
    var maxFee: String?

    var terms: FlexibleTerms? {
        guard let flexible, let maxFee else { return nil }
        return FlexibleTerms(identifier: flexible, maxFee: maxFee)
    }

    func validate() throws {
        guard (flexible == nil) == (maxFee == nil) else {
            throw ValidationError("Use --flexible and --max-fee together.")
        }
    }

    /// `--wait` repeats the same bytes, and the approvals are spent on them even if no chain takes them any more.
    func advice(forWaitingWith intent: Intent) throws(CommandFailure) -> String? {
        guard flexible != nil else { return nil }
        if case .transaction(_, .aboutAMinute, _) = intent.subject {
            throw .misuse(
                """
                With --wait, this transaction would expire before it is approved, and would still use up the \
                approvals.
                """,
                hint: "Omit --wait. Once the request is approved, run the command again with a fresh transaction.")
        }
        return "Warning: --wait gets this exact transaction signed. If its nonce is used or it expires in the "
            + "meantime, stop the command and run it again with a fresh transaction."
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Chains
import CommandKit
import Contract
import GatewayAccess
import Intent
import Protocol
import Rules
import Session
import Signer
import TextFormats
import Wallets

/// `renclave wallet sign-batch`
struct WalletSignBatchCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "sign-batch", abstract: "Review many transactions or messages, and sign them in one call.",
        discussion: """
            The file is a JSON list of up to \(Limits.batchRequests.upperBound) POST /sign bodies, such as \
            [{"chain":"ethereum","message":"hello"}]. It can also contain one request per line, or the body of POST \
            /sign/batch. The wallet argument applies to requests that don't specify their own. The command prints one \
            line per request, in order. If a request is refused, the others are still signed, and the exit status is \
            1. With --json, it prints results and receipt.
            """)

    @OptionGroup var wallet: WalletSourceOptions

    @Option(help: ArgumentHelp("The requests, or - for standard input.", valueName: "file"), completion: .file())
    var requests: String

    @Flag(help: "Sign without asking.")
    var yes = false

    @OptionGroup var screen: ScreenOptions
    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var access: WalletClientOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([requests] + wallet.files)
        let shared = try await wallet.read(through: access, in: session)
        var fields = JSONObject(capacity: 16_384)
        shared.write(to: &fields)
        let source = fields.finished()
        let file = try BatchFile(MemberFiles.read(requests, "list of requests", in: session), source: source)
        // A request that cannot be shown is not sent.
        let batch = file.requests.map(BatchRequest.read)
        try await show(batch, sharing: shared, in: session)
        let readable = batch.compactMap { try? $0.get() }.count
        if readable > 0 {
            try Confirmation.demandPossible(isGiven: yes, in: session)
            try Confirmation.ask("Sign \(readable) of \(batch.count) requests?", isGiven: yes, in: session)
        }
        return try await access.withClient(needsProof: false, in: session) { client in
            let answer = try await send(batch, source: source, with: client)
            return try tell(answer, to: batch, from: client.gateway.address, on: session.output)
        }
    }

    private func show(
        _ batch: [Result<BatchRequest, RequestError>], sharing shared: WalletSource, in session: CommandSession
    ) async throws {
        let (rules, output) = (try access.knownRules(in: session), session.output)
        let hasNames = batch.contains { (try? $0.get())?.walletName != nil }
        let inForce = hasNames ? try await access.rulesInForce(in: session) : nil
        for (number, request) in zip(1..., batch) {
            switch request {
            case .failure(let error): output.remark("Request \(number) won't be sent: \(error.message)")
            case .success(let request):
                let wallet = request.hasOwnWallet ? request.ownWallet(under: inForce) : shared
                let key = wallet?.isImportedKey == true ? "with the key" : "at \(request.path)"
                output.remark(
                    "Request \(number), \(key)\(request.hasOwnWallet ? " of the wallet that it specifies" : ""):")
                if let hint = request.signable.hint { output.remark("Warning: \(hint).") }
                screen.show(
                    request.signable.intent, of: wallet, note: request.note, paymentID: request.paymentID,
                    under: rules, on: output)
            }
        }
    }

    private func send(
        _ batch: [Result<BatchRequest, RequestError>], source: [UInt8], with client: WalletClient
    ) async throws -> BatchAnswer {
        do {
            return try await client.signBatch(batch.map { $0.map(\.body) }, source: source)
        } catch let refusal as WalletClient.BatchRefusal {
            throw refusal.answer.refusal(from: client.gateway.address)
        }
    }

    /// Prints nothing unless all results fit their requests.
    private func tell(
        _ answer: BatchAnswer, to batch: [Result<BatchRequest, RequestError>], from address: GatewayAddress,
        on output: CommandOutput
    ) throws -> CommandStatus {
        let outcomes = try zip(batch, answer.results).map { request, result in
            guard result.answer.status == 200 else {
                return (line: "refused: \(GatewayRefusal(result.answer)?.reason ?? "unknown")", isGranted: false)
            }
            return try request.get().outcome(of: result)
        }
        try format.json
            ? output.json(JSONValue.oneLine(answer.json(results: answer.results.map(\.answer.body))))
            : output.lines(outcomes.map(\.line))
        let refused = zip(1..., answer.results).filter { $1.answer.status != 200 }
        for (number, result) in refused {
            output.failure(Self.failure(for: result.answer, from: address), of: "Request \(number)")
        }
        if !refused.isEmpty, refused.count < batch.count {
            output.remark(
                "Not signed: \(refused.count) of \(batch.count). Resend only what was refused. If you resend the "
                    + "others with a new nonce or blockhash, they will be paid twice.")
        }
        return outcomes.allSatisfy(\.isGranted) ? .done : .failed
    }

    private static func failure(for answer: GatewayAnswer, from address: GatewayAddress) -> CommandFailure {
        guard let refusal = GatewayRefusal(answer), refusal.lacksApprovals, let request = refusal.inboxRequest else {
            return answer.refusal(from: address)
        }
        return .waitingForApproval(
            refusal.error,
            next: ["Approvers run: renclave inbox approve \(request)", "Then send this request again."])
    }
}

/// A request of a batch, as the enclave will read it.
private struct BatchRequest {
    let body: [UInt8]
    let signable: any Signable
    let note: String?
    let paymentID: String?
    let path: DerivationPath
    /// Whether the batch's wallet does not apply to it.
    let hasOwnWallet: Bool
    let walletName: String?
    private let sealed: String?
    private let isDryRun: Bool

    static func read(_ node: JSONNode) -> Result<BatchRequest, RequestError> {
        Result { try BatchRequest(node.written) }.mapError {
            $0 as? RequestError ?? RequestError(.badRequest, message: "The request cannot be read.")
        }
    }

    private init(_ body: [UInt8]) throws {
        let fields = try JSONBody(body, WalletRequest.Call.sign.declaration.request)
        var request = try SigningRequest(fields)
        request.foreignInputs = .unmarked
        self.body = body
        signable = try request.read()
        note = try fields[WalletCalls.request.note]
        paymentID = try fields[WalletCalls.request.paymentID]
        path = request.path
        hasOwnWallet = fields.hasSourceField
        walletName = try fields[WalletCalls.source.name]
        sealed = try fields[WalletCalls.source.wallet] ?? fields[WalletCalls.source.otherName]
        isDryRun = try fields.asksForDryRun
    }

    /// For its screen; nil if that has nothing to tell of the wallet.
    func ownWallet(under rules: SigningRules?) -> WalletSource? {
        if let walletName { return rules?.wallet(named: walletName) }
        return sealed.map { WalletSource(sealed: $0) }
    }

    /// The line for an answer with the status 200, and whether the enclave has signed or would sign.
    func outcome(of result: WalletClient.Exchange) throws -> (line: String, isGranted: Bool) {
        guard !isDryRun else {
            let decision = try result[WalletCalls.answer.decision.required()]
            return ("dry run: \(decision)", decision == "sign")
        }
        let texts = try result.signedTexts
        guard signable.isAnswered(by: texts), let line = texts.transaction ?? texts.psbt ?? texts.signature else {
            throw CommandFailure.forged
        }
        return (line, true)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Logging
import Primitives
import Protocol
import Quorum
import Rules
import SecretMemory

extension RequestHandler {
    /// Answers a wallet call, on the thread that its cost calls for.
    func useWallet(_ request: WalletRequest, _ secrets: borrowing Span<UInt8>, for caller: Caller) {
        var pipeline = SigningPipeline(enclave, request.context)
        do {
            try enclave.admit(.wallet)
            let call = try read(request, secrets, &pipeline)
            let work = try WalletWork(call, pipeline)
            let effort = try work.effort()
            if effort == .small, let outcome = try work.outcomeIfOpen() { return answer(outcome, caller) }
            try submit(to: effort == .large ? .long : .general, for: caller) { [self, pipeline] scratch in
                do {
                    answer(try work.outcome(scratch: &scratch), caller)
                } catch {
                    answer(pipeline.refusal(error), caller)
                }
            }
        } catch {
            answer(pipeline.refusal(error), caller)
        }
    }

    /// Finds the caller before anything of the body is read.
    private func read(
        _ request: WalletRequest, _ secrets: borrowing Span<UInt8>, _ pipeline: inout SigningPipeline
    ) throws -> WalletCall {
        func read(_ text: Span<UInt8>, _ arena: SecretArena?) throws -> WalletCall {
            let digest = SHA256.digest(text)
            // Members have no caller's key, and must see the addresses of the wallets that their rules name.
            if request.call != .namedAddress || request.context?.needsCaller == true {
                try pipeline.authenticate(request.call.declaration, bodyDigest: digest)
            }
            let rules = try enclave.read { $0.holdings.rules?.rules }
            let call = try WalletCall(request.call, text, digest: digest, arena: arena, names: rules?.names ?? .none)
            guard call.rulesHash == nil || call.rulesHash == rules?.hash else {
                throw RequestError(
                    .olderRules, "rules_hash", "doesn't match the active rules", hint: "fetch the rules again")
            }
            return call
        }
        if let body = request.body { return try read(secrets.extracting(body.range), enclave.arena) }
        // `MAX_BODY_BYTES` has limited the frame.
        guard let body = request.largeBody else { throw EnclaveError(.malformedMessage) }
        return try read(body.span, nil)
    }

    private func answer(_ outcome: CallOutcome<WalletResult>, _ caller: Caller) {
        send(outcome, to: caller) {
            Payload(.wallet, result: $0)
        } refused: {
            Payload(.wallet, result: WalletResult($0, outcome.record.summary))
        }
    }

    /// Sends an outcome as the result of its operation, or as a code.
    func send<Product>(
        _ outcome: CallOutcome<Product>, to caller: Caller, done: (Product) -> Payload,
        refused: (RefusalMessage) -> Payload
    ) {
        switch outcome.reply {
        case .done(let product):
            caller.send(done(product))
            log(.debug, "answered", caller)
        case .inWords(let refusal):
            caller.send(refused(refusal))
            log(.info, refusal.wanted == nil ? "refused" : "needs approvals", caller, ["reason": "\(refusal.reason)"])
        case .asCode(let failure):
            refuse(failure, caller)
        }
    }

    // MARK: An encrypted phrase

    /// Encrypts a phrase on a worker, whose scratch memory a passphrase needs.
    func sealSeed(_ request: SealSeedRequest, _ secrets: borrowing Span<UInt8>, for caller: Caller) {
        var pipeline = SigningPipeline(enclave, request.context)
        do {
            try enclave.admit(.sealSeed)
            // Only the body tells whether the call concerns a wallet, and so needs a caller.
            let call = try SealedSeedCall(secrets.extracting(request.body.range), arena: enclave.arena)
            if call.delivery.origin != nil || request.context?.needsCaller == true {
                try pipeline.authenticate(GenerateSeed.call, bodyDigest: call.delivery.requestDigest)
            }
            try submit(to: .general, for: caller) { [self, pipeline] scratch in
                do {
                    let outcome = try pipeline.generateSeed(call, &scratch)
                    answerSealedSeed(outcome, usesKey: call.delivery.origin != nil, caller)
                    if case .done = outcome.end { logApprovers(of: call, caller) }
                } catch {
                    answerSealedSeed(pipeline.refusal(error), usesKey: false, caller)
                }
            }
        } catch {
            answerSealedSeed(pipeline.refusal(error), usesKey: false, caller)
        }
    }

    private func answerSealedSeed(_ outcome: CallOutcome<SealedPhrase>, usesKey: Bool, _ caller: Caller) {
        if case .needsApprovals(let needed) = outcome.end, let wanted = needed.ofManifestSet {
            return caller.send(Payload(.sealSeed, result: SealSeedResult(wanted)))
        }
        send(outcome, to: caller) { phrase in
            var result = SealSeedResult(phrase)
            result.decision = outcome.record.summary
            result.usesKey = usesKey
            return Payload(.sealSeed, result: result)
        } refused: { refusal in
            var result = SealSeedResult(refusal)
            result.decision = outcome.record.summary
            return Payload(.sealSeed, result: result)
        }
    }

    private func logApprovers(of call: SealedSeedCall, _ caller: Caller) {
        guard !call.approvals.list.isEmpty else { return }
        // They are members of the manifest set, so the names are not any text from a caller.
        log(
            .notice, "a derived phrase was encrypted to an approved recipient", caller,
            ["approved_by": "\(call.approvals.list.map(\.memberAlias))"])
    }
}

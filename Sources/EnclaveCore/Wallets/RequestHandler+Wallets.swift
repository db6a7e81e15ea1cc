// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Logging
import Primitives
import Protocol
import Quorum
import SecretMemory

extension RequestHandler {
    /// Answers a wallet call, on the thread that its cost calls for.
    func useWallet(_ request: WalletRequest, _ secrets: borrowing Span<UInt8>, for caller: Caller) {
        let pipeline = SigningPipeline(enclave, request.context)
        do {
            try enclave.admit(.wallet)
            let work = try WalletWork(read(request, secrets, pipeline), pipeline)
            let effort = try work.effort()
            if effort == .small, let result = try work.resultIfOpen() {
                return answer(.success(result), pipeline, caller)
            }
            try submit(to: effort == .large ? .long : .general, for: caller) { [self] scratch in
                answer(Result { try work.result(scratch: &scratch) }, pipeline, caller)
            }
        } catch {
            answer(Result<WalletResult, any Error>.failure(error), pipeline, caller)
        }
    }

    /// Finds the caller before anything of the body is read.
    private func read(
        _ request: WalletRequest, _ secrets: borrowing Span<UInt8>, _ pipeline: SigningPipeline
    ) throws -> WalletCall {
        func read(_ text: Span<UInt8>, _ arena: SecretArena?) throws -> WalletCall {
            let digest = SHA256.digest(text)
            try pipeline.authenticate(request.call.declaration, bodyDigest: digest)
            return try WalletCall(request.call, text, digest: digest, arena: arena)
        }
        if let body = request.body { return try read(secrets.extracting(body.range), enclave.arena) }
        // `MAX_BODY_BYTES` has limited the frame.
        guard let body = request.largeBody else { throw EnclaveError(.malformedMessage) }
        return try read(body.span, nil)
    }

    private func answer(_ outcome: Result<WalletResult, any Error>, _ pipeline: SigningPipeline, _ caller: Caller) {
        do {
            caller.send(Payload(.wallet, result: try outcome.get()))
            log(.debug, "answered", caller)
        } catch {
            refuse(error, pipeline, caller) { Payload(.wallet, result: WalletResult($0, pipeline.decision)) }
        }
    }

    // MARK: An encrypted phrase

    /// Encrypts a phrase on a worker, whose scratch memory a passphrase needs.
    func sealSeed(_ request: SealSeedRequest, _ secrets: borrowing Span<UInt8>, for caller: Caller) {
        let pipeline = SigningPipeline(enclave, request.context)
        do {
            try enclave.admit(.sealSeed)
            // Only the body tells whether the call concerns a wallet, and so needs a caller.
            let call = try SealedSeedCall(secrets.extracting(request.body.range), arena: enclave.arena)
            if call.delivery.origin != nil || request.context?.needsCaller == true {
                try pipeline.authenticate(GenerateSeed.call, bodyDigest: call.delivery.requestDigest)
            }
            try submit(to: .general, for: caller) { [self] scratch in
                do {
                    answer(try pipeline.generateSeed(call, &scratch), to: call, pipeline, caller)
                } catch {
                    refuseSealedSeed(error, pipeline, caller)
                }
            }
        } catch {
            refuseSealedSeed(error, pipeline, caller)
        }
    }

    private func answer(_ phrase: SealedPhrase, to call: SealedSeedCall, _ pipeline: SigningPipeline, _ caller: Caller)
    {
        var result = SealSeedResult(phrase)
        result.decision = pipeline.decision
        result.usesKey = call.delivery.origin != nil
        caller.send(Payload(.sealSeed, result: result))
        log(.debug, "answered", caller)
        guard !call.approvals.list.isEmpty else { return }
        // They are members of the manifest set, so the names are not any text from a caller.
        log(
            .notice, "a derived phrase was encrypted to an approved recipient", caller,
            ["approved_by": "\(call.approvals.list.map(\.memberAlias))"])
    }

    private func refuseSealedSeed(_ error: any Error, _ pipeline: SigningPipeline, _ caller: Caller) {
        if let wanted = (error as? ApprovalsNeeded)?.ofManifestSet {
            return caller.send(Payload(.sealSeed, result: SealSeedResult(wanted)))
        }
        refuse(error, pipeline, caller) { refusal in
            var result = SealSeedResult(refusal)
            result.decision = pipeline.decision
            return Payload(.sealSeed, result: result)
        }
    }

    // MARK: Refusals

    /// Records a refusal, and sends it: in the enclave's words if it has any, otherwise as a code.
    func refuse(
        _ error: any Error, _ pipeline: SigningPipeline, _ caller: Caller, payload: (RefusalMessage) -> Payload
    ) {
        pipeline.recordRefusal(Reason(of: error))
        guard let refusal = RefusalMessage(error) else {
            var failure = EnclaveError(any: error)
            failure.entered = pipeline.decision
            return refuse(failure, caller)
        }
        caller.send(payload(refusal))
        log(.info, "refused", caller, ["reason": "\(refusal.reason)"])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import Primitives
import Protocol
import Quorum
import SecretMemory

extension RequestHandler {
    /// A longer body goes to a worker, so that it does not delay the other requests of its connection.
    private static let quickBodyBytes = 2048

    /// Answers a wallet call: at once if its wallet is open and the work is small, otherwise from a worker.
    func useWallet(_ request: WalletRequest, _ secrets: borrowing Span<UInt8>, for caller: Caller) {
        let watch = CallGuard(enclave, request.context)
        do {
            try enclave.admit(.wallet)
            let work = try WalletWork(order(request, secrets, watch), watch, in: enclave)
            if request.body?.count ?? .max <= Self.quickBodyBytes, let result = try work.quickResult() {
                return answer(.success(result), watch, caller)
            }
            try submit(to: .general, for: caller) { [self] scratch in
                answer(Result { try work.result(scratch: &scratch) }, watch, caller)
            }
        } catch {
            answer(.failure(error), watch, caller)
        }
    }

    private func order(
        _ request: WalletRequest, _ secrets: borrowing Span<UInt8>, _ watch: CallGuard
    ) throws -> WalletOrder {
        func read(_ text: Span<UInt8>, _ arena: SecretArena?) throws -> WalletOrder {
            let digest = SHA256.digest(text)
            try watch.admit(to: request.call.rawValue, bodyDigest: digest)
            return try WalletOrder(request.call, text, digest: digest, arena: arena)
        }
        if let body = request.body { return try read(secrets.extracting(body.range), enclave.arena) }
        // `MAX_BODY_BYTES` has limited the frame.
        guard let body = request.largeBody else { throw EnclaveError(.malformedMessage) }
        return try read(body.span, nil)
    }

    private func answer(_ outcome: Result<WalletResult, any Error>, _ watch: CallGuard, _ caller: Caller) {
        answer(outcome, watch, caller) {
            Payload(.wallet, result: $0)
        } refusal: {
            WalletResult($0, watch.decision)
        }
    }

    /// Encrypts a phrase on a worker, whose scratch memory a passphrase needs.
    func sealSeed(_ request: SealSeedRequest, _ secrets: borrowing Span<UInt8>, for caller: Caller) {
        let watch = CallGuard(enclave, request.context)
        do {
            try enclave.admit(.sealSeed)
            let order = try SealedSeedOrder(secrets.extracting(request.body.range), arena: enclave.arena)
            if order.origin != nil || request.context?.needsCaller == true {
                try watch.admit(to: "/generate-seed", bodyDigest: order.digest)
            }
            try submit(to: .general, for: caller) { [self] scratch in
                let outcome = Result { try enclave.sealSeed(order, watch, scratch: &scratch) }
                answer(sealed: outcome, watch, caller)
                guard (try? outcome.get().phrase) != nil, !order.approvals.isEmpty else { return }
                // They are members of the manifest set, so the names are not any text from a caller.
                log(
                    .notice, "a derived phrase was encrypted to an approved recipient", caller,
                    ["approved_by": "\(order.approvals.map(\.memberAlias))"])
            }
        } catch {
            answer(sealed: .failure(error), watch, caller)
        }
    }

    private func answer(sealed outcome: Result<SealSeedResult, any Error>, _ watch: CallGuard, _ caller: Caller) {
        answer(outcome, watch, caller) { result in
            var result = result
            result.decision = watch.decision
            return Payload(.sealSeed, result: result)
        } refusal: {
            SealSeedResult($0)
        }
    }

    private func answer<Value>(
        _ outcome: Result<Value, any Error>, _ watch: CallGuard, _ caller: Caller, payload: (Value) -> Payload,
        refusal result: (WalletRefusal) -> Value
    ) {
        do {
            caller.send(payload(try outcome.get()))
            log(.debug, "answered", caller)
        } catch {
            watch.refused(error)
            guard let refusal = error as? WalletRefusal else {
                var failure = EnclaveError(any: error)
                failure.entered = watch.decision
                return refuse(failure, caller)
            }
            caller.send(payload(result(refusal)))
            log(.info, "refused", caller, ["reason": "\(refusal.reason.rawValue)"])
        }
    }
}

extension WalletResult {
    /// The result of some work, or its refusal.
    init(_ work: () throws -> WalletResult) throws(EnclaveError) {
        do {
            self = try work()
        } catch {
            guard let refusal = error as? WalletRefusal else { throw EnclaveError(any: error) }
            self.init(refusal, nil)
        }
    }
}

extension EnclaveError {
    /// The reason for an error of any of the enclave's modules.
    init(any error: any Error) {
        switch error {
        case let error as EnclaveError: self = error
        case let error as SecretMemoryError: self.init(lower: error)
        case let error as PrimitiveError: self.init(lower: error)
        case let error as QuorumError: self.init(lower: error)
        default: self.init(.internalFailure)
        }
    }
}

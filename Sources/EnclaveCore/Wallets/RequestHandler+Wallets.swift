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
        do {
            try enclave.admit(.wallet)
            let work = try WalletWork(order(request, secrets), in: enclave)
            if request.body?.count ?? .max <= Self.quickBodyBytes, let result = try work.quickResult() {
                return answer(.success(result), caller)
            }
            try submit(to: .general, for: caller) { scratch in
                Result { try work.result(scratch: &scratch) }
            } answer: { [self] in
                answer($0, caller)
            }
        } catch {
            answer(.failure(error), caller)
        }
    }

    private func order(_ request: WalletRequest, _ secrets: borrowing Span<UInt8>) throws -> WalletOrder {
        if let body = request.body {
            return try WalletOrder(request.call, secrets.extracting(body.range), arena: enclave.arena)
        }
        guard let body = request.largeBody, body.count <= Limits.defaultBodyBytes else { throw EnclaveError(.tooLarge) }
        return try WalletOrder(request.call, body.span, arena: nil)
    }

    private func answer(_ outcome: Result<WalletResult, any Error>, _ caller: Caller) {
        switch outcome {
        case .success(let result):
            caller.send(Payload(.wallet, result: result))
            log(.debug, "answered", caller)
        case .failure(let refusal as WalletRefusal):
            caller.send(Payload(.wallet, result: WalletResult(refusal)))
            log(.info, "refused", caller, ["reason": "\(refusal.reason.rawValue)"])
        case .failure(let error): refuse(EnclaveError(any: error), caller)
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

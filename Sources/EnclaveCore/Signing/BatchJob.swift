// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import Protocol
import SecretMemory

extension RequestHandler {
    /// Reads a batch while its secrets are in the connection's buffer, and signs it on a thread for batches.
    func signBatch(_ request: BatchRequest, _ secrets: borrowing Span<UInt8>, for caller: Caller) {
        let whole = SigningPipeline(enclave, request.context)
        do {
            try enclave.admit(.batch)
            let job = BatchJob(try read(request, secrets, whole), whole, handler: self, caller: caller)
            guard !batches.submit({ job.begin() }) else { return }
            caller.pending.leave(caller.head.identifier)
            throw EnclaveError(.busy)
        } catch {
            refuseBatch(error, whole, caller)
        }
    }

    private func read(
        _ request: BatchRequest, _ secrets: borrowing Span<UInt8>, _ whole: SigningPipeline
    ) throws -> SigningBatch {
        if let body = request.body {
            return try SigningBatch(request, secrets.extracting(body.range), arena: enclave.arena, whole)
        }
        guard let body = request.largeBody else { throw EnclaveError(.malformedMessage) }
        return try SigningBatch(request, body.span, arena: nil, whole)
    }

    fileprivate func refuseBatch(_ error: any Error, _ whole: SigningPipeline, _ caller: Caller) {
        refuse(error, whole, caller) {
            Payload(.batch, result: BatchResult(outcomes: [], refusal: $0, decision: whole.decision))
        }
    }
}

/// A batch on its threads. At its first costly request it moves to a worker for long work, so that no batch of cheap
/// requests waits behind it.
private final class BatchJob: CostlyJob {
    let lane = WorkerLane.long
    private let batch: SigningBatch
    private let whole: SigningPipeline
    private let ticket: PendingRequests.Ticket
    private let handler: RequestHandler
    private let caller: RequestHandler.Caller

    init(_ batch: SigningBatch, _ whole: SigningPipeline, handler: RequestHandler, caller: RequestHandler.Caller) {
        self.batch = batch
        self.whole = whole
        self.handler = handler
        self.caller = caller
        ticket = caller.pending.enter(caller.head)
    }

    /// On a thread for batches.
    func begin() {
        goOn { work in try work.effort() == .small ? work.resultIfOpen() : nil }
    }

    func run(scratch: inout SecretBuffer) {
        goOn { work in try work.result(scratch: &scratch) }
    }

    private func goOn(_ answer: (WalletWork) throws -> WalletResult?) {
        do {
            guard let result = try batch.run(while: { ticket.isAwaited }, answer) else {
                return try handler.workers.submit(self)
            }
            caller.send(Payload(.batch, result: result))
            handler.log(.debug, "answered", caller)
        } catch {
            batch.abandon()
            handler.refuseBatch(error, whole, caller)
        }
        handler.finish(caller)
    }
}

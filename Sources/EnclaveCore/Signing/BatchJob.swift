// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import SecretMemory

extension RequestHandler {
    /// Reads a batch while its secrets are in the connection's buffer, and signs it on a thread for batches.
    func signBatch(_ request: BatchRequest, _ secrets: borrowing Span<UInt8>, for caller: Caller) {
        var whole = SigningPipeline(enclave, request.context)
        do {
            try enclave.admit(.batch)
            let job = BatchJob(try read(request, secrets, &whole), handler: self, caller: caller)
            guard !batches.submit({ job.begin() }) else { return }
            caller.pending.leave(caller.head.identifier)
            throw EnclaveError(.busy)
        } catch {
            answerBatch(whole.refusal(error), caller)
        }
    }

    private func read(
        _ request: BatchRequest, _ secrets: borrowing Span<UInt8>, _ whole: inout SigningPipeline
    ) throws -> SigningBatch {
        if let body = request.body {
            return try SigningBatch(request, secrets.extracting(body.range), arena: enclave.arena, &whole)
        }
        guard let body = request.largeBody else { throw EnclaveError(.malformedMessage) }
        return try SigningBatch(request, body.span, arena: nil, &whole)
    }

    fileprivate func answerBatch(_ outcome: CallOutcome<[BatchResult.Outcome]>, _ caller: Caller) {
        let decision = outcome.record.summary
        send(outcome, to: caller) {
            Payload(.batch, result: BatchResult(outcomes: $0, refusal: nil, decision: decision))
        } refused: {
            Payload(.batch, result: BatchResult(outcomes: [], refusal: $0, decision: decision))
        }
    }
}

/// A batch on its threads. At its first costly request it moves to a worker for long work, so that no batch of cheap
/// requests waits behind it.
private final class BatchJob: CostlyJob {
    let lane = WorkerLane.long
    private let batch: SigningBatch
    private let ticket: PendingRequests.Ticket
    private let handler: RequestHandler
    private let caller: RequestHandler.Caller

    init(_ batch: SigningBatch, handler: RequestHandler, caller: RequestHandler.Caller) {
        self.batch = batch
        self.handler = handler
        self.caller = caller
        ticket = caller.pending.enter(caller.head)
    }

    /// On a thread for batches.
    func begin() {
        goOn { work in try work.effort() == .small ? work.outcomeIfOpen() : nil }
    }

    func run(scratch: inout SecretBuffer) {
        goOn { work in try work.outcome(scratch: &scratch) }
    }

    private func goOn(_ answer: SigningBatch.Answering) {
        do {
            guard let outcome = try batch.run(while: { ticket.isAwaited }, answer) else {
                return try handler.workers.submit(self)
            }
            handler.answerBatch(outcome, caller)
        } catch {
            batch.abandon()
            handler.answerBatch(batch.whole.refusal(error), caller)
        }
        handler.finish(caller)
    }
}

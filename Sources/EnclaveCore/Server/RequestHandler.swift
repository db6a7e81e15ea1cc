// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import Primitives
import Protocol
import SecretMemory

/// Finds the handler of a request's operation, and answers, refuses and logs for all operations.
final class RequestHandler: Sendable {
    let enclave: Enclave
    let auditWriter = AuditWriterLease()
    /// Help a connection's thread with the wallet calls that arrive together.
    let signers: ThreadTeam
    /// Each signs the cheap requests of one batch at a time.
    let batches: ThreadTeam
    let workers: WorkerPool
    private let logger: Logger
    private let handlers = HandlerTable.all

    init(enclave: Enclave, workers: WorkerPool, cores: Int = 1, logger: Logger) {
        signers = ThreadTeam("signer", size: cores - 1, bound: cores)
        batches = ThreadTeam("batch", size: cores, bound: Limits.queuedCostlyRequests)
        self.enclave = enclave
        self.workers = workers
        self.logger = logger
    }

    /// Who receives an answer.
    struct Caller: Sendable {
        let head: RequestHead
        /// The operation's name.
        let operation: String
        let outbox: Outbox
        let pending: PendingRequests

        func send(_ payload: Payload) {
            outbox.send(.reply(identifier: head.identifier, payload))
        }
    }

    /// Answers a request, now or from a worker.
    ///
    /// - Parameters:
    ///   - secrets: the frame's secret part, in locked memory that is valid only during this call.
    ///   - pending: the connection's costly requests, so that they can be cancelled.
    /// - Throws: ``FrameError`` if the payload does not belong to its operation; nothing has been answered then.
    func handle(
        _ head: RequestHead,
        _ payload: Payload,
        secrets: borrowing Span<UInt8>,
        outbox: Outbox,
        pending: PendingRequests
    ) throws(FrameError) {
        let entry = handlers[payload.tag]
        let caller = Caller(head: head, operation: entry?.name ?? "unknown", outbox: outbox, pending: pending)
        guard let entry else { return refuse(EnclaveError(.unknownOperation), caller) }
        try entry.handle(self, payload, secrets, caller)
    }

    // MARK: Work that takes a worker

    /// Runs work on a worker, and answers from there.
    ///
    /// - Throws: ``EnclaveError/Code/busy``.
    func submit(to lane: WorkerLane, for caller: Caller, _ work: @escaping OperationJob.Work) throws(EnclaveError) {
        try submit(OperationJob(in: lane, handler: self, caller: caller, work: work), for: caller)
    }

    /// - Throws: ``EnclaveError/Code/busy``.
    func submit(_ job: any CostlyJob, for caller: Caller) throws(EnclaveError) {
        do {
            try workers.submit(job)
        } catch {
            caller.pending.leave(caller.head.identifier)
            throw error
        }
    }

    /// Ends a request that a worker has answered.
    func finish(_ caller: Caller) {
        caller.outbox.flush()
        // Only now, because a stopping enclave waits for pending requests.
        caller.pending.leave(caller.head.identifier)
    }

    // MARK: Refusals and the log

    func refuse(_ error: EnclaveError, _ caller: Caller) {
        var facts: Logger.Metadata = ["reason": "\(error.code)"]
        if let field = error.field { facts["field"] = "\(field)" }
        // A failed internal check is not the caller's fault.
        log(error.code == .internalFailure ? .critical : .info, "refused", caller, facts)
        caller.send(Payload(refusal: error))
    }

    func log(
        _ level: Logger.Level,
        _ message: @autoclosure () -> Logger.Message,
        _ caller: Caller,
        _ facts: @autoclosure () -> Logger.Metadata = [:]
    ) {
        guard level >= logger.logLevel else { return }
        var metadata = facts()
        metadata["operation"] = "\(caller.operation)"
        for (key, value) in zip(
            ["request_id", "trace_id"], caller.head.requestIdentifier.split(separator: " ", maxSplits: 1))
        {
            metadata[key] = "\(value)"
        }
        logger.log(level: level, message(), metadata: metadata)
    }
}

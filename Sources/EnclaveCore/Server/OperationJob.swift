// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import SecretMemory

/// An operation on a worker: curve arithmetic for every member or certificate.
final class OperationJob: CostlyJob {
    /// Does the work and answers, unless it throws a refusal.
    typealias Work = @Sendable (_ scratch: inout SecretBuffer) throws(EnclaveError) -> Void

    let lane: WorkerLane
    private let work: Work
    private let ticket: PendingRequests.Ticket
    private let handler: RequestHandler
    private let caller: RequestHandler.Caller

    init(in lane: WorkerLane, handler: RequestHandler, caller: RequestHandler.Caller, work: @escaping Work) {
        self.lane = lane
        self.work = work
        self.handler = handler
        self.caller = caller
        ticket = caller.pending.enter(caller.head)
    }

    func run(scratch: inout SecretBuffer) {
        do throws(EnclaveError) {
            guard ticket.isAwaited else { throw EnclaveError(.deadlineExceeded) }
            try work(&scratch)
        } catch {
            handler.refuse(error, caller)
        }
        handler.finish(caller)
    }
}

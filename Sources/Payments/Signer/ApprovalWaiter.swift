// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import LocalServer
import Logging
import ServiceLifecycle
import SignerAPI
import Timing

/// Repeats a call that lacks approvals until people have decided, for as long as `--wait` says.
struct ApprovalWaiter: Sendable {
    /// How soon a pause notices that the client has left, or that the signer stops.
    private static let glance = Duration.milliseconds(100)

    let limit: Duration
    let clock: any SignerClock
    let logger: Logger

    /// - Parameters:
    ///   - client: who waits for the outcome.
    ///   - asked: the time of the first asking, if `ask` begins with an answer that it has already.
    ///   - ask: holds nothing, such as a nonce, once it has thrown.
    /// - Throws: the last `approval_required`, if the time is over, the client leaves or the signer stops.
    func outcome<Value>(
        for client: SignerRequest.Client, asked: Instant? = nil, of ask: () async throws -> Value
    ) async throws -> Value {
        guard limit > .zero else { return try await ask() }
        var wait = ApprovalWait(limit: limit, at: clock.instant, asked: asked)
        var lack: SignerError?
        while true {
            do {
                return try await ask()
            } catch {
                let error = SignerError(error)
                if error.refusal?.lacksApprovals == true {
                    try note(error, in: &wait)
                    lack = error
                }
                guard let lack, error.mayPass else { throw error }
                guard let next = wait.nextAsking(at: clock.instant), await pause(until: next, for: client) else {
                    throw lack
                }
            }
        }
    }

    private func note(_ lack: SignerError, in wait: inout ApprovalWait) throws(SignerError) {
        let request = lack.refusal?.inboxRequest
        let isFirst = wait.request == nil
        do {
            try wait.note(inboxRequest: request, error: lack.fields.sentence, sentence: lack.sentence)
        } catch {
            throw SignerError(endingWait: error.sentence, hint: error.hint, request: request)
        }
        if isFirst { logger.info("waiting for approvals", metadata: ["request": "\(wait.request ?? "")"]) }
    }

    /// - Returns: whether to ask again.
    func pause(until end: Instant, for client: SignerRequest.Client) async -> Bool {
        while client.isWaiting(), !Task.isShuttingDownGracefully, !Task.isCancelled {
            guard clock.instant < end else { return true }
            try? await clock.pause(until: min(end, clock.instant + Self.glance))
        }
        return false
    }
}

extension SignerError {
    /// Whether a call that waits goes on after this. Prices fall again, and the inbox outlives its gateway.
    fileprivate var mayPass: Bool { isTemporary || refusal?.lacksApprovals == true || refusal?.isOfMaxFee == true }
}

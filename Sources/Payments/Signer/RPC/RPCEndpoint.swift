// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import LocalServer
import NIOHTTP1
import NodeAccess
import SignerAPI

/// Answers a body of JSON-RPC.
struct RPCEndpoint: Sendable {
    let methods: EthereumMethods
    let monitor: Monitor

    /// How many calls of a batch that only reads are at the node together.
    private static let width = 4
    /// Once the answers of a batch are this long, its other calls are not made.
    private static let mostAnswerBytes = 32 << 20
    private static let tooLong = SignerError(
        .failed, .bodyTooLarge, "This call was not made because the earlier responses in the batch are too large.",
        hint: "send smaller batches")
    private static let skipped = SignerError(
        .nodeUnavailable, "This call was not made because the node is rate limiting requests.",
        hint: "wait, then try again")

    /// Errors have the status 200 too, because libraries do not read the body of another. Only a node's 429 is passed
    /// on, if the client may repeat its whole request.
    func answer(_ request: SignerRequest, key: String?) async -> SignerResponse {
        let message: RPCMessage
        do {
            message = try RPCMessage(request.body, key: key)
        } catch {
            monitor.count("invalid", error)
            return SignerResponse(RPCCall.answer(.null, .failure(error)))
        }
        let reservation = AnswerBudget.Reservation()
        let (answers, slowDown) = await answers(to: message.calls, for: request.client, reservation)
        guard let first = answers.first else { return SignerResponse(text: "", status: 204) }
        let body = message.isBatch ? .list(answers) : first
        var response =
            slowDown.map { SignerResponse(body, status: SlowDown.status, fields: $0.fields) } ?? SignerResponse(body)
        response.reservation = reservation
        return response
    }

    /// The enclave judges the calls in their order, and the transactions of a batch get their nonces in that order.
    private func answers(
        to calls: [RPCCall], for client: SignerRequest.Client, _ reservation: AnswerBudget.Reservation
    ) async -> ([WrittenJSON], SlowDown?) {
        let canRepeat = calls.count == 1 || calls.allSatisfy { $0.method.map(NodeMethod.canRepeat) ?? false }
        var slowDown: SlowDown?
        let width = calls.allSatisfy { $0.method.map(NodeMethod.onlyReads) ?? false } ? Self.width : 1
        var answers: [WrittenJSON] = []
        var byteCount = 0
        var batched: [Int: BatchedCall] = [:]
        for start in stride(from: 0, to: calls.count, by: width) where client.isWaiting() {
            let group = Array(calls[start...].prefix(width))
            let hasRoom = byteCount < Self.mostAnswerBytes
            if hasRoom, batched.isEmpty, calls[start].onlySigns {
                batched = await methods.signTogether(calls[start...])
            }
            let outcomes: [Outcome] =
                if let call = batched.removeValue(forKey: start), let name = calls[start].method {
                    [await monitor.watch(name, since: call.start) { try await methods.answer(call, for: client) }]
                } else if slowDown != nil {
                    group.map { _ in .failure(Self.skipped) }
                } else if hasRoom {
                    await outcomes(of: group, for: client, reservation)
                } else {
                    group.map { _ in .failure(Self.tooLong) }
                }
            for (call, outcome) in zip(group, outcomes) {
                if canRepeat, slowDown == nil, case .failure(let error) = outcome { slowDown = error.slowDown }
                guard let identifier = call.identifier else { continue }
                let answer = RPCCall.answer(identifier, outcome)
                byteCount += answer.bytes.count
                answers.append(answer)
            }
        }
        return (answers, slowDown)
    }

    private typealias Outcome = Result<WrittenJSON, SignerError>

    private func outcomes(
        of calls: [RPCCall], for client: SignerRequest.Client, _ reservation: AnswerBudget.Reservation
    ) async -> [Outcome] {
        await calls.concurrentMap(width: calls.count) { await outcome(of: $0, for: client, reservation) }
    }

    private func outcome(
        of call: RPCCall, for client: SignerRequest.Client, _ reservation: AnswerBudget.Reservation
    ) async -> Outcome {
        guard let name = call.method else {
            monitor.count("invalid", RPCCall.invalid)
            return .failure(RPCCall.invalid)
        }
        if let method = EthereumMethods.SigningMethod(rawValue: name) {
            return await monitor.watch(name) { try await methods.answer(method, call, for: client) }
        }
        guard let method = EthereumMethods.Method(rawValue: name) else {
            return await monitor.watch("other") { try await methods.pass(name, call.parameters, keptIn: reservation) }
        }
        return await monitor.watch(name) { try await methods.answer(method, call, for: client) }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import LocalServer
import SignerAPI
import Timing

/// A signing call of a JSON-RPC batch, after the gateway was asked for all of them together.
struct BatchedCall: Sendable {
    fileprivate typealias Answer = Result<WalletClient.Exchange, SignerError>

    /// When the work on the batch began.
    let start: Instant
    fileprivate let request: Result<SignatureRequest<WrittenJSON>, SignerError>
    /// nil if the gateway has not judged it.
    fileprivate let answer: Answer?
}

extension EthereumMethods {
    /// Sends the signing calls before the next `eth_sendTransaction` as one batch. That method cannot join them: its
    /// nonce depends on the outcome of the call before, and a payment that was signed with a wrong nonce and then
    /// with the right one could be made twice.
    ///
    /// - Returns: those calls by their index; nothing if there are fewer than two.
    func signTogether(_ calls: ArraySlice<RPCCall>) async -> [Int: BatchedCall] {
        let signing = calls.prefix { $0.method != Method.sendTransaction.rawValue }.indices.compactMap { place in
            calls[place].method.flatMap(SigningMethod.init).map { (place: place, method: $0) }
        }
        guard signing.count > 1, !screens else { return [:] }
        let start = waiter.clock.instant
        var requests: [Result<SignatureRequest<WrittenJSON>, SignerError>] = []
        for (place, method) in signing {
            do {
                requests.append(.success(try await request(method, calls[place])))
            } catch {
                requests.append(.failure(SignerError(error)))
            }
        }
        var answers = await answers(to: requests.compactMap { try? $0.get().body })[...]
        var batched: [Int: BatchedCall] = [:]
        for (call, request) in zip(signing, requests) {
            var answer: BatchedCall.Answer?
            if case .success = request { answer = answers.removeFirst() }
            batched[call.place] = BatchedCall(start: start, request: request, answer: answer)
        }
        return batched
    }

    /// The result of such a call. If it lacks approvals, it waits and asks again on its own.
    func answer(_ call: BatchedCall, for client: SignerRequest.Client) async throws -> WrittenJSON {
        let request = try call.request.get()
        var first = call.answer
        return try await waiter.outcome(for: client, asked: first == nil ? nil : call.start) {
            guard let answer = first.take() else { return try await accounts.send(request) }
            return try request.result(answer.get())
        }
    }

    /// - Returns: one for each body; nil if it must be sent alone. After any other failure it is not repeated, because
    ///   the enclave may have signed it.
    private func answers(to bodies: [[UInt8]]) async -> [BatchedCall.Answer?] {
        let address = accounts.client.gateway.address
        let all: BatchedCall.Answer?
        do {
            return try await accounts.client.signBatch(bodies.map { .success($0) }).results.map { result in
                switch result.answer.status {
                case 200: .success(result)
                // The results before it have filled the answer.
                case Reason.bodyTooLarge.status: nil
                default: .failure(SignerError(refused: result.answer, by: address))
                }
            }
        } catch let refusal as WalletClient.BatchRefusal {
            // Together, bodies can be too long or too deeply nested.
            let exceedsLimit = [Reason.bodyTooLarge.status, Reason.invalidJSON.status].contains(refusal.answer.status)
            all =
                refusal.isStoppedByBalancer || exceedsLimit
                ? nil : .failure(SignerError(refused: refusal.answer, by: address))
        } catch {
            all = .failure(SignerError(error))
        }
        return Array(repeating: all, count: bodies.count)
    }
}

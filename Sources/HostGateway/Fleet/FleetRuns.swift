// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// Gives a task to this instance's run and to those of all peers.
struct FleetRuns: Sendable {
    let enclave: any EnclaveAccess
    let peers: Peers?
    let freeze: FreezeKeeper

    /// Asks only this instance's run.
    func ask(_ task: RunRequest.Task, _ received: Received, _ json: [UInt8]? = nil) async throws -> SignedText {
        try await enclave.perform(task, json ?? received.body, requestIdentifier: received.requestIdentifier)
    }

    /// The statuses that this enclave and all peers respond with, each run once.
    ///
    /// - Parameter onRefusal: gets this enclave's refusal before the peers are asked.
    /// - Throws: that refusal, if no peer responds either.
    func runs(
        _ task: RunRequest.Task, _ call: Call, _ received: Received, _ json: [UInt8],
        onRefusal: (Refusal) async throws -> Void = { _ in }
    ) async throws -> [SignedText] {
        let body = call.method == .get ? [] : json
        var (runs, failure): ([SignedText], (any Error)?) = ([], nil)
        do {
            runs = [try await ask(task, received, json)]
            freeze.confirm(runs[0])
        } catch {
            failure = error
            try await onRefusal(Refusal(error))
        }
        let others = await fromPeers(received) { peer in
            var run = try PeerAnswer.runs(await peer.ask(call, query: received.query, body: body), call).first
            run?.peer = "\(peer.endpoint)"
            return run
        }
        for other in others.sorted(by: { $0.peer ?? "" < $1.peer ?? "" }) {
            guard let run = other.status?.run, !runs.contains(where: { $0.status?.run == run }) else { continue }
            runs.append(other)
        }
        if let failure, runs.isEmpty { throw failure }
        return runs
    }

    /// Nothing if a peer has passed the call on.
    func fromPeers<Value: Sendable>(
        _ received: Received, _ work: @escaping @Sendable (PeerClient) async throws -> Value?
    ) async -> [Value] {
        guard let peers, !received.isPassed else { return [] }
        return await peers.collect(requestIdentifier: received.requestIdentifier) { try? await work($0) }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import TextFormats

/// The calls for budgets, their grant and the freeze. Each concerns the whole fleet, so peers are asked too.
final class BudgetRoutes: RouteGroup {
    private let enclave: any EnclaveAccess
    private let peers: Peers?
    private let handover: GrantHandover?
    private let freeze: FreezeKeeper
    /// `MAX_BODY_BYTES`.
    private let bodyBytes: Int

    init(enclave: any EnclaveAccess, peers: Peers?, handover: GrantHandover?, freeze: FreezeKeeper, bodyBytes: Int) {
        self.bodyBytes = bodyBytes
        self.enclave = enclave
        self.peers = peers
        self.handover = handover
        self.freeze = freeze
    }

    var routes: [Route] {
        [
            Route(checking: BudgetCalls.show, show), Route(checking: BudgetCalls.grant, grant),
            Route(checking: BudgetCalls.challenge) { [self] received in
                try await handover?.requireFitToHold()
                let status = try await ask(.challenge, received)
                return .json { object in
                    status.write(to: &object)
                    object.write(BudgetCalls.mostBytes, bodyBytes)
                }
            },
            Route(checking: BudgetCalls.handover) { [self] in Answer(body: try await ask(.take, $0).json) },
            Route(checking: BudgetCalls.freeze, freezeFleet),
            Route(checking: BudgetCalls.freezeByApprover, freezeByApprover),
        ]
    }

    private func ask(_ task: RunRequest.Task, _ received: Received, _ json: [UInt8]? = nil) async throws -> SignedText {
        try await enclave.perform(task, json ?? received.body, requestIdentifier: received.requestIdentifier)
    }

    /// The statuses that this enclave and all peers answer with, each run once.
    ///
    /// - Throws: this enclave's refusal, if no peer answers either.
    private func runs(
        _ task: RunRequest.Task, _ call: Call, _ received: Received, _ json: [UInt8]
    ) async throws -> [SignedText] {
        let body = call.method == .get ? [] : json
        var (runs, failure): ([SignedText], (any Error)?) = ([], nil)
        do {
            runs = [try await ask(task, received, json)]
        } catch {
            failure = error
        }
        if let own = runs.first { await freeze.keep(own) }
        let others = await fromPeers(received) { peer in
            var run = try PeerAnswer.runs(await peer.ask(call, query: received.query, body: body), call).first
            run?.peer = "\(peer.endpoint)"
            return run
        }
        for other in others.sorted(by: { $0.peer ?? "" < $1.peer ?? "" }) {
            guard let run = other.status?.run, !runs.contains(where: { $0.status?.run == run }) else { continue }
            runs.append(other)
        }
        // An enclave that is locked or down gets the freeze later.
        if task == .freeze, failure != nil {
            for run in try runs + JSONBody(json, call.request).texts(BudgetCalls.runs) { freeze.offer(run) }
        }
        if let failure, runs.isEmpty { throw failure }
        return runs
    }

    private func fromPeers<Value: Sendable>(
        _ received: Received, _ work: @escaping @Sendable (PeerClient) async throws -> Value?
    ) async -> [Value] {
        guard let peers, !received.isPassed else { return [] }
        return await peers.collect(requestIdentifier: received.requestIdentifier) { try? await work($0) }
    }

    private func show(_ received: Received) async throws -> Answer {
        let runs = try await runs(.status, BudgetCalls.show, received, received.nonceAsBody())
        let statuses = runs.compactMap(\.status)
        return .json { object in
            (statuses.holder ?? statuses.first)?.writeSummary(to: &object)
            object.write(BudgetCalls.runs, texts: runs)
        }
    }

    private func grant(_ received: Received) async throws -> Answer {
        await freeze.show()
        do {
            return Answer(body: try await ask(.grant, received).json)
        } catch {
            // The grant may be for a peer, also if this enclave is locked, down, or behind with the rules.
            let taken = await fromPeers(received) { try await $0.ask(BudgetCalls.grant, body: received.body) }
            guard let status = taken.first.flatMap({ try? SignedText(json: $0) }) else { throw error }
            return Answer(body: status.json)
        }
    }

    private func freezeFleet(_ received: Received) async throws -> Answer {
        let runs = try await runs(.freeze, BudgetCalls.freeze, received, received.body)
        return .json { $0.write(BudgetCalls.runs, texts: runs) }
    }

    /// Only an enclave with these very rules can verify the signature. Its status then freezes all others, as that of
    /// a member's freeze does: those with older rules, and those that are locked or down.
    private func freezeByApprover(_ received: Received) async throws -> Answer {
        let call = BudgetCalls.freezeByApprover
        var runs = try await runs(.freezeByApprover, call, received, received.body)
        if !received.isPassed, let frozen = runs.first {
            var evidence = JSONObject()
            evidence.write(BudgetCalls.runs, texts: [frozen])
            if let nonce = try JSONBody(received.body, call.request)[BudgetCalls.nonce] {
                evidence.write(BudgetCalls.nonce, nonce)
            }
            let later = (try? await self.runs(.freeze, BudgetCalls.freeze, received, evidence.finished())) ?? []
            runs = later + runs.filter { run in !later.contains { $0.status?.run == run.status?.run } }
        }
        return .json { [runs] in $0.write(BudgetCalls.runs, texts: runs) }
    }
}

extension Received {
    /// The `nonce` of the query; nil if it has none.
    func nonce() throws(RequestError) -> [UInt8]? {
        guard let digits = option("nonce") else { return nil }
        guard let nonce = Hex.decode(String(digits)),
            Limits.headNonceBytes.contains(nonce.count)
        else { throw .badNonceInQuery }
        return nonce
    }

    /// The same as JSON for the enclave.
    func nonceAsBody() throws(RequestError) -> [UInt8] {
        var body = JSONObject()
        if let nonce = try nonce() { body.write(BudgetCalls.nonce, nonce) }
        return body.finished()
    }
}

extension RequestError {
    static let badNonceInQuery = RequestError.outOfRange(
        "nonce", expected: "16 to 64 bytes in hexadecimal digits, in the query")
}

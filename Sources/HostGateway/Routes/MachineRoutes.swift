// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// The calls for what servers store.
struct MachineRoutes: RouteGroup {
    /// The answer of a peer, and its enclave if that is known.
    private struct PeerStatus: Sendable {
        let enclave: [UInt8]?
        let status: AttestedText
    }

    let enclave: any EnclaveAccess
    let peers: Peers?
    let freeze: FreezeKeeper
    let restartGate: RestartGate

    var routes: [Route] {
        [
            Route(checking: MachineCalls.show) { received in
                try await answer(await ask(.status, received.nonceAsBody(), received), MachineCalls.show, received)
            },
            Route(checking: MachineCalls.manifest) { received in
                try await answer(await ask(.manifest, received.body, received), MachineCalls.manifest, received)
            },
            Route(checking: MachineCalls.storedManifest) { received in
                let identifier = received.requestIdentifier
                return Answer(body: try await enclave.askMachine(.storedManifest, [], requestIdentifier: identifier))
            },
            Route(checking: MachineCalls.freeze, freezeFleet), Route(checking: MachineCalls.resume, resume),
        ]
    }

    private func ask(
        _ task: MachineRequest.Task, _ json: [UInt8], _ received: Received
    ) async -> Result<AttestedText, Refusal> {
        do {
            let answer = try await enclave.askMachine(task, json, requestIdentifier: received.requestIdentifier)
            return .success(try AttestedText(json: answer))
        } catch {
            return .failure(Refusal(error))
        }
    }

    /// The gateway keeps the freeze too: for an enclave that is down or has no state, and for peers that miss it.
    private func freezeFleet(_ received: Received) async throws -> Answer {
        let own = await ask(.freeze, received.body, received)
        let refusal: Refusal? = if case .failure(let refusal) = own { refusal } else { nil }
        try await freeze.keep(JSONBody(received.body, MachineCalls.freeze.request), after: refusal)
        return try await answer(own, MachineCalls.freeze, received)
    }

    private func resume(_ received: Received) async throws -> Answer {
        let hasResumed = await restartGate.resumeForMember()
        let own = try await ask(.status, received.nonceAsBody(), received).get()
        guard hasResumed else {
            throw RequestError(
                .floorUnknown, message: "The enclave hasn't stored all the freezes that this gateway knows about.",
                hint: "run renclave status to check whether the enclave can write its state")
        }
        return Self.answer(with: [own])
    }

    /// Passes the call to all peers, and adds their statuses.
    ///
    /// - Throws: this enclave's refusal, if no peer answers either.
    private func answer(_ own: Result<AttestedText, Refusal>, _ call: Call, _ received: Received) async throws -> Answer
    {
        let others = await statusesOfPeers(call, received)
        if case .failure = own, !others.isEmpty { return Self.answer(with: others) }
        return Self.answer(with: try [own.get()] + others)
    }

    /// A locked enclave has no run, so its identifier tells which addresses lead to the same one.
    private func statusesOfPeers(_ call: Call, _ received: Received) async -> [AttestedText] {
        guard let peers, !received.isPassed else { return [] }
        let answers = await peers.collect(requestIdentifier: received.requestIdentifier) { peer -> PeerStatus? in
            guard let answer = try? await peer.ask(call, query: received.query, body: received.body),
                let first = try? JSONBody(answer: answer, call)[MachineCalls.machines].first,
                var status = try? AttestedText(first)
            else { return nil }
            status.peer = "\(peer.endpoint)"
            return PeerStatus(enclave: try? await peer.information().enclaveIdentifier, status: status)
        }
        let own = await enclave.information(requestIdentifier: received.requestIdentifier)
        var seen: Set<[UInt8]?> = [own?.enclaveIdentifier]
        return answers.filter { $0.enclave == nil || seen.insert($0.enclave).inserted }.map(\.status)
            .sorted { $0.peer ?? "" < $1.peer ?? "" }
    }

    private static func answer(with statuses: [AttestedText]) -> Answer {
        .json { object in object.write(MachineCalls.machines, statuses) { $1.write(to: &$0) } }
    }
}

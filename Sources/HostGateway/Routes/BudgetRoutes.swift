// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import TextFormats

/// The calls for budgets and their grant. Each concerns the whole fleet, so peers are asked too.
struct BudgetRoutes: RouteGroup {
    let fleet: FleetRuns
    let handover: GrantHandover?
    let fence: LogFence?
    let copier: AuditCopier?
    /// `MAX_BODY_BYTES`.
    let bodyBytes: Int

    var routes: [Route] {
        [
            Route(checking: BudgetCalls.show, show), Route(checking: BudgetCalls.grant, grant),
            Route(checking: BudgetCalls.challenge) { received in
                try await handover?.requireFitToHold()
                let status = try await fleet.ask(.challenge, received)
                return .json { object in
                    status.write(to: &object)
                    object.write(BudgetCalls.mostBytes, bodyBytes)
                }
            },
            Route(checking: BudgetCalls.handover, take),
        ]
    }

    private func take(_ received: Received) async throws -> Answer {
        fence?.raiseAll()
        let status = try await fleet.ask(.take, received)
        // The giver is about to stop, and signers must still be able to read what it has signed.
        await copier?.copyNow(within: .seconds(1))
        return Answer(body: status.json)
    }

    private func show(_ received: Received) async throws -> Answer {
        let runs = try await fleet.runs(.status, BudgetCalls.show, received, received.nonceAsBody())
        let statuses = runs.compactMap(\.status)
        return .json { object in
            (statuses.holder ?? statuses.first)?.writeSummary(to: &object)
            object.write(BudgetCalls.runs, texts: runs)
        }
    }

    private func grant(_ received: Received) async throws -> Answer {
        await fleet.freeze.synchronize()
        fence?.raiseAll()
        do {
            return Answer(body: try await fleet.ask(.grant, received).json)
        } catch {
            // The grant may be for a peer, also if this enclave is locked, down, or behind with the rules.
            let taken = await fleet.fromPeers(received) { try await $0.ask(BudgetCalls.grant, body: received.body) }
            guard let status = taken.first.flatMap({ try? SignedText(json: $0) }) else { throw error }
            return Answer(body: status.json)
        }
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
        "nonce", expected: "a query parameter with 16 to 64 bytes in hexadecimal")
}

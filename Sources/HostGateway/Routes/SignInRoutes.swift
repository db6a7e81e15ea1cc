// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Synchronization
import TextFormats

/// Lets a passkey in the rules stand in for an approver's token.
final class SignInRoutes: RouteGroup {
    /// The call needs no token, so only a few may wait for the enclave at once.
    private static let mostAtOnce = 4

    private let fleet: FleetRuns
    private let sessions: PasskeySessions
    private let inFlight = Atomic(0)
    private let known = Mutex<(version: UInt64, passkeys: Set<String>)?>(nil)

    init(fleet: FleetRuns, sessions: PasskeySessions) {
        self.fleet = fleet
        self.sessions = sessions
    }

    var routes: [Route] {
        [
            Route(checking: SignIn.call) { [self] received in
                let answer = try await verify(received)
                _ = await fleet.fromPeers(received) { try await $0.ask(SignIn.call, body: received.body) }
                return Answer(body: answer)
            }
        ]
    }

    private func verify(_ received: Received) async throws -> [UInt8] {
        let signIn = try SignIn(json: received.body)
        let timeLeft = signIn.validUntil - Moment.now.milliseconds
        guard (1...SignIn.longestMilliseconds).contains(timeLeft) else {
            throw RequestError(
                .outOfRange, "valid_until_ms", "must be within the next 24 hours", hint: "check the device's clock")
        }
        // The version is read first, so that a change of rules in between ends the session.
        let (enclave, identifier) = (fleet.enclave, received.requestIdentifier)
        let version = await enclave.information(requestIdentifier: identifier)?.rules?.version ?? 0
        guard try await passkeys(inVersion: version, identifier).contains(signIn.passkey) else {
            throw SignIn.unknownPasskey
        }
        defer { inFlight.subtract(1, ordering: .relaxed) }
        guard inFlight.add(1, ordering: .relaxed).newValue <= Self.mostAtOnce else { throw EnclaveError(.busy) }
        let answer = try await enclave.answer(to: .identify, received.body, requestIdentifier: identifier)
        sessions.add(signIn, of: try JSONBody(answer: answer, SignIn.call)[SignIn.name], rulesVersion: version)
        return answer
    }

    /// The IDs in the rules. A stranger knows none, and so can't keep approvers from the enclave.
    private func passkeys(inVersion version: UInt64, _ requestIdentifier: String) async throws -> Set<String> {
        if version > 0, let known = known.withLock({ $0 }), known.version == version { return known.passkeys }
        let description = try await fleet.enclave.answer(to: .describe, requestIdentifier: requestIdentifier)
        let keys = RulesDescription.keys
        let people = try JSONBody(answer: description, Fields(keys))[keys.people]
        let passkeys = Set(try people.compactMap { try $0[RulesDescription.Person.keys.passkey] })
        known.withLock { $0 = (version, passkeys) }
        return passkeys
    }
}

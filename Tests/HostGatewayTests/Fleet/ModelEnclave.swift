// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Synchronization

@testable import HostGateway

private typealias Samples = QuorumSamples

/// A model of this instance's enclave for joining. It takes a manifest and then a key, or refuses as the test defines.
final class ModelEnclave: EnclaveAccess {
    struct State: Sendable {
        var identifier: UInt8 = 1
        var phase = Phase.waitingForBootInstruction
        var mode = EnclaveInfo.Mode.development
        var isConnected = true
        /// The fingerprint of the key that its manifest names.
        var fingerprint: UInt8 = 0xEF
        /// The hash of the manifest that it claims to hold.
        var heldManifest: UInt8 = 4
        /// By the name of the operation.
        var refusals: [String: any Error] = [:]
        var requests: [(operation: String, payload: Payload)] = []
        var requestIdentifiers: [String] = []
    }

    let state: Mutex<State>

    init(_ change: (inout State) -> Void = { _ in }) {
        var initial = State()
        change(&initial)
        state = Mutex(initial)
    }

    var isConnected: Bool { state.withLock { $0.isConnected } }
    var phase: Phase { state.withLock { $0.phase } }

    /// The received requests in order, without the repeated ones for its information.
    var requests: [Payload] { state.withLock { $0.requests.filter { $0.operation != "info" }.map(\.payload) } }

    /// The names of their operations.
    var operations: [String] { state.withLock { $0.requests.map(\.operation).filter { $0 != "info" } } }

    func ask<Request, Value>(
        _ operation: EnclaveOperation<Request, Value>, _ request: Request, requestIdentifier: String
    ) async throws -> Value {
        let payload = Payload(operation, request: request)
        return try state.withLock { state in
            state.requests.append((operation.name, payload))
            state.requestIdentifiers.append(requestIdentifier)
            guard state.isConnected else { throw EnclaveCallError.unavailable }
            if let refusal = state.refusals[operation.name] { throw refusal }
            return try Self.answer(operation.name, payload, &state).result(of: operation)
        }
    }

    private static let empty = [Phase.waitingForBootInstruction, .waitingForForwardedKey]

    private static func answer(_ name: String, _ payload: Payload, _ state: inout State) throws -> Payload {
        switch name {
        case "info":
            let hasManifest = state.phase != .waitingForBootInstruction
            return Payload(
                .info,
                result: FleetSamples.info(
                    state.phase, identifier: state.identifier, mode: state.mode,
                    quorum: hasManifest ? quorum(state) : nil))
        case "manifest":
            guard state.phase == .waitingForForwardedKey else { throw EnclaveError(.noManifest) }
            return Payload(.manifest, result: FleetSamples.manifest)
        case "shareManifest":
            let request = try payload.request(of: .shareManifest)
            guard empty.contains(state.phase) else { throw EnclaveError(wrongState: state.phase, allowed: empty) }
            guard request.expectedKey.map({ $0 == Samples.bytes(state.fingerprint, 32) }) ?? true else {
                throw EnclaveError(.otherQuorumKey)
            }
            state.phase = .waitingForForwardedKey
            return Payload(
                .shareManifest,
                result: ShareManifestResult(manifestHash: Samples.bytes(4, 32), ephemeralKey: Samples.bytes(9, 130)))
        case "generateAttestation":
            let request = try payload.request(of: .generateAttestation)
            guard request.manifestHash == Samples.bytes(state.heldManifest, 32) else {
                throw EnclaveError(.manifestMismatch)
            }
            return Payload(.generateAttestation, result: AttestationResult(document: [0xD2] + (request.nonce ?? [])))
        case "injectKey":
            state.phase = .applicationReady
            return Payload(.injectKey, result: InjectKeyResult(phase: .applicationReady))
        default:
            throw EnclaveError(.unknownOperation)
        }
    }

    private static func quorum(_ state: State) -> EnclaveInfo.QuorumStatus {
        .init(
            namespace: .init(name: "ns", nonce: 7), manifestHash: Samples.bytes(state.heldManifest, 32),
            publicKey: Samples.bytes(5, 130), fingerprint: Samples.bytes(state.fingerprint, 32), keyCheck: nil,
            threshold: 2, sharesReceived: 0)
    }
}

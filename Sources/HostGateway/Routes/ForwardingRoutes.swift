// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol
import TextFormats

/// The calls for attestation, and for forwarding the quorum key to another enclave. Answers are wrapped, errors are
/// not.
struct ForwardingRoutes: RouteGroup {
    let timeout: TimeAmount

    var routes: [Route] {
        [
            Route(ShareManifest.call) { try shareManifest($0) },
            Route(GenerateAttestation.call) { try generateAttestation($0) },
            Route(ExportChallengeCall.call) { try exportChallenge($0) },
            Route(ExportKey.call) { try exportKey($0) },
            Route(InjectKey.call) { try injectKey($0) },
        ]
    }

    private func shareManifest(_ received: Received) throws -> Step {
        .ask(.shareManifest, try ShareManifestRequest(received.body), within: timeout) { result in
            .wrapped(ShareManifest.call, received.requestIdentifier) { object in
                let keys = ShareManifest.answer
                object.write(keys.isTaken, true)
                object.write(keys.manifestHash, result.manifestHash)
                object.write(keys.ephemeralKey, result.ephemeralKey)
            }
        }
    }

    private func generateAttestation(_ received: Received) throws -> Step {
        .ask(
            .generateAttestation, try AttestationRequest(received.body), within: timeout,
            naming: { AttestationRequest.name(of: $0, in: received.body) }
        ) { result in
            let capacity = 256 + 4 * result.document.count
            return .wrapped(GenerateAttestation.call, received.requestIdentifier, capacity: capacity) { object in
                object.write(GenerateAttestation.answer.document, result.document)
            }
        }
    }

    private func exportChallenge(_ received: Received) throws -> Step {
        _ = try JSONBody(received.body, ExportChallengeCall.call.request)
        return .ask(.exportChallenge, NoFields(), within: timeout) { challenge in
            .challenge(challenge, requestIdentifier: received.requestIdentifier)
        }
    }

    private func exportKey(_ received: Received) throws -> Step {
        .ask(.exportKey, try ExportKeyRequest(received.body), within: timeout) { key in
            Answer.exportedKey(key, requestIdentifier: received.requestIdentifier).madeWithKey
        }
    }

    private func injectKey(_ received: Received) throws -> Step {
        .ask(.injectKey, try InjectKeyRequest(received.body), within: timeout) { result in
            .wrapped(InjectKey.call, received.requestIdentifier) { object in
                object.write(InjectKey.answer.isTaken, true)
                object.write(InjectKey.answer.state, result.phase)
            }
        }
    }
}

extension Answer {
    /// A nonce that proves that a document is fresh.
    static func challenge(_ challenge: ExportChallenge, requestIdentifier: String) -> Answer {
        .wrapped(ExportChallengeCall.call, requestIdentifier) { object in
            object.write(ExportChallengeCall.answer.nonce, challenge.nonce)
            object.write(ExportChallengeCall.answer.end, Moment(milliseconds: challenge.expiresAt))
        }
    }

    /// The quorum key, encrypted to one enclave.
    static func exportedKey(_ key: ExportedKey, requestIdentifier: String) -> Answer {
        .wrapped(ExportKey.call, requestIdentifier, capacity: 1024) { object in
            object.write(ForwardedKey.keys.ciphertext, key.ciphertext)
            object.write(ForwardedKey.keys.signature, key.signature)
            object.write(ForwardedKey.keys.rules, key.rules)
        }
    }
}

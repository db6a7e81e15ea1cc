// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Protocol
package import Quorum
import TextFormats

// The steps of a ceremony at a gateway. The commands with a quorum file, and those with separate files, all take these.
extension GatewayClient {
    /// Lets an empty enclave create a quorum key. It does so only once, so the answer is returned unchecked, to be
    /// saved.
    ///
    /// - Parameter request: JSON.
    package func createKey(_ request: [UInt8]) async throws(CommandFailure) -> GatewayAnswer {
        let answer = try await call(GenesisBoot.call, request)
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        return answer
    }

    /// Gives an enclave a manifest, or the approvals that it lacks. ``BootAnswer`` checks the answer.
    ///
    /// - Parameter commitments: JSON.
    package func boot(_ envelope: ManifestEnvelope, commitments: [UInt8]?) async throws(CommandFailure) -> GatewayAnswer
    {
        let request = BootStandardRequest(
            manifestEnvelope: envelope.json.compact(), commitments: commitments.map { CommitmentsText(json: $0) })
        return try await call(BootStandard.call, request.json)
    }

    /// Sends shares to an enclave that waits for them. ``ShareInjection`` checks the answer.
    package func inject(
        _ shares: [OfferedShare], namespace: String, nonce: UInt32
    ) async throws(CommandFailure) -> GatewayAnswer {
        try await call(
            InjectShares.call, SharesBody(namespaceName: namespace, namespaceNonce: nonce, shares: shares).json)
    }
}

/// The answer to a boot.
package struct BootAnswer: Sendable {
    package let state: String
    package let ephemeralKey: QuorumPublicKey
    package let manifestHash: [UInt8]
    package let threshold: UInt32
    package let approvals: UInt32

    /// Reads the answer of an enclave that was given a manifest.
    package init(
        _ answer: GatewayAnswer, from address: GatewayAddress, to manifest: CheckedManifest
    ) throws(CommandFailure) {
        self = try answer.read(BootStandard.call, from: address, BootAnswer.init)
        guard manifestHash == manifest.hash else {
            throw .failed("The enclave accepted a different manifest: \(Hex.encode(manifestHash)).")
        }
    }

    private init(_ body: JSONBody) throws(RequestError) {
        let keys = BootStandard.answer
        state = try body[keys.state.reading(Text())]
        ephemeralKey = try body.key(keys.ephemeralKey)
        manifestHash = try body[keys.manifestHash]
        threshold = try body[keys.threshold]
        approvals = try body[keys.approvals]
    }
}

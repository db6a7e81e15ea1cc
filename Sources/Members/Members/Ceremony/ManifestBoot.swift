// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
import Protocol
package import Quorum
package import Session
import TextFormats

/// What an enclave gets before the shares: a manifest with its approvals, and the commitments to the shares.
package struct ManifestBoot: Sendable {
    package let manifest: CheckedManifest
    private let envelope: ManifestEnvelope
    /// JSON.
    package let commitments: [UInt8]?

    /// From a quorum file, which was checked when it was read.
    init(_ manifest: ApprovedManifest, commitments: [UInt8]) {
        self.manifest = manifest.checked
        envelope = manifest.envelope
        self.commitments = commitments
    }

    /// From separate files. Finds all errors that can be found before the enclave is asked.
    package init(_ offered: OfferedManifest, commitments text: [UInt8]?) throws(CommandFailure) {
        manifest = try offered.checked()
        envelope = offered.envelope
        do {
            let read = try text.map { try ShareCommitments.decode($0) }
            try read?.check(against: manifest)
            commitments = read?.json.compact()
        } catch let flaw as CommitmentsFlaw {
            throw .failed(
                "The share commitments cannot be read: \(flaw.words).",
                hint: "Get an unmodified copy of the gateway's response to the genesis request.")
        } catch {
            throw .failed(
                "The share commitments do not belong to this manifest's quorum key.",
                hint: "Use the commitments and the manifest from the same genesis.")
        }
    }

    /// Gives an enclave the manifest, or the approvals that it lacks. ``BootAnswer`` checks the answer.
    package func send(with client: GatewayClient) async throws(CommandFailure) -> GatewayAnswer {
        let request = BootStandardRequest(
            manifestEnvelope: envelope.json.compact(), commitments: commitments.map { CommitmentsText(json: $0) })
        return try await client.call(BootStandard.call, request.json)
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
            throw .failed(
                """
                The enclave accepted a different manifest: \(Hex.encode(manifestHash)). Don't send it any shares. \
                Restart the enclave, and try again.
                """)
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

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Protocol
package import Quorum
package import Session

/// The answer to ``GatewayClient/createKey(_:)``, checked: it is what was asked for, and an enclave made it.
package struct NewGenesis: Sendable {
    package let stored: StoredGenesis
    package let envelope: ManifestEnvelope
    /// As the gateway gives it.
    package let ephemeralKey: QuorumPublicKey
    package let evidence: GenesisEvidence

    /// - Parameter vouching: nil if no verification was requested.
    package init(
        _ answer: GatewayAnswer, to request: GenesisBootRequest, by vouching: EnclaveVouching?
    ) async throws(CommandFailure) {
        let incomplete = CommandFailure.failed("The gateway's response to the genesis request is incomplete.")
        stored = try StoredGenesis(answer.body, otherwise: incomplete)
        guard let envelope = stored.fields.envelope, let ephemeralKey = stored.fields.ephemeralKey else {
            throw incomplete
        }
        let found = stored.record.differences(from: request)
        guard found.isEmpty else { throw .differing("The genesis does not match the request.", found) }
        self.envelope = envelope
        self.ephemeralKey = ephemeralKey
        evidence = try await GenesisEvidence.of(stored.record, by: vouching, asked: request, isKept: false)
    }
}

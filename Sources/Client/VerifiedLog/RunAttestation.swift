// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
package import AuditLog
package import GatewayAccess
package import Quorum
import Session

/// Verifies the attestation with which a run begins in an audit log.
package struct RunAttestation: Sendable {
    private let vouching: EnclaveVouching
    private let manifests: [CheckedManifest]

    /// - Parameter manifests: all that the members have stood behind, the present one last. Each names its own build.
    package init(_ vouching: EnclaveVouching, under manifests: [CheckedManifest]) {
        self.vouching = vouching
        self.manifests = manifests
    }

    /// Of the present manifest.
    package var quorumKey: QuorumPublicKey? { manifests.last?.quorumKey }

    /// The live key in the entry's document; nil without one, or if it is not of this quorum.
    package func liveKey(in entry: AuditEntry) async -> QuorumPublicKey? {
        guard entry.hasSignature, let document = entry.event.document else { return nil }
        for manifest in manifests {
            // A run on a machine that was removed later is a part of the history too.
            let machines = manifest.machines
            let vouching = machines.isEmpty ? vouching : EnclaveVouching(machines: machines, clock: vouching.clock)
            if let vouched = try? await vouching.liveKey(in: document, under: manifest) { return vouched.key }
        }
        return nil
    }
}

/// Which runs a reader of the audit log trusts. That depends on the user's quorum file and options.
package protocol LogTrust: Sendable {
    /// Under the quorum file as it is saved.
    func attestation() throws -> RunAttestation
    /// Like ``RunAttestation/liveKey(in:)``, but also under the changes that the members have approved since.
    func liveKey(in entry: AuditEntry, at gateway: GatewayClient) async throws -> QuorumPublicKey?
}

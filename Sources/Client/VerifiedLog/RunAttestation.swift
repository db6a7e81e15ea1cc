// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
package import AuditLog
package import GatewayAccess
package import Quorum
import Session

/// Verifies the attestation with which a run begins in an audit log.
package struct RunAttestation: Sendable {
    /// A run whose attestation is valid.
    package struct Run: Sendable {
        package let liveKey: QuorumPublicKey
        package let manifest: CheckedManifest
    }

    private let vouching: EnclaveVouching
    private let manifests: [CheckedManifest]
    private let observe: @Sendable (Run) -> Void

    /// - Parameters:
    ///   - manifests: those under which a run may have written the log. Each names its own build.
    ///   - observe: is told of every run that is verified.
    package init(
        _ vouching: EnclaveVouching, under manifests: [CheckedManifest],
        observe: @escaping @Sendable (Run) -> Void = { _ in }
    ) {
        self.vouching = vouching
        self.manifests = manifests
        self.observe = observe
    }

    /// All manifests have the same.
    package var quorumKey: QuorumPublicKey? { manifests.last?.quorumKey }

    /// The run that the entry's document attests; nil without one, or if it is not of this quorum.
    package func run(in entry: AuditEntry) async -> Run? {
        guard entry.hasSignature, let document = entry.event.document,
            let claimed = (try? AttestationDocument(parsing: document))?.userData,
            let manifest = manifests.first(where: { $0.hash == claimed })
        else { return nil }
        // A run on a machine that was removed later is a part of the history too.
        let machines = manifest.machines
        let vouching = machines.isEmpty ? vouching : EnclaveVouching(machines: machines, clock: vouching.clock)
        guard let vouched = try? await vouching.liveKey(in: document, under: manifest) else { return nil }
        let run = Run(liveKey: vouched.key, manifest: manifest)
        observe(run)
        return run
    }

    /// The live key of that run.
    package func liveKey(in entry: AuditEntry) async -> QuorumPublicKey? { await run(in: entry)?.liveKey }
}

/// Which runs a reader of the audit log trusts. That depends on the user's quorum file and options.
package protocol LogTrust: Sendable {
    /// Under the saved quorum file, and the changes that are kept beside the log, here or at the gateway.
    func attestation(beside companions: LogCompanions, at gateway: GatewayClient) async throws -> RunAttestation
}

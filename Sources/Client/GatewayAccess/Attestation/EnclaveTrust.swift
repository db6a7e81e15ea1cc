// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
package import Quorum
package import Session

/// Recognises the enclaves that hold a user's quorum key.
package struct EnclaveTrust: Sendable {
    package let vouching: EnclaveVouching
    /// The user's present manifest.
    package let manifest: CheckedManifest
    /// Earlier manifests for the same build. After a change of members or machines, an enclave attests one of these
    /// until it restarts.
    private let earlier: [CheckedManifest]

    /// - Parameter confirmed: all manifests that the members have stood behind.
    package init(_ vouching: EnclaveVouching, manifest: CheckedManifest, confirmed: [CheckedManifest]) {
        self.vouching = vouching
        self.manifest = manifest
        earlier = confirmed.filter { $0.hasBuild(of: manifest) }
    }

    /// The key with which the enclave proves its answers, from a fresh document.
    package func liveKey(from client: GatewayClient) async throws(CommandFailure) -> VouchedKey {
        let nonce = try AttestationNonce.fresh()
        return try await liveKey(in: client.attestation(nonce: nonce), nonce: nonce)
    }

    func liveKey(in document: [UInt8], nonce: [UInt8]) async throws(CommandFailure) -> VouchedKey {
        try await vouching.liveKey(in: document, under: manifest(claimedBy: document), nonce: nonce)
    }

    /// The same from a stored document.
    package func liveKey(in document: [UInt8]) async throws(CommandFailure) -> VouchedKey {
        try await vouching.liveKey(in: document, under: manifest(claimedBy: document))
    }

    /// The manifest to verify a document against.
    private func manifest(claimedBy document: [UInt8]) -> CheckedManifest {
        let hash = (try? AttestationDocument(parsing: document))?.userData
        return earlier.first { $0.hash == hash } ?? manifest
    }
}

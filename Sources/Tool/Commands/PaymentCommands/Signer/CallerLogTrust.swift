// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import CommandKit
import GatewayAccess
import Members
import Quorum
import VerifiedLog

/// The runs that a caller's options trust.
struct CallerLogTrust: LogTrust {
    let access: WalletClientOptions
    let session: CommandSession

    func attestation() throws -> RunAttestation { try attestation(under: access.own.savedManifests(in: session)) }

    /// A signer outlives its quorum file, so it also follows the changes that the members have approved.
    func liveKey(in entry: AuditEntry, at gateway: GatewayClient) async throws -> QuorumPublicKey? {
        let manifests = try access.own.savedManifests(in: session)
        if let key = try await attestation(under: manifests).liveKey(in: entry) { return key }
        guard let present = manifests.last,
            let follower = try access.own.follower(accepting: access.accepted, in: session),
            let later = await follower.file(after: present, at: gateway, where: { _ in true })
        else { return nil }
        return try await attestation(under: later.confirmed.map(\.checked)).liveKey(in: entry)
    }

    private func attestation(under manifests: [CheckedManifest]) throws -> RunAttestation {
        try RunAttestation(under: manifests, access.accepted, isQuiet: true, in: session)
    }
}

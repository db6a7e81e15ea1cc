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

    /// A signer outlives its quorum file, so this reads it again.
    func attestation(beside companions: LogCompanions, at gateway: GatewayClient) async throws -> RunAttestation {
        // A gateway that lists nothing is like one that hides a change: its later runs stay unverified.
        let uploads = companions.uploads + ((try? await gateway.uploads().all) ?? [])
        let manifests = try LogManifests(
            own: access.own.savedManifests(in: session), file: access.own.savedFile(in: session)?.file, uploads: uploads
        )
        return try RunAttestation(under: manifests, access.accepted, isQuiet: true, in: session)
    }
}

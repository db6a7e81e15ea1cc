// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
package import GatewayAccess
package import Quorum
package import Session

/// The members of an enclave. It keeps its manifest until it restarts, but counts the new members as soon as it knows
/// of a change.
package struct EnclaveMembers: Sendable {
    /// The manifest that it attests.
    package let booted: CheckedManifest
    /// The manifest of the members whose approvals count.
    let counted: CheckedManifest

    /// The hint for an enclave whose build has no manifest with the present members.
    static let wayToBuild =
        "Start an enclave with a release that the current members have approved. To approve this release "
        + "instead, run renclave ceremony update, then have the members run renclave approve."

    /// Asks an enclave that has a manifest.
    ///
    /// - Parameter own: the user's manifest, which saves a call if it has the enclave's hash.
    package static func ask(
        _ client: GatewayClient, manifestHash: [UInt8]?, haveChanged: Bool, knowing own: CheckedManifest
    ) async throws(CommandFailure) -> EnclaveMembers {
        let booted = manifestHash == own.hash ? own : try await OfferedManifest.held(by: client).checked()
        guard haveChanged else { return EnclaveMembers(booted: booted, counted: booted) }
        let counted = try await OfferedManifest.held(by: client, PresentMembers.call).checked()
        return EnclaveMembers(booted: booted, counted: counted)
    }

    /// Whether it counts members who came after those of the user's manifest.
    package func areAhead(of own: CheckedManifest) -> Bool {
        !counted.hasMembers(of: own) && counted.nonce >= own.nonce
    }

    /// What is wrong with the enclave; nil if it has the members of the user's manifest.
    package func difference(from own: CheckedManifest) -> CommandFailure? {
        guard !areAhead(of: own) else {
            return .failed(
                "The members in the enclave's manifest \(counted.nonce) don't match your quorum file.",
                hint: """
                    Ask another member for the latest quorum file. If it doesn't include this change, stop this \
                    enclave.
                    """)
        }
        guard let old = [booted, counted].first(where: { !$0.hasMembers(of: own) }) else { return nil }
        return .failed(
            "The enclave is using manifest \(old.nonce), which predates the last change of members.",
            hint: booted.hasBuild(of: own)
                ? "Restart the enclave, then unlock it with the new quorum file: renclave unlock"
                : Self.wayToBuild)
    }
}

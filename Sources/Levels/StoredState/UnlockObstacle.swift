// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import EnclaveCore

/// Why a server with `AUTO_UNLOCK` and a sound state is locked.
enum UnlockObstacle: Sendable {
    case unapprovedLevel
    case unapprovedBuild
    case approvedAfterStart
    case claimedVersion(UInt64)
    case noStoredKey

    /// nil if a start of this enclave would load the stored key.
    init?(in record: HoldingsRecord, for enclave: Enclave) {
        if !record.approvesAutoUnlock {
            self = .unapprovedLevel
        } else if let version = record.claimedVersion {
            self = .claimedVersion(version)
        } else if record.sealedKey == nil {
            self = .noStoredKey
        } else if !record.bootable.contains(where: { enclave.matches($0.message) }) {
            self = .unapprovedBuild
        } else {
            return nil
        }
    }

    /// The cause and the way out.
    var words: String {
        switch self {
        case .unapprovedLevel:
            "The members' latest manifest does not permit AUTO_UNLOCK, so the key is not stored. Set "
                + "AUTO_UNLOCK=false and restart the enclave, then ask the members to run renclave unlock."
        case .approvedAfterStart:
            "The members approved this build after it started. Restart the enclave, and it will unlock itself."
        case .unapprovedBuild:
            "No stored manifest approves this build, so the enclave can't unlock itself. Install the approved "
                + "build, or ask the members to run renclave ceremony update and renclave approve."
        case .claimedVersion(let version):
            "The key wasn't stored, because a member's share referred to version \(version) of the rules, "
                + "which this machine has never had. Ask the members to run renclave unlock; their new shares will "
                + "replace that reference."
        case .noStoredKey: "No key has been stored for AUTO_UNLOCK. Ask the members to run renclave unlock."
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives

/// A member's confirmation that an encrypted share is meant for this enclave under this manifest.
///
/// QuorumOS signs only the manifest's hash. That signature is also public as the manifest's approval, does not cover
/// the share and can be replayed. Here the signature covers the manifest, the enclave's key and the ciphertext, with
/// its own purpose string.
package enum ShareApproval {
    /// The signed bytes: purpose ‖ manifest hash (32) ‖ SHA-256(ephemeral key) ‖ SHA-256(encrypted share).
    ///
    /// - Parameters:
    ///   - rulesVersion: the highest that the member has seen. It follows in version 2, which production requires.
    ///   - freezes: the open freezes that the member knows. If there are any, their SHA-256 follows in version 3.
    package static func message(
        manifestHash: [UInt8], ephemeralKey: QuorumPublicKey, sealedShare: [UInt8], rulesVersion: UInt64? = nil,
        freezes: [UInt8] = []
    ) -> [UInt8] {
        let format = if !freezes.isEmpty { 3 } else if rulesVersion != nil { 2 } else { 1 }
        var message = BorshWriter()
        message.fixed(Array("renclave/share-approval/v\(format)\0".utf8))
        message.fixed(manifestHash + SHA256.digest(ephemeralKey.bytes) + SHA256.digest(sealedShare))
        if let rulesVersion { message.u64(rulesVersion) }
        if !freezes.isEmpty { message.fixed(SHA256.digest(freezes)) }
        return message.bytes
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAPI
import Primitives
import Protocol
package import Quorum
package import SecretMemory
package import Session
import TextFormats

/// A share that its member sealed for one enclave, with the member's approval: an element of `shares` in a request to
/// inject shares. It contains no secret.
package struct ShareSealing: Sendable {
    package let alias: String
    /// 130 bytes.
    package let envelope: [UInt8]
    /// The bytes of an ``ApprovalOfShare``.
    package let signature: [UInt8]

    /// A share that was sealed before.
    package init(alias: String, envelope: [UInt8], signature: [UInt8]) {
        self.alias = alias
        self.envelope = envelope
        self.signature = signature
    }

    /// Seals a decrypted share, and signs for which enclave and manifest it is.
    ///
    /// - Parameters:
    ///   - share: 33 bytes.
    ///   - ephemeralKey: the enclave's key. It must be verified: its owner can decrypt the share.
    package init(
        _ share: borrowing SecretBytes,
        alias: String,
        pair: MemberKey,
        ephemeralKey: QuorumPublicKey,
        manifest: CheckedManifest,
        in session: any ToolSession
    ) throws(CommandFailure) {
        let version = try RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session).lowestAllowed()
        let freezes = try FreezeMemory(quorumKey: manifest.quorumKey.fingerprint, in: session).read().forShare
        let envelope = try CommandFailure.making("sealed share") { () throws(QuorumError) in
            try share.withBytes { (share) throws(QuorumError) in
                try Envelope.seal(share, to: ephemeralKey, entropy: EntropySource(), memory: .guarded)
            }
        }
        let signature = try pair.sign(
            ShareApproval.message(
                manifestHash: manifest.hash, ephemeralKey: ephemeralKey, sealedShare: envelope, rulesVersion: version,
                freezes: freezes))
        self.init(
            alias: alias, envelope: envelope,
            signature: ApprovalOfShare(signature: signature, rulesVersion: version, freezes: freezes).bytes)
    }

    /// The element of `shares`.
    package var element: OfferedShare { OfferedShare(memberAlias: alias, .sealed(envelope, approval: signature)) }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Quorum

/// What a signed text is. A signature for one purpose, or for one quorum, fits no other.
package enum TextPurpose: String, Sendable {
    /// By a member.
    case grant = "renclave/grant/v1"
    case freeze = "renclave/freeze/v1"
    case resumption = "renclave/resumption/v1"
    /// By the quorum key.
    case status = "renclave/run-status/v1"
    case handover = "renclave/handover/v1"

    /// The bytes that are signed for a text.
    package func message(_ text: [UInt8], _ quorumKey: QuorumPublicKey) -> [UInt8] {
        message(text, fingerprint: quorumKey.fingerprint)
    }

    /// The same for one who knows only the quorum key's fingerprint.
    package func message(_ text: [UInt8], fingerprint: [UInt8]) -> [UInt8] {
        Array(rawValue.utf8) + [0] + fingerprint + text
    }

    /// Signs with the quorum key.
    package func sign(_ text: [UInt8], with key: QuorumKeyPair) throws -> SignedText {
        SignedText(text, signature: try key.sign(message(text, key.publicKey)), member: nil)
    }

    /// Signs as a member.
    package func sign(
        _ text: [UInt8], as member: String, with key: QuorumKeyPair, for quorumKey: QuorumPublicKey
    ) throws -> SignedText {
        SignedText(text, signature: try key.sign(message(text, quorumKey)), member: member)
    }

    /// The text, if the quorum key has signed it.
    package func text(of signed: SignedText, by quorumKey: QuorumPublicKey) throws(RequestError) -> [UInt8] {
        guard (try? quorumKey.verify(signed.signature, of: message(signed.text, quorumKey))) != nil else {
            throw RequestError(.badSignature, "signature", "wasn't created with this quorum key")
        }
        return signed.text
    }

    /// The text, if a member of the manifest set has signed it.
    package func text(of signed: SignedText, byMemberOf manifest: CheckedManifest) throws(RequestError) -> [UInt8] {
        guard let member = signed.member.flatMap(manifest.manifestSet.index(ofAlias:)) else {
            throw RequestError(.unknownMember, "member_alias", "is not a member of the manifest set")
        }
        let key = manifest.manifestSet.keys[member]
        guard (try? key.verify(signed.signature, of: message(signed.text, manifest.quorumKey))) != nil else {
            throw RequestError(.badApproval, "signature", "wasn't created by this member for this quorum key")
        }
        return signed.text
    }
}

extension RunStatus {
    /// Reads a status that the quorum key has signed.
    package init(_ signed: SignedText, by quorumKey: QuorumPublicKey) throws(RequestError) {
        try self.init(text: TextPurpose.status.text(of: signed, by: quorumKey))
    }
}

extension Resumption {
    /// Reads a resumption that a member of the manifest set has signed.
    package init(_ signed: SignedText, byMemberOf manifest: CheckedManifest) throws(RequestError) {
        _ = try TextPurpose.resumption.text(of: signed, byMemberOf: manifest)
        try self.init(signed)
    }
}

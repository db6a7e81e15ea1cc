// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Asks the enclave to split its quorum key again, among the members of another manifest.
package struct ChangeMembersRequest: Codable, Equatable, Sendable {
    /// A present member's approval, in one of their roles.
    package struct Approval: Codable, Equatable, Sendable {
        /// 0 for the manifest set, 1 for the share set.
        package let role: UInt8
        package let memberAlias: String
        /// 64 bytes.
        package let signature: [UInt8]

        package init(role: UInt8, memberAlias: String, signature: [UInt8]) {
            self.role = role
            self.memberAlias = memberAlias
            self.signature = signature
        }
    }

    /// JSON text of the new manifest, with the approvals of its own members.
    package let manifestEnvelope: [UInt8]
    package let approvals: [Approval]
    /// Milliseconds since 1970, UTC: until when the approvals count.
    package let validUntil: Int64
    /// The commitments to the present shares, if the enclave does not have them.
    package let commitments: CommitmentsText?

    package init(
        manifestEnvelope: [UInt8], approvals: [Approval], validUntil: Int64, commitments: CommitmentsText?
    ) {
        self.manifestEnvelope = manifestEnvelope
        self.approvals = approvals
        self.validUntil = validUntil
        self.commitments = commitments
    }
}

/// The new shares. They contain no secret. The enclave keeps its own manifest.
package struct ChangeMembersResult: Codable, Equatable, Sendable {
    /// The hash of the new manifest, 32 bytes.
    package let manifestHash: [UInt8]
    /// In the order of the new share members.
    package let encryptedShares: [GenesisAnswer.EncryptedShare]
    package let commitments: CommitmentsText
    /// The quorum key's signature over the encrypted shares; nil from an enclave of an earlier release.
    package var signature: [UInt8]?

    package init(manifestHash: [UInt8], encryptedShares: [GenesisAnswer.EncryptedShare], commitments: CommitmentsText) {
        self.manifestHash = manifestHash
        self.encryptedShares = encryptedShares
        self.commitments = commitments
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A change of the members who guard a quorum key. Enough of the present members must approve it, in both of their
/// roles.
package struct MemberChange: Equatable, Sendable {
    private static let purpose = Array("renclave/reshare/v1\0".utf8)

    /// The hash of the present manifest, 32 bytes.
    package let before: [UInt8]
    /// The hash of the manifest with the new members, 32 bytes.
    package let after: [UInt8]
    /// Milliseconds since 1970, UTC: until when approvals count.
    package let validUntil: UInt64

    package init(before: [UInt8], after: [UInt8], validUntil: UInt64) {
        self.before = before
        self.after = after
        self.validUntil = validUntil
    }

    /// The bytes that a member signs: purpose ‖ u8 role (0 manifest set, 1 share set) ‖ both hashes ‖ u64 time.
    package func message(as role: CheckedMembers.Role) -> [UInt8] {
        var writer = BorshWriter()
        writer.fixed(Self.purpose)
        writer.u8(role.number)
        writer.fixed(before + after)
        writer.u64(validUntil)
        return writer.bytes
    }
}

extension CheckedMembers.Role {
    /// The role in messages.
    package var number: UInt8 {
        switch self {
        case .manifestSet: 0
        case .shareSet: 1
        }
    }

    /// - Returns: nil for an unknown number.
    package init?(number: UInt8) {
        switch number {
        case 0: self = .manifestSet
        case 1: self = .shareSet
        default: return nil
        }
    }
}

extension CheckedManifest {
    /// The members who approve manifests, or those who hold shares.
    package func members(as role: CheckedMembers.Role) -> CheckedMembers {
        switch role {
        case .manifestSet: manifestSet
        case .shareSet: shareSet
        }
    }
}

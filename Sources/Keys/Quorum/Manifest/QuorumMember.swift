// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A member of a set, with an alias and a key.
///
/// Equality and order compare bytes. The names in Borsh and JSON are `alias` and `pubKey`; neither is validated when a
/// member is read.
package struct QuorumMember: Sendable {
    package var alias: String
    /// 130 bytes if valid (``QuorumPublicKey``); any length is accepted when it is read.
    package var publicKey: [UInt8]

    package init(alias: String, publicKey: [UInt8]) {
        self.alias = alias
        self.publicKey = publicKey
    }

    /// Whether both are the same person: the same key, and the same name in any Unicode form.
    ///
    /// `==` compares texts in their normal form (NFC), so that "ü" is one name however a keyboard or file system
    /// encodes it.
    package func isSamePerson(as other: QuorumMember) -> Bool {
        alias == other.alias && publicKey == other.publicKey
    }
}

// MARK: - Equality

extension QuorumMember: Hashable {
    /// Texts are compared byte for byte.
    package static func == (left: QuorumMember, right: QuorumMember) -> Bool {
        left.alias.isSameText(as: right.alias) && left.publicKey == right.publicKey
    }

    /// Hashes the bytes that are compared.
    package func hash(into hasher: inout Hasher) {
        for byte in alias.utf8 { hasher.combine(byte) }
        hasher.combine(publicKey)
    }
}

// MARK: - Order

extension QuorumMember: Comparable {
    /// The order of members in QuorumOS: by the bytes of the alias, then by the bytes of the key.
    package static func < (left: QuorumMember, right: QuorumMember) -> Bool {
        if left.alias.isSameText(as: right.alias) {
            return left.publicKey.lexicographicallyPrecedes(right.publicKey)
        }
        return left.alias.utf8.lexicographicallyPrecedes(right.alias.utf8)
    }
}

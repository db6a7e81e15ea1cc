// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A caller's signature of its token. With it, a token that a change of the rules has revoked works again, but only for
/// someone who has the key that the rules now name.
package enum TokenProof {
    /// Its value is r and s in hexadecimal digits.
    package static let header = "Renclave-Token-Proof"

    /// What the caller's key signs, with ECDSA and SHA-256.
    ///
    /// - Parameter hash: the SHA-256 of the token.
    package static func message(forToken hash: [UInt8]) -> [UInt8] { Array("renclave/token/v1\0".utf8) + hash }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
package import SecretMemory
package import Session

/// A member's secret key, wherever it is. Commands sign and decrypt only through this type.
package enum MemberKey: Sendable {
    /// Read from a file into locked memory.
    case file(QuorumKeyPair)
    /// On a hardware token, which it never leaves.
    case token(TokenKey)

    /// The key with which others encrypt and verify signatures.
    package var publicKey: QuorumPublicKey {
        switch self {
        case .file(let pair): pair.publicKey
        case .token(let key): key.file.publicKey
        }
    }

    /// Signs the SHA-256 of a message.
    ///
    /// - Returns: r ‖ s, 32 bytes each, big-endian.
    package func sign(_ message: [UInt8]) throws(CommandFailure) -> [UInt8] {
        switch self {
        case .file(let pair):
            try CommandFailure.making("signature") { () throws(QuorumError) in try pair.sign(message) }
        case .token(let key): try key.sign(message)
        }
    }

    /// Decrypts an envelope into locked memory.
    ///
    /// - Parameter explain: puts into words why the envelope does not open. A token's failures have their own words.
    package func open(
        _ envelope: [UInt8], explaining explain: (QuorumError) -> CommandFailure
    ) throws(CommandFailure) -> SecretBytes {
        switch self {
        case .file(let pair):
            do { return try pair.open(envelope, memory: .guarded) } catch { throw explain(error) }
        case .token(let key):
            return try key.open(envelope, explaining: explain)
        }
    }
}

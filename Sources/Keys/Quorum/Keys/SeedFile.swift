// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SecretMemory
import TextFormats

/// The text of a member's plain secret file: the master seed as 64 hexadecimal characters.
///
/// The text is as secret as the seed, so it is only copied between spans and locked memory, never into a string.
package enum SeedFile {
    /// The length of the written text: lower case, without a final line feed.
    package static let textBytes = 2 * QuorumKeyPair.seedBytes

    /// Reads the text; white space, a leading `0x` and upper case are allowed.
    ///
    /// - Throws: ``QuorumError/malformedHex``, ``QuorumError/badSecret``, ``QuorumError/memory(_:)``,
    ///   ``QuorumError/primitive(_:)``.
    package static func read(_ text: borrowing Span<UInt8>) throws(QuorumError) -> QuorumKeyPair {
        var seed = try SecretSupply.guarded.secret(QuorumKeyPair.seedBytes)
        guard seed.withMutableBytes({ SavedHex.decode(text, into: &$0) }) else { throw .malformedHex }
        return try seed.withBytes { seed throws(QuorumError) in try QuorumKeyPair(seed: seed) }
    }

    /// The file text for a key pair.
    ///
    /// - Throws: ``QuorumError/memory(_:)``.
    package static func text(of pair: QuorumKeyPair, memory: SecretSupply) throws(QuorumError) -> SecretBytes {
        var text = try memory.secret(textBytes)
        pair.withSeed { seed in
            text.withMutableBytes { Hex.encode(seed, into: &$0) }
        }
        return text
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import PassphraseHash
package import Primitives
package import Quorum
import SecretMemory
import TextFormats

/// A member's secret file, encrypted with a passphrase.
///
/// Lower-case hexadecimal of: `renclave-secret-v1` and a zero byte ‖ Argon2id passes (u32, little-endian) ‖ its memory
/// in KiB (u32, little-endian) ‖ salt (16) ‖ nonce (12) ‖ the 32-byte seed under AES-256-GCM with its tag (48). The key
/// is Argon2id of the passphrase, 32 bytes; the cipher authenticates everything before the ciphertext.
package enum EncryptedKeyFile {
    static let magic = Array("renclave-secret-v1\0".utf8)

    private static let headBytes = magic.count + 4 + 4 + Argon2id.saltBytes + AES256GCM.nonceBytes
    private static let byteCount = headBytes + QuorumKeyPair.seedBytes + AES256GCM.tagBytes

    /// The length of the written text, which has no final line feed.
    package static let textBytes = 2 * byteCount

    /// Whether a secret file is encrypted, not plain; the rest of it may still be malformed.
    package static func isEncrypted(_ text: borrowing Span<UInt8>) -> Bool {
        SavedHex.begins(text, with: magic)
    }

    /// Encrypts the seed of a key pair with a passphrase.
    ///
    /// - Returns: the text of the file, ASCII.
    /// - Throws: ``QuorumError/memory(_:)``, ``QuorumError/primitive(_:)``.
    package static func seal(
        _ pair: QuorumKeyPair,
        passphrase: borrowing Span<UInt8>,
        cost: PassphraseCost = .standard,
        entropy: EntropySource
    ) throws(QuorumError) -> [UInt8] {
        let salt = try entropy.published(Argon2id.saltBytes)
        let nonce = try entropy.published(AES256GCM.nonceBytes)
        return try seal(pair, passphrase: passphrase, cost: cost, salt: salt, nonce: nonce)
    }

    /// Encrypts with a given salt and nonce, which must never be used twice with one passphrase.
    static func seal(
        _ pair: QuorumKeyPair,
        passphrase: borrowing Span<UInt8>,
        cost: PassphraseCost,
        salt: [UInt8],
        nonce: [UInt8]
    ) throws(QuorumError) -> [UInt8] {
        let head = magic + littleEndian(cost.operations) + littleEndian(cost.memoryKiB) + salt + nonce
        let key = try key(from: passphrase, salt: salt, cost: cost)
        let ciphertext = try key.withBytes { key throws(QuorumError) in
            try pair.withSeed { seed throws(QuorumError) in
                try EnvelopeCipher.seal(seed, key: key, nonce: nonce, authenticating: head)
            }
        }
        return Array(Hex.encode(head + ciphertext).utf8)
    }

    /// Decrypts the text of a file; white space, a leading `0x` and upper case are allowed.
    ///
    /// The file's parameters are checked before a key is derived from the passphrase.
    ///
    /// - Throws: ``QuorumError/malformedHex``; ``QuorumError/malformedEnvelope`` for an invalid length, header or cost;
    ///   ``QuorumError/cannotDecrypt`` for a wrong passphrase or a changed file; ``QuorumError/memory(_:)``,
    ///   ``QuorumError/primitive(_:)``.
    package static func open(
        _ text: borrowing Span<UInt8>,
        passphrase: borrowing Span<UInt8>
    ) throws(QuorumError) -> QuorumKeyPair {
        let bytes = try bytes(of: text)
        let cost = try PassphraseCost(
            operations: littleEndian(bytes, at: magic.count),
            memoryKiB: littleEndian(bytes, at: magic.count + 4)
        )
        let head = Array(bytes.prefix(headBytes))
        let nonce = Array(head.suffix(AES256GCM.nonceBytes))
        let salt = Array(head.dropLast(AES256GCM.nonceBytes).suffix(Argon2id.saltBytes))
        let key = try key(from: passphrase, salt: salt, cost: cost)
        let seed = try key.withBytes { key throws(QuorumError) in
            try EnvelopeCipher.open(
                Array(bytes.dropFirst(headBytes)),
                key: key,
                nonce: nonce,
                authenticating: head,
                memory: .guarded
            )
        }
        return try seed.withBytes { seed throws(QuorumError) in try QuorumKeyPair(seed: seed) }
    }

    /// The bytes of a file with the right length and header.
    private static func bytes(of text: borrowing Span<UInt8>) throws(QuorumError) -> [UInt8] {
        // Check this first, so that no plain secret gets into the arrays below.
        guard isEncrypted(text), SavedHex.digitCount(text) == textBytes else { throw .malformedEnvelope }
        guard let bytes = SavedHex.decode(text) else { throw .malformedHex }
        return bytes
    }

    private static func littleEndian(_ number: UInt32) -> [UInt8] {
        (0..<4).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
    }

    private static func littleEndian(_ bytes: [UInt8], at offset: Int) -> UInt32 {
        (0..<4).reduce(0) { $0 | UInt32(bytes[offset + $1]) << (8 * $1) }
    }

    private static func key(
        from passphrase: borrowing Span<UInt8>,
        salt: [UInt8],
        cost: PassphraseCost
    ) throws(QuorumError) -> SecretBytes {
        var key = try SecretSupply.guarded.secret(Argon2id.keyBytes)
        try key.withMutableBytes { output throws(QuorumError) in
            try primitive { () throws(PrimitiveError) in
                try Argon2id.derive(
                    from: passphrase,
                    salt: salt,
                    operations: cost.operations,
                    memoryKiB: cost.memoryKiB,
                    into: &output
                )
            }
        }
        return key
    }
}

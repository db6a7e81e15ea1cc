// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Primitives
package import SecretMemory
import Synchronization

/// A key pair of QuorumOS: one 32-byte master seed, and the keys derived from it to sign, decrypt and encrypt.
///
/// The secrets stay in guarded memory until the last reference is released.
package final class QuorumKeyPair: Sendable {
    /// The length of a master seed.
    package static let seedBytes = 32

    /// The guarded memory that a pair takes.
    package static let guardedBytes = KeyMaterial.byteCount

    /// How often to draw a seed before the source counts as broken; one draw fails with a probability of about 2⁻³¹.
    private static let draws = 8

    /// The key with which others encrypt and verify signatures.
    package let publicKey: QuorumPublicKey
    let material: KeyMaterial
    private let prepared = Mutex<P256.SigningKey?>(nil)

    /// Copies the seed.
    ///
    /// - Throws: ``QuorumError/badSecret`` if the seed is not 32 bytes, or a scalar is zero or not below the order of
    ///   the curve; ``QuorumError/memory(_:)``, ``QuorumError/primitive(_:)``.
    package init(seed: borrowing Span<UInt8>) throws(QuorumError) {
        let material = try KeyMaterial(seed: seed)
        let encryptionPoint = try material.withEncryptionScalar { scalar throws(QuorumError) in
            try primitive { () throws(PrimitiveError) in try P256.publicPoint(of: scalar) }
        }
        let signingPoint = try material.withSigningScalar { scalar throws(QuorumError) in
            try primitive { () throws(PrimitiveError) in try P256.publicPoint(of: scalar) }
        }
        publicKey = QuorumPublicKey(unchecked: encryptionPoint + signingPoint)
        self.material = material
    }

    /// Creates a pair from a new seed; a seed with a scalar out of range is drawn again.
    ///
    /// - Parameter memory: holds the seed until the pair has its copy.
    /// - Throws: ``QuorumError/primitive(_:)`` with `entropyFailed` if the source is broken,
    ///   ``QuorumError/memory(_:)``.
    package static func generate(
        from entropy: EntropySource,
        memory: SecretSupply = .guarded
    ) throws(QuorumError) -> QuorumKeyPair {
        var seed = try memory.secret(seedBytes)
        for _ in 0..<draws {
            try entropy.refill(&seed)
            if let pair = try seed.withBytes(sound) { return pair }
        }
        throw .primitive(.entropyFailed)
    }

    /// The pair of a seed; nil if the seed is invalid.
    private static func sound(_ seed: borrowing Span<UInt8>) throws(QuorumError) -> QuorumKeyPair? {
        do throws(QuorumError) {
            return try QuorumKeyPair(seed: seed)
        } catch .badSecret {
            return nil
        }
    }

    /// Lends the master seed.
    package func withSeed<Result: ~Copyable, Failure: Error>(
        _ body: (borrowing Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try material.withSeed(body)
    }

    /// Signs the SHA-256 of a message with ECDSA on P-256. The nonce follows RFC 6979; s is not normalised.
    ///
    /// - Returns: r ‖ s, 32 bytes each, big-endian.
    /// - Throws: ``QuorumError/primitive(_:)``, ``QuorumError/memory(_:)``.
    package func sign(_ message: [UInt8]) throws(QuorumError) -> [UInt8] {
        let digest = SHA256.digest(message)
        let key = prepared.withLock { $0 }
        return try material.withSigningScalar { scalar throws(QuorumError) in
            try primitive { () throws(PrimitiveError) in
                guard let key else { return try P256.sign(digest: digest, scalar: scalar) }
                return try key.sign(digest: digest, scalar: scalar)
            }
        }
    }

    /// For a key that signs often: libcrypto reads the signing scalar once, and keeps it in its locked heap.
    ///
    /// - Throws: ``QuorumError/primitive(_:)``, ``QuorumError/memory(_:)``.
    package func prepareToSign() throws(QuorumError) {
        let key = try material.withSigningScalar { scalar throws(QuorumError) in
            try primitive { () throws(PrimitiveError) in try P256.SigningKey(scalar: scalar) }
        }
        prepared.withLock { $0 = key }
    }

    /// SHA-512 of the seed in lower-case hexadecimal (64 characters), which QuorumOS publishes as `quorum_key_hash`.
    ///
    /// - Parameter memory: holds the text until it has been hashed.
    /// - Throws: ``QuorumError/memory(_:)``.
    package func seedHash(memory: SecretSupply = .guarded) throws(QuorumError) -> [UInt8] {
        try SeedFile.text(of: self, memory: memory).withBytes { SHA512.digest($0) }
    }
}
